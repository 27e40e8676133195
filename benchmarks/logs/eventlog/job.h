// The command line and the output of a driver. benchmarks/logs/log_drivers.py defines both.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace eventlog::logs {

struct Job {
  std::string operation;
  std::string directory;
  int64_t value_bytes = 0;
  int64_t threads = 0;
  bool durable = false;
  int64_t max_records = 0;
  double max_seconds = 0;
};

// Identifies a set of records, so that a reader's set can be compared with a writer's.
struct Tally {
  int64_t count = 0;
  int64_t sum = 0;  // of the record numbers
};

Job ParseJob(int argc, char** argv);

void PrintThroughput(int64_t timed_records, double seconds, Tally all);

[[noreturn]] void Fail(std::string_view message);

inline void Require(bool condition, const char* message) {
  if (!condition) Fail(message);
}

inline void Must(const absl::Status& status) {
  if (!status.ok()) Fail(status.ToString());
}

template <typename T>
T Must(absl::StatusOr<T> result) {
  Must(result.status());
  return *std::move(result);
}

}  // namespace eventlog::logs
