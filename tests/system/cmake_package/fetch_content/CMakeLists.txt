# A host project that builds the library as a subproject and has its own Abseil: targets with the
# usual names and a marker macro, but no package for find_package.
cmake_minimum_required(VERSION 3.25)
project(host LANGUAGES CXX)
enable_testing()
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

find_package(PkgConfig REQUIRED)
foreach(name any_invocable cord core_headers function_ref span status statusor strings time)
  pkg_check_modules(host_${name} REQUIRED IMPORTED_TARGET absl_${name})
  add_library(host_absl_${name} INTERFACE)
  target_link_libraries(host_absl_${name} INTERFACE PkgConfig::host_${name})
  target_compile_definitions(host_absl_${name} INTERFACE ABSEIL_OF_THE_HOST)
  add_library(absl::${name} ALIAS host_absl_${name})
endforeach()
set(CMAKE_DISABLE_FIND_PACKAGE_absl ON)  # any search for another Abseil fails

include(FetchContent)
FetchContent_Declare(eventlog SOURCE_DIR ${EVENTLOG_SOURCE})
FetchContent_MakeAvailable(eventlog)

# Only the library may be built.
foreach(unwanted eventlog_tool quickstart base_tests)
  if(TARGET ${unwanted})
    message(FATAL_ERROR "${unwanted} is built in a host that did not ask for it")
  endif()
endforeach()

add_executable(app ../app.cc)
target_link_libraries(app PRIVATE eventlog::eventlog)
add_executable(clock ../clock.cc)
target_link_libraries(clock PRIVATE eventlog::testing)
add_test(NAME app COMMAND app ${CMAKE_CURRENT_BINARY_DIR}/app-log)
add_test(NAME clock COMMAND clock)
add_test(NAME flags COMMAND ${CMAKE_COMMAND} -DBUILD=${CMAKE_CURRENT_BINARY_DIR}
  -P ${CMAKE_CURRENT_SOURCE_DIR}/flags.cmake)
add_test(NAME only_linked COMMAND ${CMAKE_COMMAND} -DBUILD=${CMAKE_CURRENT_BINARY_DIR}
  -P ${CMAKE_CURRENT_SOURCE_DIR}/only_linked.cmake)
add_test(NAME nothing_installed COMMAND ${CMAKE_COMMAND} -DBUILD=${CMAKE_CURRENT_BINARY_DIR}
  -P ${CMAKE_CURRENT_SOURCE_DIR}/nothing_installed.cmake)
