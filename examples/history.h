// The two parts of the program: one stores the lines of dpkg's log as events, the other computes
// from the events which packages should be installed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "dpkg_log.h"
#include "eventlog/eventlog.h"

inline constexpr const char* kTopic = "package-events";
inline constexpr const char* kGroup = "package_history";

// The progress of Ingest.
struct Progress {
  int64_t lines = 0;                       // lines that are done, with or without an event
  eventlog::RecoveryReport recovery = {};  // from this run's Log::Open
};

// Appends the lines that are not in the log in `directory` yet. Calls `on_progress` once before the
// first line, and each time a chunk of lines is durable. If the process is killed, the next call
// resumes at the same position, because each chunk and the new position are one atomic write.
absl::Status Ingest(const std::string& directory, const std::vector<std::string>& lines,
                    const std::function<void(const Progress&)>& on_progress);

// The state of one package in one architecture, according to the log.
struct PackageState {
  std::string state = "not-installed";
  std::string version;
  int64_t line = -1;  // the line that set this state
};

// The state after applying all events.
struct History {
  std::map<std::string, std::map<std::string, PackageState>> packages;  // by name, architecture
  std::map<std::string, int64_t> actions;                               // how often each occurred
  int64_t events = 0;
  int64_t doubled = 0;  // events that occur more than once
  int64_t missing = 0;  // events that are in the lines but not in the log
};

// Reads all events from the beginning and compares them with the lines from which they were made.
absl::StatusOr<History> Fold(const std::string& directory, const std::vector<std::string>& lines);

struct Comparison {
  int64_t matches = 0;
  int64_t before = 0;  // packages that were installed before the log began
  std::vector<std::string> mismatches = {};
};

// Compares the result with dpkg's own database.
Comparison Compare(const History& history, const std::vector<InstalledPackage>& installed);
