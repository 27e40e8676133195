# The target simulated_macos links tests again, into <build>/simulated_macos, with the platform
# layer of macOS. Its objects precede libeventlog.a, so the linker takes none of the Linux layer.
set(layer ${PROJECT_SOURCE_DIR}/src/os)
file(GLOB sources CONFIGURE_DEPENDS ${layer}/posix/*.cc ${layer}/darwin/*.cc ${layer}/fallback/*.cc)
add_library(macos_layer OBJECT EXCLUDE_FROM_ALL ${sources})
target_include_directories(macos_layer PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(macos_layer PRIVATE -include${CMAKE_CURRENT_SOURCE_DIR}/simulation.h)
target_link_libraries(macos_layer PRIVATE eventlog eventlog_compile eventlog_fmt)
set_target_properties(macos_layer PROPERTIES POSITION_INDEPENDENT_CODE ON)
eventlog_unity(macos_layer)

add_custom_target(simulated_macos)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/simulated_macos)
foreach(test selftest base_tests io_tests backup_tests client_tests inspect_tests shared_tests
  scenario_tests event_store_tests)
  add_executable(macos_${test} EXCLUDE_FROM_ALL
    $<FILTER:$<TARGET_OBJECTS:${test}>,EXCLUDE,network_file_system_test|cmake_pch>)
  get_target_property(libraries ${test} LINK_LIBRARIES)
  target_link_libraries(macos_${test} PRIVATE macos_layer ${libraries})
  add_dependencies(simulated_macos macos_${test})
endforeach()

add_executable(macos_sync_tests EXCLUDE_FROM_ALL sync_test.cc)
target_include_directories(macos_sync_tests PRIVATE
  ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(macos_sync_tests PRIVATE macos_layer eventlog_test_main eventlog)
add_dependencies(simulated_macos macos_sync_tests)

# The Python module for the first Python, with the sources that it has on macOS.
if(EVENTLOG_PYTHON)
  list(GET EVENTLOG_PYTHON 0 python)
  eventlog_python_module_for(macos_module ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/_core.so ${python})
  get_target_property(sources macos_module SOURCES)
  list(TRANSFORM sources REPLACE /native/linux/ /native/darwin/)
  set_target_properties(macos_module PROPERTIES SOURCES "${sources}")
  set_target_properties(macos_module macos_module_nanobind PROPERTIES EXCLUDE_FROM_ALL ON)
  target_link_libraries(macos_module PRIVATE macos_layer)
  add_dependencies(simulated_macos macos_module)
endif()
