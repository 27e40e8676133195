# Checks the size of examples/quickstart.cc, stripped and static except for the C and C++ libraries.
# The example opens no shared or read-only log, so it must not contain the code for those.
set(limit 2359296)  # 2.25 MiB; compilers newer than Debian 12's produce 10% more
execute_process(COMMAND ${COMPILER} -dumpversion OUTPUT_VARIABLE version COMMAND_ERROR_IS_FATAL ANY)
if(version VERSION_GREATER_EQUAL 13)
  math(EXPR limit "${limit} * 11 / 10")
endif()
set(ENV{PKG_CONFIG_PATH} ${PREFIX}/${LIBDIR}/pkgconfig)
set(program ${DIRECTORY}/quickstart)
execute_process(COMMAND ${PKG_CONFIG} --cflags --libs eventlog
  OUTPUT_VARIABLE flags OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
separate_arguments(flags UNIX_COMMAND ${flags})
execute_process(
  COMMAND ${COMPILER} -std=c++20 -O2 ${SOURCE}/examples/quickstart.cc -o ${program}
    -Wl,-Bstatic ${flags} -Wl,-Bdynamic -Wl,--gc-sections
  COMMAND_ERROR_IS_FATAL ANY)

execute_process(COMMAND ${NM} --demangle ${program}
  OUTPUT_VARIABLE symbols COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${NM} --demangle ${PREFIX}/${LIBDIR}/libeventlog.a
  OUTPUT_VARIABLE library_symbols ERROR_QUIET COMMAND_ERROR_IS_FATAL ANY)
if(NOT symbols MATCHES "internal::Engine::")
  message(FATAL_ERROR "the executable has no symbols of the library")
endif()
foreach(scope multiprocess LogTailer PartitionTailer)
  # Only functions of the scope count, not templates that mention it. GCC 14 puts the addresses of
  # some std::function helpers into one section per object, which keeps them from being discarded.
  set(definition " [tTW] eventlog::v1::internal::${scope}::[^\n]*")
  if(NOT library_symbols MATCHES "${definition}")
    message(FATAL_ERROR "the library has no functions in ${scope}; update this test")
  endif()
  if(symbols MATCHES "${definition}")
    message(FATAL_ERROR "the executable needs nothing in ${scope}, but links${CMAKE_MATCH_0}")
  endif()
endforeach()

execute_process(COMMAND ${STRIP} ${program} COMMAND_ERROR_IS_FATAL ANY)
file(SIZE ${program} bytes)
message("static_example_stripped_bytes ${bytes} (at most ${limit})")
execute_process(COMMAND ldd ${program} OUTPUT_VARIABLE libraries COMMAND_ERROR_IS_FATAL ANY)
if(libraries MATCHES "absl|lz4|xxhash|eventlog")
  message(FATAL_ERROR "the executable is not static:\n${libraries}")
endif()
if(bytes GREATER limit)
  message(FATAL_ERROR "the executable has ${bytes} bytes, more than the limit of ${limit}")
endif()
