# Checks that the host's default build has compiled only the eventlog targets that the host links.
file(GLOB_RECURSE objects RELATIVE ${BUILD} ${BUILD}/_deps/eventlog-build/*.o)
list(TRANSFORM objects REPLACE ".*CMakeFiles/([^/]+)\\.dir/.*" "\\1" OUTPUT_VARIABLE compiled)
list(REMOVE_DUPLICATES compiled)
list(SORT compiled)
set(linked eventlog eventlog_abi_probe eventlog_cold eventlog_testing)
if(NOT "${compiled}" STREQUAL "${linked}")
  message(FATAL_ERROR "the host links ${linked}, but its build has compiled ${compiled}")
endif()
