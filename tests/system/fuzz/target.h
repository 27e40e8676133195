// A fuzz target is a function that passes arbitrary bytes to the code under test, and aborts if an
// invariant is violated. Each target is built twice: as an executable that libFuzzer drives
// (driver.cc, `./dev fuzz`), and as part of fuzz_tests, which replays the corpora.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/assert.h"

namespace eventlog::test {

enum class Outcome {
  kRejected,  // the input was rejected as invalid
  kDecoded,   // the whole input was decoded
};
using FuzzTarget = Outcome (*)(std::string_view input);

// Returns the targets in this executable, by name.
std::map<std::string, FuzzTarget>& FuzzTargets();

// Defines a target: FUZZ_TARGET(name) { ... }, with the parameter `input`. Use it inside namespace
// eventlog::test.
#define FUZZ_TARGET(name)                                                \
  static Outcome Run_##name(std::string_view input);                     \
  [[maybe_unused]] static const bool registered_##name =                 \
      ::eventlog::test::FuzzTargets().emplace(#name, Run_##name).second; \
  static Outcome Run_##name(std::string_view input)

}  // namespace eventlog::test
