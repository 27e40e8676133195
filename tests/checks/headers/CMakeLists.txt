# Compile-time checks of the public headers and of Engine::Mutate. Each public header must compile
# alone. The first line of each program in misuse/ states whether it must compile or fail:
#   // compiles              // error: <regex>               // error (clang): <regex>
# (A clang-only error is not tested with other compilers, which accept the program.)
find_program(EVENTLOG_GCC g++)
find_program(EVENTLOG_CLANG NAMES clang++-19 clang++)
get_target_property(absl_includes absl::status INTERFACE_INCLUDE_DIRECTORIES)
set(strict -std=c++20 -Wall -Wextra -Wpedantic -Wconversion -Wold-style-cast -Wshadow -Werror
    -Wno-cpp  # Debian's Abseil includes <ciso646>
    -I${PROJECT_SOURCE_DIR}/include)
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
  misuse/stored_record.cc misuse/zero_as_value.cc misuse/ok_primary_serde.cc
  misuse/ok_members_serde.cc misuse/omitted_member.cc)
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

file(CONFIGURE OUTPUT empty.cc CONTENT "")
foreach(compiler EVENTLOG_GCC EVENTLOG_CLANG)
  if(NOT ${compiler})
    continue()
  endif()
  string(REPLACE EVENTLOG_ "" short ${compiler})
  # ccache remembers the programs that compile. The others share a precompiled header.
  set(check ${CMAKE_CXX_COMPILER_LAUNCHER} ${${compiler}} ${strict} -fsyntax-only)
  set(precompiled ${CMAKE_CURRENT_BINARY_DIR}/${short}.h)
  file(CONFIGURE OUTPUT ${precompiled} CONTENT "#include \"eventlog/eventlog.h\"\n")
  set(name "eventlog/eventlog.h can be precompiled with ${short}")
  eventlog_compile_test(${name}
    ${${compiler}} ${strict} -x c++-header ${precompiled} -o ${precompiled}.gch)
  set_tests_properties("client: ${name}" PROPERTIES FIXTURES_SETUP precompiled_${short})

  # Both compilers use the same standard library, so one suffices to find a missing include.
  if(short STREQUAL "CLANG" OR NOT EVENTLOG_CLANG)
    foreach(header IN LISTS headers)
      eventlog_compile_test("${header} compiles alone with ${short}"
        ${check} -include ${header} empty.cc)
    endforeach()
  endif()
  list(TRANSFORM headers PREPEND "-include;" OUTPUT_VARIABLE all_headers)
  eventlog_compile_test("all headers compile together with ${short}"
    ${check} ${all_headers} empty.cc)
  eventlog_compile_test("the headers compile without exceptions with ${short}"
    ${check} -fno-exceptions -fno-rtti -include eventlog/eventlog.h empty.cc)

  foreach(program IN LISTS programs internal_programs)
    get_filename_component(program_name ${program} NAME_WE)
    file(STRINGS ${program} expected LIMIT_COUNT 1)
    set(arguments ${CMAKE_CURRENT_SOURCE_DIR}/${program})
    if(program IN_LIST internal_programs)
      list(APPEND arguments ${internal})
    endif()
    if(expected STREQUAL "// compiles")
      eventlog_compile_test("${program_name} compiles with ${short}" ${check} ${arguments})
    elseif(expected MATCHES "^// error: (.*)$" OR
           (short STREQUAL "CLANG" AND expected MATCHES "^// error .clang.: (.*)$"))
      string(REPLACE "|" "|error: [^\n]*" reasons "error: [^\n]*${CMAKE_MATCH_1}")
      eventlog_compile_test("${program_name} is rejected by ${short}"
        ${${compiler}} ${strict} -fsyntax-only -include ${precompiled} ${arguments})
      set_tests_properties("client: ${program_name} is rejected by ${short}" PROPERTIES
        PASS_REGULAR_EXPRESSION "${reasons}" FIXTURES_REQUIRED precompiled_${short})
    elseif(NOT expected MATCHES "^// error .clang.: ")
      message(FATAL_ERROR "${program}: the first line must be `compiles` or `error: <regex>`")
    endif()
  endforeach()
endforeach()
