// Not part of the library. It is compiled with the library's flags, and
// cmake/write_abi_header.cmake copies these lines from the object file.
#include "eventlog/internal/abi_check.h"

extern const char kEventlogAbi[];
const char kEventlogAbi[] =
    "\n#define EVENTLOG_INTERNAL_BUILT_ABSEIL \"" EVENTLOG_INTERNAL_ABSEIL
    "\"\n#define EVENTLOG_INTERNAL_BUILT_STDLIB \"" EVENTLOG_INTERNAL_STDLIB "\"\n";
