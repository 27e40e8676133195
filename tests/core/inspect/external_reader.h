// Reads a log on a simulated disk with OpenMode::kReadOnly, as another process would, while its
// application runs. Reports what it has seen to an oracle, like a consumer.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/manual_clock.h"
#include "support/lab/application.h"
#include "support/lab/oracle.h"

namespace eventlog::test {

class ExternalReader {
 public:
  // The disk must outlive this object.
  ExternalReader(FileSystem* disk, std::function<void(const Fact&)> report)
      : disk_(disk), report_(std::move(report)) {}

  // Reopens and reads the whole log. Returns a problem description if records are missing that the
  // application's consumers can see, or that the previous call saw.
  std::string Look(const Application& application);
  // Returns a problem description if the last read found an end offset that differs from the
  // recovered log's.
  std::string Compare(const Application& recovered) const;

 private:
  absl::Status LookAt(const Application& application, Log* log);
  absl::Status ReadAll(const TopicPartition& place, const Watermarks& marks, Consumer* consumer);

  FileSystem* const disk_;
  const std::function<void(const Fact&)> report_;
  ManualClock clock_;
  // End offsets at the last read, keyed by topic ID and partition.
  std::map<std::pair<std::string, int32_t>, std::pair<TopicPartition, int64_t>> ends_;
};

// Tails the log with one consumer.
class Subscriber {
 public:
  // The disk must outlive this object.
  Subscriber(FileSystem* disk, std::function<void(const Fact&)> report)
      : disk_(disk), report_(std::move(report)) {}

  // Reads the new records. Returns a problem description if a record is missing or duplicated.
  std::string Follow();

 private:
  absl::Status Subscribe();
  absl::Status ReadNew();
  absl::Status Take(const RecordView& record);

  FileSystem* const disk_;
  const std::function<void(const Fact&)> report_;
  ManualClock clock_;
  std::optional<Log> log_;
  std::optional<Consumer> consumer_;
  std::map<std::string, std::string> ids_;                   // topic IDs, keyed by name
  std::map<std::pair<std::string, int32_t>, int64_t> next_;  // keyed by topic ID and partition
};

}  // namespace eventlog::test
