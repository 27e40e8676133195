# eventlog_python_module(<target> <file> <Python's headers> <nanobind's folder> [<definition>...]):
# builds eventlog._core for one Python variant. nanobind's own CMake code needs to run that Python,
# which is impossible when cross-compiling.
function(eventlog_python_module target file headers nanobind)
  add_library(${target}_nanobind OBJECT ${nanobind}/src/nb_combined.cpp)
  target_include_directories(${target}_nanobind SYSTEM
    PUBLIC ${headers} ${nanobind}/include PRIVATE ${nanobind}/ext/robin_map/include)
  # A separate domain isolates this module from other nanobind modules.
  target_compile_definitions(${target}_nanobind
    PUBLIC NB_DOMAIN=eventlog ${ARGN} PRIVATE NB_COMPACT_ASSERTIONS)
  target_compile_features(${target}_nanobind PUBLIC cxx_std_20)
  target_compile_options(${target}_nanobind PRIVATE -fno-strict-aliasing -ffunction-sections)
  if(ARGN MATCHES Py_LIMITED_API)
    # nanobind uses stderr, but Python.h then omits its header.
    target_compile_options(${target}_nanobind PUBLIC -includecstdio)
  endif()
  if(headers MATCHES "t$")
    target_compile_definitions(${target}_nanobind PUBLIC NB_FREE_THREADED)
  endif()

  set(sources calls.cc connector.cc consumer.cc event_store.cc events.cc jobs.cc log.cc module.cc
    plain_json.cc process.cc queue.cc records.cc stored_events.cc subscription.cc topic.cc
    view_coordinator.cc write.cc)
  if(WIN32)
    list(APPEND sources windows/system.cc)
  elseif(APPLE)
    list(APPEND sources posix/system.cc darwin/parent_death.cc)
  else()
    list(APPEND sources posix/system.cc linux/parent_death.cc)
  endif()
  list(TRANSFORM sources PREPEND ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/)
  add_library(${target} MODULE ${sources})
  target_compile_definitions(${target} PRIVATE EVENTLOG_VERSION="${eventlog_VERSION}")
  target_link_libraries(${target} PRIVATE
    ${target}_nanobind eventlog_compile eventlog::event_store eventlog::testing)
  # Export only the entry point, because another module in the process may use another Abseil.
  set(exports ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/exports)
  if(WIN32)
    # Only the entry point is marked for export. Python's import libraries are in libs/, next to
    # its headers, or with MSYS2 in lib/.
    file(GLOB library ${headers}/../libs/python3[0-9]*.lib ${headers}/../../lib/libpython3.[0-9]*.a)
    if(ARGN MATCHES Py_LIMITED_API)
      set(library ${headers}/../libs/python3.lib)
    endif()
    target_link_libraries(${target} PRIVATE ${library} ws2_32)
    target_link_options(${target} PRIVATE LINKER:--gc-sections)
    target_compile_definitions(${target}_nanobind PUBLIC MS_WIN64)
  elseif(APPLE)
    target_link_options(${target} PRIVATE
      LINKER:-exported_symbols_list,${exports}.txt
      LINKER:-undefined,dynamic_lookup LINKER:-dead_strip)
  else()
    target_link_options(${target} PRIVATE
      LINKER:--version-script=${exports}.map LINKER:--gc-sections)
  endif()
  cmake_path(GET file PARENT_PATH folder)
  cmake_path(GET file FILENAME name)
  set_target_properties(${target} PROPERTIES
    LIBRARY_OUTPUT_DIRECTORY ${folder} OUTPUT_NAME ${name} PREFIX "" SUFFIX ""
    UNITY_BUILD ${EVENTLOG_UNITY} UNITY_BUILD_BATCH_SIZE 0)
  set_target_properties(${target} ${target}_nanobind PROPERTIES
    CXX_VISIBILITY_PRESET hidden VISIBILITY_INLINES_HIDDEN ON POSITION_INDEPENDENT_CODE ON)
endfunction()
