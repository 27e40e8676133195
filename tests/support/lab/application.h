// A model application that uses a log through the public API. It reports every attempt,
// acknowledgement and read to an oracle. It is deterministic, given the calls and the seed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/manual_clock.h"
#include "support/lab/oracle.h"

namespace eventlog::test {

// Seeded random bytes, so that a history produces the same files in every run.
class SeededRandom final : public Random {
 public:
  explicit SeededRandom(uint64_t seed) : engine_(seed) {}
  void Fill(absl::Span<char> bytes) override {
    for (char& byte : bytes) byte = static_cast<char>(engine_());
  }

 private:
  std::mt19937_64 engine_;
};

// Not thread-safe. It outlives crashes of its log, because it represents what clients remember.
class Application {
 public:
  static constexpr char kDirectory[] = "log";

  // Invokes the callback with each fact as it happens. The clock must outlive the application.
  Application(ManualClock* clock, uint64_t seed, std::function<void(const Fact&)> report_fact)
      : clock_(clock), random_(seed), report_(std::move(report_fact)) {}

  // Returns options with no background thread and with small limits, so that a short workload
  // reaches all code paths.
  LogOptions Options(FileSystem* file_system, const std::string& directory = kDirectory);
  // Sets the next number for values, atomic writes and cursors. Used by a process that takes over
  // from a killed one.
  void NumberFrom(int64_t first) { next_value_ = next_write_ = next_cursor_ = first; }
  // Opens the log and its existing topics.
  absl::Status Open(LogOptions options);
  absl::Status Close();
  // Closes the log and opens it again with the same options.
  absl::Status Restart();
  // Drops the log as a crash would. The caller must already have made all its file operations fail.
  void Abandon();
  // Reopens the log and opens its existing topics.
  absl::Status Reopen();

  // Each of these operations reports to the oracle and returns the log's status.
  absl::Status CreateTopic(const std::string& name, const TopicOptions& options);
  absl::Status AddPartitions(const std::string& name, int32_t partitions);
  absl::Status DeleteTopic(const std::string& name);
  absl::Status Append(const TopicPartition& place, std::size_t value_bytes);
  absl::Status AppendAll(const TopicPartition& place, std::size_t count, std::size_t value_bytes);
  // Sends one record to each partition with a Producer, without waiting in between.
  absl::Status SendAll(const std::vector<TopicPartition>& places, std::size_t value_bytes);
  // Atomically writes one record to each partition. If `group` is not empty, the write also commits
  // the group's position in an external source.
  absl::Status Write(const std::vector<TopicPartition>& places, std::size_t value_bytes,
                     const std::string& group = "");
  // Reads the topic from the committed offsets of `group` to the end, and commits.
  absl::Status Consume(const std::string& group, const std::string& topic);
  absl::Status DeleteRecords(const TopicPartition& place, int64_t offset);
  // Advances the clock and runs the due maintenance tasks.
  absl::Status Maintain(absl::Duration later);

  // Reports to the oracle which records are now visible to consumers. The append methods call it
  // last, and a campaign calls it before a crash.
  void Look();
  // Returns the watermarks of a partition, or zeros on error.
  Watermarks MarksOf(const TopicPartition& place) const;
  Log* log() { return &log_; }

 private:
  absl::Status OpenTopics();
  void Report(Fact::Kind kind, const TopicPartition& place, int64_t offset = -1,
              const std::string& value = "");
  absl::Status Refused(const absl::Status& status, const std::vector<TopicPartition>& places,
                       bool undone);
  std::string NewValue(std::size_t bytes);
  void ReportCommits(Fact::Kind kind, const std::string& group, const Consumer& consumer,
                     bool disk);

  ManualClock* const clock_;
  SeededRandom random_;
  const std::function<void(const Fact&)> report_;
  LogOptions options_;
  Log log_;
  std::map<std::string, Topic> topics_;
  std::map<TopicPartition, int64_t> seen_;  // high watermarks already reported
  int64_t next_value_ = 0;
  int64_t next_write_ = 1;
  int64_t next_cursor_ = 1;
};

}  // namespace eventlog::test
