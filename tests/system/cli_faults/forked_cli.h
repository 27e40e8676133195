// Runs the CLI in a forked child, in which one system call can be made to fail.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace eventlog::test {

using Stack = std::vector<std::string>;  // return addresses, which are the same in all children

struct CliOptions {
  int64_t failing_call = 0;  // the system call that fails with EIO, counted from 1
  bool is_output_full = false;
  bool records_stacks = false;
};

struct CliRun {
  int exit_code = 0;  // or kDiedOfSignal, which includes a hang
  std::string out = {};
  std::string err = {};
  std::vector<Stack> stacks = {};  // of each system call
  std::string failed_call = {};    // such as "pread"
};

// `command` has the arguments, separated by spaces. The caller must have no other threads.
CliRun RunCli(const std::string& command, const CliOptions& options = {});

}  // namespace eventlog::test
