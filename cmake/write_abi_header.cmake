# Writes HEADER from OBJECT, the compiled src/base/abi_probe.cc. See eventlog/internal/abi_check.h.
file(STRINGS ${OBJECT} lines REGEX "^#define EVENTLOG_INTERNAL_BUILT_")
if(NOT lines)
  message(FATAL_ERROR "${OBJECT} does not contain the description of eventlog's ABI")
endif()
list(REMOVE_DUPLICATES lines)
list(JOIN lines "\n" text)
file(CONFIGURE OUTPUT ${HEADER} CONTENT
  "// Generated: how the library was compiled. See abi_check.h.\n#pragma once\n${text}\n")
