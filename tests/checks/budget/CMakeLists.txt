# The budgets apply only to this build configuration. Others execute different instructions.
if(EVENTLOG_SANITIZE OR EVENTLOG_COVERAGE OR NOT CMAKE_BUILD_TYPE STREQUAL "Release"
   OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR NOT CMAKE_CXX_COMPILER_VERSION MATCHES "^16\\."
   OR NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  message(STATUS "Skipping instruction budget tests: they require GCC 16 on x86-64")
  return()
endif()
find_program(EVENTLOG_VALGRIND valgrind)
if(NOT EVENTLOG_VALGRIND)
  message(STATUS "Skipping instruction budget tests: valgrind was not found")
  return()
endif()
add_executable(budget_operations operations.cc)
target_link_libraries(budget_operations PRIVATE eventlog eventlog_compile)
eventlog_test(budget budget_test.cc)
add_dependencies(budget_tests budget_operations)
