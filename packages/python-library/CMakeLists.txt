# Builds the package in <build>/python/eventlog, with a module for each Python in EVENTLOG_PYTHON.
# These modules link this machine's libraries. manylinux/ builds the modules for the release wheels,
# and from_source/ builds the module for `pip install`.
set(package ${PROJECT_BINARY_DIR}/python/eventlog)
file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/eventlog
  eventlog/*.py eventlog/*.pyi eventlog/*.sql eventlog/py.typed)
foreach(file IN LISTS files)
  cmake_path(GET file PARENT_PATH folder)
  file(MAKE_DIRECTORY ${package}/${folder})
  file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/eventlog/${file} ${package}/${file} SYMBOLIC)
endforeach()

add_subdirectory(native)

# eventlog_python_module_for(<target> <file> <interpreter>)
function(eventlog_python_module_for target file python)
  execute_process(OUTPUT_VARIABLE folders COMMAND_ERROR_IS_FATAL ANY COMMAND ${python} -c "
import nanobind, sysconfig
print(sysconfig.get_path('include'), *nanobind.__path__, sep=';', end='')")
  eventlog_python_module(${target} ${file} ${folders})
endfunction()

add_custom_target(eventlog_python)
foreach(python IN LISTS EVENTLOG_PYTHON)
  execute_process(OUTPUT_VARIABLE abi COMMAND_ERROR_IS_FATAL ANY COMMAND ${python} -c
    "import sysconfig; print(sysconfig.get_config_var('SOABI'), end='')")
  eventlog_python_module_for(${abi} ${package}/_core.${abi}.so ${python})
  add_dependencies(eventlog_python ${abi})
endforeach()
