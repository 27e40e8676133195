# Tests of `import eventlog`: each file runs with each Python, which needs requirements.txt.
# The tests start thousands of interpreters, which cache their bytecode outside the source tree.
set(environment PYTHONPATH=${PROJECT_BINARY_DIR}/python PYTHONDONTWRITEBYTECODE=
  PYTHONPYCACHEPREFIX=${CMAKE_CURRENT_BINARY_DIR}/bytecode)
if(TARGET eventlog_tool AND TARGET eventlog_pipeline AND EVENTLOG_BUILD_KAFKA)
  find_package(nlohmann_json REQUIRED)
  add_executable(json_peer json_peer.cc)
  target_link_libraries(json_peer PRIVATE
    eventlog::event_store nlohmann_json::nlohmann_json eventlog_compile)
  list(APPEND environment EVENTLOG_CLI=$<TARGET_FILE:eventlog_tool>
    EVENTLOG_JSON_PEER=$<TARGET_FILE:json_peer>)
endif()
if(TARGET eventlog_sqlite)
  add_executable(view_peer view_peer.cc)
  target_link_libraries(view_peer PRIVATE
    eventlog::event_store eventlog::sqlite ${EVENTLOG_SQLITE3} eventlog_compile)
  list(APPEND environment EVENTLOG_VIEW_PEER=$<TARGET_FILE:view_peer>)
endif()
if(TARGET eventlog_sqlite AND TARGET eventlog_postgres)
  add_executable(inbox_peer inbox_peer.cc)
  target_link_libraries(inbox_peer PRIVATE
    eventlog::sqlite eventlog::postgres ${EVENTLOG_SQLITE3} eventlog_compile)
  list(APPEND environment EVENTLOG_INBOX_PEER=$<TARGET_FILE:inbox_peer>)
endif()
if(EVENTLOG_SANITIZE STREQUAL "address")
  # Python is not instrumented, and never frees some of its memory.
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libasan.so
    OUTPUT_VARIABLE asan OUTPUT_STRIP_TRAILING_WHITESPACE)
  # Prefer the fork-safe runtime that `./dev sanitize address` installs.
  file(REAL_PATH ${asan} asan)
  cmake_path(GET asan FILENAME name)
  if(EXISTS ${PROJECT_SOURCE_DIR}/build-libasan/lib/${name})
    set(asan ${PROJECT_SOURCE_DIR}/build-libasan/lib/${name})
  endif()
  list(APPEND environment LD_PRELOAD=${asan}:libstdc++.so.6 ASAN_OPTIONS=detect_leaks=0
    PYTHONMALLOC=malloc)
endif()

file(GLOB files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
if(EVENTLOG_PYTHON)
  list(GET EVENTLOG_PYTHON 0 first)
endif()
foreach(python IN LISTS EVENTLOG_PYTHON)
  execute_process(OUTPUT_VARIABLE version COMMAND ${python} -c
    "import sysconfig; print(sysconfig.get_config_var('LDVERSION'), end='')")
  foreach(file IN LISTS files)
    # The further Pythons run the files that use most threads, and the rest only with `-C torture`.
    set(configurations "")
    if(NOT file MATCHES "^test_(event_commands|guards|imports|jobs|overlap|topics|workers)" AND
       NOT python STREQUAL first)
      set(configurations CONFIGURATIONS torture)
    endif()
    add_test(NAME "python ${version}: ${file}" ${configurations}
      COMMAND ${python} -m pytest -q -rfEs ${file}
      WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    # pytest exits with 5 if a whole file is skipped, because this Python lacks a library.
    set_tests_properties("python ${version}: ${file}" PROPERTIES SKIP_RETURN_CODE 5
      LABELS python TIMEOUT ${eventlog_test_seconds} ENVIRONMENT "${environment}")
  endforeach()
  set_tests_properties("python ${version}: test_kills.py" PROPERTIES
    PROCESSORS 2 COST 1)  # constant load
endforeach()

# Independent of the Python version, and of how the module was built.
if(EVENTLOG_PYTHON AND NOT EVENTLOG_SANITIZE)
  file(GLOB contracts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} contract_*.py)
  foreach(file ${contracts} aws_identities.py event_store_faults.py outbox_faults.py
               serve_restarts.py source_package.py type_checkers.py with_cli.py)
    add_test(NAME "python: ${file}" COMMAND ${first} -m pytest -q -rfEs ${file}
      WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties("python: ${file}" PROPERTIES
      LABELS python TIMEOUT ${eventlog_test_seconds} ENVIRONMENT "${environment}")
  endforeach()
endif()
