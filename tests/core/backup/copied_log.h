// A log with every kind of record, whose backups can be verified. Each record's value is its
// offset, and topics that are written atomically always have the same number of records.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {

// The state that the log has acknowledged.
struct Acknowledged {
  std::map<std::string, int64_t> ends = {};  // end offset of each topic
  int64_t done = 0;                          // the queue has accepted all jobs below this offset
};

class CopiedLog {
 public:
  CopiedLog(FileSystem* files, std::string directory)
      : files_(files), directory_(std::move(directory)) {
    Open();
    AppendEverywhere();
  }

  Log& log() { return log_; }
  const std::string& directory() const { return directory_; }
  const Acknowledged& acknowledged() const { return acknowledged_; }

  void Append(const std::string& topic, int64_t count, std::size_t bytes = 0) {
    int64_t& end = acknowledged_.ends[topic];
    std::vector<Record> records;
    for (int64_t i = 0; i < count; ++i) {
      const std::string offset = std::to_string(end + i);
      records.push_back({.key = offset, .value = offset + std::string(bytes, ' ')});
    }
    const std::vector<ProducerRecord> views(records.begin(), records.end());
    REQUIRE(topics_.at(topic).AppendAll(views).ok());
    end += count;
    // A consumer group commits the new end offset.
    const TopicPartitionOffset read = {topic, 0, end};
    REQUIRE(log_.Write(WriteBatch().CommitOffsets({.group = "follows"}, {&read, 1})).ok());
  }
  // Atomically appends to topics a, b and c, and commits their end offset.
  void WriteTogether() {
    int64_t& end = acknowledged_.ends["a"];
    const std::string offset = std::to_string(end);
    WriteBatch batch;
    for (const char* topic : {"a", "b", "c"}) {
      batch.Append(topics_.at(topic), {.key = offset, .value = offset});
    }
    const TopicPartitionOffset read = {"a", 0, end + 1};
    batch.CommitOffsets({.group = "together"}, {&read, 1});
    REQUIRE(log_.Write(batch).ok());
    ++end;
  }
  void AppendEverywhere() {
    for (const char* topic : {"disk", "process", "compacted"}) Append(topic, 1);
    WriteTogether();
    const ConsumerRecords jobs = MustPoll(queue_);
    REQUIRE(jobs.size() == 1);
    REQUIRE(queue_.Accept(jobs[0]).ok());
    acknowledged_.done = jobs[0].offset() + 1;
  }
  void Checkpoint() { Maintain(absl::Minutes(2)); }
  // Lets retention delete the rolled segments of "disk".
  void Expire() {
    AppendBulk();
    Maintain(absl::Hours(3));
  }
  // Appends enough to cause bulk writes and to roll segments.
  void AppendBulk() {
    for (const char* topic : {"disk", "process", "compacted"}) Append(topic, 30, 10'000);
    AppendEverywhere();
  }
  void DeleteOldRecords() {
    for (const char* topic : {"disk", "process", "compacted"}) {
      REQUIRE(topics_.at(topic).DeleteRecords(0, acknowledged_.ends[topic] - 1).ok());
    }
  }
  void DeleteRecords() {
    AppendBulk();
    DeleteOldRecords();
  }
  void Compact() {
    Checkpoint();
    AppendBulk();
    Checkpoint();
    REQUIRE(topics_.at("compacted").Compact().ok());
  }
  void StartAgain() {
    AppendEverywhere();
    REQUIRE(log_.Close().ok());
    Open();
    AppendEverywhere();
  }
  // Simulates a kill and reopens the log, which recovers the previous process's writes.
  void Kill() {
    AppendEverywhere();
    calls_->Intercept(
        [](const FaultFileSystem::Call&) { return absl::UnavailableError("the process is gone"); });
    Open();
    AppendEverywhere();
  }
  void MakeOtherTopics() {
    for (int i = 0; i < 2; ++i) {
      REQUIRE(log_.OpenTopic("passing")->Append({.value = "v"}).ok());
      REQUIRE(log_.DeleteTopic("passing").ok());
    }
    AppendEverywhere();
  }

  // Opens a backup, and REQUIREs that it is consistent and contains everything acknowledged.
  static void Verify(FileSystem* files, const std::string& copy, const Acknowledged& acknowledged) {
    TurnIntoLog(copy, files);
    ManualClock clock;
    auto log = Log::Open(OptionsOf(files, copy, &clock));
    INFO(copy << ": " << log.status().ToString());
    REQUIRE(log.ok());
    std::map<std::string, int64_t> found;
    for (const char* topic : {"disk", "process", "compacted", "a", "b", "c"}) {
      found[topic] = ReadToEnd(&*log, topic);
    }
    for (const auto& [topic, end] : acknowledged.ends) {
      INFO(topic);
      REQUIRE(found[topic] >= end);
    }
    REQUIRE(found["a"] == found["b"]);
    REQUIRE(found["a"] == found["c"]);
    REQUIRE(log->CommittedOffsets("together")->at(0).offset == found["a"]);
    const auto committed = Must(log->CommittedOffsets("follows"));
    for (const TopicPartitionOffset& offset : committed) {
      INFO(offset.topic);
      REQUIRE(offset.offset <= found[offset.topic]);
      REQUIRE(offset.offset >= acknowledged.ends.at(offset.topic));
    }
    auto queue = log->NewShareConsumer({.group = "queue", .topics = {"process"}});
    const ConsumerRecords jobs = MustPoll(*queue);
    REQUIRE((jobs.empty() || jobs[0].offset() >= acknowledged.done));
    // The backup accepts appends like any other log.
    REQUIRE(log->OpenTopic("disk")->Append({.value = "more"})->offset == found["disk"]);
    REQUIRE(log->Close().ok());
  }

 private:
  static LogOptions OptionsOf(FileSystem* files, const std::string& directory, Clock* clock) {
    return {.directory = directory,
            .max_write_bytes = 512 << 10,
            .max_record_bytes = 64 << 10,
            .clock = clock,
            .file_system = files,
            .tuning = {.journal_bytes = 1 << 20}};
  }

  void Open() {
    queue_ = {};
    topics_.clear();
    log_ = {};
    calls_ = std::make_unique<FaultFileSystem>(files_);
    auto opened = Log::Open(OptionsOf(calls_.get(), directory_, &clock_));
    INFO(opened.status().ToString());
    REQUIRE(opened.ok());
    log_ = *std::move(opened);
    for (const std::string topic : {"disk", "process", "compacted", "a", "b", "c"}) {
      TopicOptions options = {.segment_bytes = 64 << 10, .batch_bytes = 4 << 10};
      if (topic == "process" || topic == "c") options.durability = Durability::kProcess;
      if (topic == "compacted") options.cleanup_policy = CleanupPolicy::kCompact;
      if (topic == "disk") options.retention = absl::Hours(2);
      topics_[topic] = log_.OpenTopic(topic, options).value();
    }
    queue_ =
        *log_.NewShareConsumer({.group = "queue", .topics = {"process"}, .max_poll_records = 1});
  }

  void Maintain(absl::Duration later) {
    AppendEverywhere();
    clock_.Advance(later);
    REQUIRE(log_.RunMaintenance().ok());
    AppendEverywhere();
  }

  // Verifies all records of the topic, and returns its end offset.
  static int64_t ReadToEnd(Log* log, const std::string& topic) {
    INFO(topic);
    const auto marks = Must(log->OpenTopic(topic)->GetWatermarks(0));
    auto consumer = Must(log->NewConsumer({.topics = {topic}}));
    int64_t next = marks.log_start_offset;
    bool are_right = true;
    ConsumerRecords records;
    do {
      const absl::Status polled = consumer.Poll(absl::ZeroDuration(), &records);
      INFO(polled.ToString());
      REQUIRE(polled.ok());
      for (const auto& record : records) {
        const std::string offset = std::to_string(next);
        are_right = are_right && record.offset() == next && record.key() == offset &&
                    record.value().starts_with(offset);
        ++next;
      }
    } while (!records.caught_up());
    REQUIRE(are_right);
    REQUIRE(next == marks.high_watermark);
    return next;
  }

  FileSystem* const files_;
  const std::string directory_;
  ManualClock clock_;
  std::unique_ptr<FaultFileSystem> calls_;  // of the current simulated process
  Log log_;
  std::map<std::string, Topic> topics_;
  ShareConsumer queue_;
  Acknowledged acknowledged_;
};

}  // namespace eventlog::test
