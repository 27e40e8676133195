# Checks that the installed headers include nothing from fmt, xxHash or LZ4, and no project header
# from outside the installation.
file(GLOB headers RELATIVE ${PREFIX}/include
  ${PREFIX}/include/eventlog/*.h ${PREFIX}/include/eventlog/testing/*.h)
set(text "")
foreach(header IN LISTS headers)
  string(APPEND text "#include \"${header}\"\n")
endforeach()
file(WRITE ${DIRECTORY}/all.cc "${text}")
execute_process(COMMAND ${COMPILER} -std=c++20 -I${PREFIX}/include -E ${DIRECTORY}/all.cc
  OUTPUT_FILE ${DIRECTORY}/all.ii COMMAND_ERROR_IS_FATAL ANY)
file(STRINGS ${DIRECTORY}/all.ii files REGEX "^# [0-9]+ \"/")
if(NOT "${files}" MATCHES "/eventlog/testing/manual_clock.h" OR NOT "${files}" MATCHES "/absl/")
  message(FATAL_ERROR "the expected headers were not included:\n${text}")
endif()
list(FILTER files INCLUDE REGEX "/fmt/|xxhash|lz4|${SOURCE}/(src|include)")
if(files)
  message(FATAL_ERROR "the public headers include private ones: ${files}")
endif()
