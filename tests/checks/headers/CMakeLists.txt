# Compile-time checks of the public headers and of Engine::Mutate. Each public header must compile
# alone. The first line of each program in misuse/ states whether it must compile or fail:
#   // compiles              // error: <regex>               // error (clang): <regex>
# (A clang-only error is not tested with other compilers, which accept the program.)
find_program(EVENTLOG_GCC g++)
find_program(EVENTLOG_CLANG NAMES clang++-14 clang++)
get_target_property(absl_includes absl::status INTERFACE_INCLUDE_DIRECTORIES)
set(strict -std=c++20 -fsyntax-only -Wall -Wextra -Wpedantic -Wconversion -Wold-style-cast -Wshadow
    -Werror -I${PROJECT_SOURCE_DIR}/include)
foreach(directory IN LISTS absl_includes)
  if(directory AND NOT directory STREQUAL "/usr/include")
    list(APPEND strict -isystem ${directory})
  endif()
endforeach()

file(GLOB headers RELATIVE ${PROJECT_SOURCE_DIR}/include CONFIGURE_DEPENDS
  ${PROJECT_SOURCE_DIR}/include/eventlog/*.h ${PROJECT_SOURCE_DIR}/include/eventlog/testing/*.h)
set(programs misuse/copied_consumer.cc misuse/copied_log.cc misuse/copied_records.cc
  misuse/copied_share_consumer.cc misuse/fraction_of_bytes.cc misuse/headers_of_a_temporary.cc
  misuse/ignored_accept.cc misuse/ignored_append.cc misuse/ignored_close.cc misuse/ignored_poll.cc
  misuse/index_as_partition.cc misuse/number_as_delay.cc misuse/number_as_durability.cc
  misuse/number_as_timeout.cc misuse/ok_bytes_of_every_kind.cc misuse/ok_handles_as_members.cc
  misuse/ok_lists_and_relays.cc misuse/rejected_without_reason.cc misuse/seek_nowhere.cc
  misuse/size_as_partitions.cc misuse/stored_bytes_view.cc misuse/stored_headers.cc
  misuse/stored_record.cc misuse/zero_as_value.cc misuse/ok_primary_serde.cc)
if(TARGET eventlog_streams)
  list(APPEND programs
    ../../components/streams/misuse/counter_in_a_lambda.cc
    ../../components/streams/misuse/function_of_another_type.cc
    ../../components/streams/misuse/ignored_forward.cc
    ../../components/streams/misuse/store_of_another_type.cc
    ../../components/streams/misuse/table_with_another_key.cc
    ../../components/streams/misuse/type_without_serde.cc)
endif()

# Only these programs may include the headers in src/.
set(internal_programs misuse/local_only_mutation.cc misuse/ok_mutation.cc)
set(internal -I${PROJECT_SOURCE_DIR}/src -Wno-missing-field-initializers)

function(eventlog_compile_test name)
  add_test(NAME "client: ${name}" COMMAND ${ARGN})
  set_tests_properties("client: ${name}" PROPERTIES LABELS client TIMEOUT 300)
endfunction()

foreach(compiler EVENTLOG_GCC EVENTLOG_CLANG)
  if(NOT ${compiler})
    continue()
  endif()
  string(REPLACE EVENTLOG_ "" short ${compiler})
  foreach(header IN LISTS headers)
    eventlog_compile_test("${header} compiles alone with ${short}"
      ${${compiler}} ${strict} -include ${header} -x c++ /dev/null)
  endforeach()
  eventlog_compile_test("the headers compile without exceptions with ${short}"
    ${${compiler}} ${strict} -fno-exceptions -fno-rtti -include eventlog/eventlog.h
            -x c++ /dev/null)

  foreach(program IN LISTS programs internal_programs)
    get_filename_component(program_name ${program} NAME_WE)
    file(STRINGS ${program} expected LIMIT_COUNT 1)
    set(command ${${compiler}} ${strict} ${CMAKE_CURRENT_SOURCE_DIR}/${program})
    if(program IN_LIST internal_programs)
      list(APPEND command ${internal})
    endif()
    if(expected STREQUAL "// compiles")
      eventlog_compile_test("${program_name} compiles with ${short}" ${command})
    elseif(expected MATCHES "^// error: (.*)$" OR
           (short STREQUAL "CLANG" AND expected MATCHES "^// error .clang.: (.*)$"))
      string(REPLACE "|" "|error: [^\n]*" reasons "error: [^\n]*${CMAKE_MATCH_1}")
      eventlog_compile_test("${program_name} is rejected by ${short}" ${command})
      set_tests_properties("client: ${program_name} is rejected by ${short}" PROPERTIES
        PASS_REGULAR_EXPRESSION "${reasons}")
    elseif(NOT expected MATCHES "^// error .clang.: ")
      message(FATAL_ERROR "${program}: the first line must be `compiles` or `error: <regex>`")
    endif()
  endforeach()
endforeach()
