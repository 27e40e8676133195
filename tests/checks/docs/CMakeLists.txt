# Tests of the documentation: the reference builds, code blocks compile, and the tutorial works.
get_target_property(absl_includes absl::status INTERFACE_INCLUDE_DIRECTORIES)
set(flags -std=c++20 -Wall -Wextra -Wpedantic -Wconversion -Wold-style-cast -Werror
    -Wno-cpp -Wno-unused-parameter -Wno-unused-variable -Wno-missing-field-initializers
    -I${PROJECT_SOURCE_DIR}/include)
foreach(directory IN LISTS absl_includes)
  if(directory AND NOT directory STREQUAL "/usr/include")
    list(APPEND flags -isystem ${directory})
  endif()
endforeach()

# Parses the headers with the tidy test's code.
if(EVENTLOG_BUILD_KAFKA AND TARGET eventlog_sqlite AND TARGET eventlog_http_sinks
   AND TARGET eventlog_postgres AND TARGET eventlog_mysql AND TARGET eventlog_kafka_client)
  eventlog_test(docs options_page.cc options_test.cc ../tidy/source.cc)
  target_link_libraries(docs_tests PRIVATE
    eventlog_replication eventlog::kafka eventlog_http_sinks eventlog_kafka_client eventlog_mysql
    eventlog_continuous_backup eventlog_event_store eventlog_postgres eventlog_sqlite
    eventlog_remote eventlog_streams ${EVENTLOG_SQLITE3})
endif()

add_test(NAME "docs: the pages in docs/reference are up to date"
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/reference.py --check)
add_test(NAME "docs: the manual is within its word budgets"
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/budgets.py)
add_test(NAME "docs: the API reference builds without warnings"
  COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/api_reference.sh ${PROJECT_SOURCE_DIR}
          ${CMAKE_CURRENT_BINARY_DIR}/api_reference)
add_test(NAME "docs: every cpp block compiles"
  COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/cpp_blocks.sh ${PROJECT_SOURCE_DIR}
          ${CMAKE_CURRENT_BINARY_DIR} ${CMAKE_CXX_COMPILER} ${flags})
set_tests_properties(
  "docs: the pages in docs/reference are up to date" "docs: the manual is within its word budgets"
  "docs: the API reference builds without warnings" "docs: every cpp block compiles"
  PROPERTIES LABELS docs TIMEOUT 300 SKIP_RETURN_CODE 77)

# generated_page(<page> <command>...): tests that the command prints docs/reference/<page>.
function(generated_page page)
  add_test(NAME "docs: ${page} is up to date, as ./dev docs generates it"
    COMMAND sh -c [["$@" | diff -u "$0" -]] ${PROJECT_SOURCE_DIR}/docs/reference/${page} ${ARGN})
  set_tests_properties("docs: ${page} is up to date, as ./dev docs generates it"
    PROPERTIES LABELS docs)
endfunction()
if(TARGET eventlog_tool AND TARGET eventlog_pipeline AND EVENTLOG_BUILD_KAFKA)
  generated_page(cli.md $<TARGET_FILE:eventlog_tool> generate markdown)
endif()
if(EVENTLOG_PYTHON)
  list(GET EVENTLOG_PYTHON 0 python)
  generated_page(python.md ${python} ${CMAKE_CURRENT_SOURCE_DIR}/python_reference.py)
endif()

# An instrumented library needs link flags that the tutorial does not pass.
if(EVENTLOG_INSTALL AND EVENTLOG_BUILD_TOOL AND NOT EVENTLOG_SANITIZE AND NOT EVENTLOG_COVERAGE)
  add_test(NAME "docs: the tutorial works as printed"
    COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/tutorial.sh ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}
            ${CMAKE_CURRENT_BINARY_DIR}/tutorial)
  set_tests_properties("docs: the tutorial works as printed" PROPERTIES
    LABELS docs TIMEOUT 600 COST 1)
endif()
