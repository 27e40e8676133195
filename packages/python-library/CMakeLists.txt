# Builds the package in <build>/python/eventlog, with a module for each Python in EVENTLOG_PYTHON.
# These modules link this machine's libraries. manylinux/ builds the modules for the release wheels,
# and from_source/ builds the module for `pip install`.
set(package ${PROJECT_BINARY_DIR}/python/eventlog)
file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/eventlog
  eventlog/*.py eventlog/*.pyi eventlog/py.typed)
foreach(file IN LISTS files)
  cmake_path(GET file PARENT_PATH folder)
  file(MAKE_DIRECTORY ${package}/${folder})
  file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/eventlog/${file} ${package}/${file} SYMBOLIC)
endforeach()

add_subdirectory(native)
add_custom_target(eventlog_python)
foreach(python IN LISTS EVENTLOG_PYTHON)
  execute_process(OUTPUT_VARIABLE found COMMAND_ERROR_IS_FATAL ANY COMMAND ${python} -c "
import nanobind, sysconfig as s
print(s.get_config_var('SOABI'), s.get_path('include'), *nanobind.__path__, sep=';', end='')")
  list(POP_FRONT found abi headers nanobind)
  eventlog_python_module(${abi} ${package}/_core.${abi}.so ${headers} ${nanobind})
  add_dependencies(eventlog_python ${abi})
endforeach()
