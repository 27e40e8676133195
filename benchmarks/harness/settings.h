// Command-line options, and a description of the machine.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace eventlog::bench {

inline constexpr int kQuickRepetitions = 3;

struct Settings {
  bool quick = false;
  bool oversubscribe = false;      // run two busy processes per CPU concurrently
  int repetitions = 7;             // after one warm-up, which is not counted
  std::string directory;           // the parent of temporary directories
  std::string json;                // the output file for the results; empty: none
  std::string compare;             // the results of another run; empty: none
  std::vector<std::string> names;  // the benchmarks to run; empty: all

  // How much work to do: `full`, or in a quick run `full` divided by `part`.
  int64_t Amount(int64_t full, int64_t part = 5) const { return quick ? full / part : full; }
};

// Parses the command line. Exits for an unknown option, and for --help.
Settings ParseArguments(int argc, char** argv);

// Describes the machine, the file system and the measurement in a few lines.
void PrintMachine(const Settings& settings);

}  // namespace eventlog::bench
