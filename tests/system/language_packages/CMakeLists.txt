# Runs examples/clients against the CLI. Each example runs if its client and a supported version of
# its language are installed.
if(NOT EVENTLOG_BUILD_KAFKA OR NOT EVENTLOG_BUILD_TOOL)
  return()
endif()
option(EVENTLOG_TEST_CLIENTS "Test the packages and examples whose tests fetch modules" OFF)
set(clients ${PROJECT_SOURCE_DIR}/examples/clients)
set(tool $<TARGET_FILE:eventlog_tool>)

# eventlog_client_test(<fact> <command>...): adds a test that has the CLI in its PATH.
function(eventlog_client_test fact)
  add_test(NAME "clients: ${fact}" COMMAND ${ARGN} WORKING_DIRECTORY ${clients})
  set_tests_properties("clients: ${fact}" PROPERTIES
    LABELS "examples;kafka" TIMEOUT 300
    ENVIRONMENT_MODIFICATION PATH=path_list_prepend:$<TARGET_FILE_DIR:eventlog_tool>)
endfunction()

# eventlog_runs(<variable> <command>...): sets the variable to whether the command succeeds.
function(eventlog_runs variable)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${clients}
    RESULT_VARIABLE failed OUTPUT_QUIET ERROR_QUIET)
  if(failed)
    set(${variable} FALSE PARENT_SCOPE)
  else()
    set(${variable} TRUE PARENT_SCOPE)
  endif()
endfunction()

eventlog_runs(has_kcat kcat -V)
if(has_kcat)
  eventlog_client_test("kcat bills each order once"
    ${tool} serve --memory --topic orders:4 -- ./billing_test.sh)
endif()
find_program(CHROMIUM NAMES chromium chromium-browser google-chrome)
eventlog_has_version(has_node 26 node --version)
if(CHROMIUM AND has_node AND has_kcat)
  eventlog_client_test("a browser shows the console"
    node ${CMAKE_CURRENT_SOURCE_DIR}/console.mjs ${tool} ${CHROMIUM} kcat)
  eventlog_client_test("the console is right as owner, as guest and read-only"
    node ${CMAKE_CURRENT_SOURCE_DIR}/console_roles.mjs ${tool} ${CHROMIUM})
endif()
if(NOT EVENTLOG_TEST_CLIENTS)
  return()
endif()
eventlog_has_version(has_go 1.27 go version)
if(has_go)
  eventlog_client_test("franz-go produces and consumes" ${tool} serve --memory -- go run .)
  eventlog_client_test("Go tests reset the broker" ${tool} serve --memory -- go test -count=1 .)
endif()
eventlog_client_test("the broker builds as WebAssembly" ${PROJECT_SOURCE_DIR}/dev wasm)
set_tests_properties("clients: the broker builds as WebAssembly" PROPERTIES
  FIXTURES_SETUP wasm LABELS wasm TIMEOUT 1800 RUN_SERIAL ON)
# eventlog_language_test(<fact> <language>): tests the installed package with the examples. The
# first run may have to download hundreds of files.
function(eventlog_language_test fact language)
  eventlog_client_test("${fact}" ${CMAKE_CURRENT_SOURCE_DIR}/${language}.sh
    ${PROJECT_SOURCE_DIR} ${tool} ${PROJECT_VERSION} ${CMAKE_CURRENT_BINARY_DIR}/${language})
  set_tests_properties("clients: ${fact}" PROPERTIES
    FIXTURES_REQUIRED wasm LABELS wasm TIMEOUT 900)
endfunction()
eventlog_has_version(has_python 3.14 python3 --version)
if(has_python)
  eventlog_runs(has_python python3 -c "import venv, ensurepip")
endif()
if(has_python)
  eventlog_language_test("the pytest plugin passes its tests and examples" python)
  eventlog_client_test("the pytest plugin installs from source"
    ${CMAKE_CURRENT_SOURCE_DIR}/python_from_source.sh ${PROJECT_SOURCE_DIR})
endif()
if(has_python AND has_go)
  set(fact "franz-go and kafka-python survive ten resets")
  eventlog_client_test("${fact}" ${PROJECT_SOURCE_DIR}/tests/system/conformance/run.sh ${tool}
    ${PROJECT_SOURCE_DIR}/build-wasm/broker.wasm ${PROJECT_SOURCE_DIR}/build-conformance
    franz-go kafka-python)
  set_tests_properties("clients: ${fact}" PROPERTIES
    FIXTURES_REQUIRED wasm LABELS wasm TIMEOUT 900)
endif()
eventlog_runs(has_npm npm --version)
if(has_node AND has_npm)
  eventlog_language_test("the npm package gives each test an empty broker" javascript)
endif()
eventlog_has_version(has_java 25 javac --version)
eventlog_has_version(has_maven 3.10 mvn --version)
if(has_java AND has_maven)
  eventlog_language_test("the JUnit extension passes its tests and examples" java)
  eventlog_language_test("a Spring Boot suite passes on EmbeddedKafka and KafkaContainer" spring)
endif()
