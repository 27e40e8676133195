// Lets a test report that this machine cannot run it.
#pragma once

#include <string>

namespace eventlog::test {

// Makes ctest count the test as skipped, unless it fails. The caller then returns. With
// EVENTLOG_NO_SKIPS=1, which CI sets, the test fails instead, unless it lacks "../shared" or an
// "optional server".
void Skip(const std::string& reason);

}  // namespace eventlog::test
