// Workloads that remove records. Nothing that was removed may be readable, and nothing else may be
// missing.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "fmt/format.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

// Reads a whole partition with a new consumer, while its oldest records are being deleted. Returns
// the log start offset. No record may precede `deleted`.
absl::StatusOr<int64_t> CheckRetained(Log& log, const Topic& topic, int64_t deleted) {
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks before, topic.GetWatermarks(0));
  if (before.log_start_offset < deleted) {
    return Violation(fmt::format("the log starts at {}, but the records before {} were deleted",
                                 before.log_start_offset, deleted));
  }
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer,
                            log.NewConsumer({.topics = {std::string(topic.name())},
                                             .until = OffsetSpec::Latest(),
                                             .auto_offset_reset = AutoOffsetReset::kEarliest}));
  int64_t next = before.log_start_offset;
  EVENTLOG_RETURN_IF_ERROR(ReadToEnd(&consumer, [&](const RecordView& record) {
    if (record.offset() != next) {
      EVENTLOG_ASSIGN_OR_RETURN(const Watermarks now, topic.GetWatermarks(0));
      if (record.offset() < next || record.offset() > now.log_start_offset) {
        return Violation(fmt::format("read offset {} instead of {}, in a log that starts at {}",
                                     record.offset(), next, now.log_start_offset));
      }
    }
    next = record.offset() + 1;
    return absl::OkStatus();
  }));
  return before.log_start_offset;
}

class Retention final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    return OpenTopic("retained", &topic_,
                     {.partitions = 1,
                      .compression_type = CompressionType::kNone,
                      .retention_bytes = kKeptRecords * kRecordBytes,
                      .segment_bytes = 64 << 10});
  }
  absl::Status Change() override {
    const std::string value(kRecordBytes, 'r');
    return topic_.AppendAll({{.value = value}, {.value = value}});
  }
  absl::StatusOr<int64_t> Check() override {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t start, CheckRetained(log_, topic_, 0));
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks now, topic_.GetWatermarks(0));
    if (start == 0 || !is_current() || now.log_end_offset - start >= kKeptRecords) return start;
    return Violation(
        fmt::format("retention kept only offsets {} to {}", start, now.log_end_offset));
  }

 private:
  static constexpr int64_t kRecordBytes = 12'000;
  static constexpr int64_t kKeptRecords = 8;

  Topic topic_;
};

// A queue whose jobs expire immediately, except for a series of reminders that are never due.
class QueueRetention final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    return OpenTopic("reminders", &topic_,
                     {.partitions = 1,
                      .compression_type = CompressionType::kNone,
                      .retention = absl::Milliseconds(1),
                      .segment_bytes = 64 << 10,
                      .retain_for_groups = {"reminders"}});
  }
  absl::Status Change() override {
    const Item item = writer_.Next();
    const std::string reminder = item.value();
    const std::string filler(12'000, 'f');
    const ProducerRecord job = {.key = "job", .value = filler};
    const absl::Time never = absl::FromUnixSeconds(100'000'000'000);
    EVENTLOG_RETURN_IF_ERROR(
        writer_.Finish(topic_.AppendAll({{.value = reminder, .timestamp = never}, job, job})));
    if (!worker_.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(worker_, log_.NewShareConsumer({.group = "reminders",
                                                                .topics = {"reminders"},
                                                                .max_poll_records = 16,
                                                                .wait_for_timestamp = true}));
    }
    ConsumerRecords jobs;
    EVENTLOG_RETURN_IF_ERROR(worker_->Poll(absl::ZeroDuration(), &jobs));
    WriteBatch done;
    for (const RecordView& each : jobs) done.Accept(each);
    return jobs.empty() ? absl::OkStatus() : log_.Write(done);
  }
  // Returns the number of removed records.
  absl::StatusOr<int64_t> Check() override {
    SeriesChecker reminders(&facts_.series[0], {});
    reminders.Begin(is_current());
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log_.NewConsumer({.topics = {"reminders"}}));
    int64_t next = 0;
    int64_t removed = 0;
    EVENTLOG_RETURN_IF_ERROR(ReadToEnd(&consumer, [&](const RecordView& record) {
      removed += record.offset() - std::exchange(next, record.offset() + 1);
      return record.key() == "job" ? absl::OkStatus() : reminders.Add(record.value());
    }));
    EVENTLOG_RETURN_IF_ERROR(reminders.End());
    return removed;
  }

 private:
  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  std::optional<ShareConsumer> worker_;
};

class RecordDeletion final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    facts_.series[1].lanes = 1;
    return OpenTopic("deleted", &topic_, {.partitions = 1});
  }
  absl::Status Change() override {
    if (log_.CheckWritable().ok() && rng_.Chance(200)) return writer_.AppendTo(topic_);
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks now, topic_.GetWatermarks(0));
    const int64_t offset =
        std::max<int64_t>(0, now.high_watermark - static_cast<int64_t>(rng_.Below(20)));
    EVENTLOG_RETURN_IF_ERROR(topic_.DeleteRecords(0, offset));
    RaiseTo(&deleted_, offset);
    return absl::OkStatus();
  }
  absl::StatusOr<int64_t> Check() override {
    return CheckRetained(log_, topic_, is_current() ? deleted_.load() : 0);
  }

 private:
  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  std::atomic<int64_t>& deleted_ = facts_.series[1].acknowledged[0];
};

// Each lane is a key. The second series has the number of items that Compact has removed.
class Compaction final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    return OpenTopic("compacted", &topic_, {.cleanup_policy = CleanupPolicy::kCompact});
  }
  absl::Status Change() override {
    if (member_.mode() == Mode::kFollower && rng_.Chance(16)) {
      const absl::Status compacted = topic_.Compact();
      if (ReasonOf(compacted) == ErrorReason::kNotLeader) return Violation("Compact was rejected");
      EVENTLOG_RETURN_IF_ERROR(compacted);
    }
    const Item item = writer_.Next();
    EVENTLOG_RETURN_IF_ERROR(
        writer_.Finish(topic_.Append({.key = item.key(), .value = item.value()}).status()));
    if (rng_.Chance(220)) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(topic_.Compact());
    removed_here_[static_cast<std::size_t>(item.lane)] = item.number;
    SeriesFacts& removed = facts_.series[1];
    RaiseTo(&removed.acknowledged[static_cast<std::size_t>(item.lane)], item.number);
    RaiseTo(&removed.lanes, item.lane + 1);
    return absl::OkStatus();
  }
  absl::StatusOr<int64_t> Check() override {
    std::vector<int64_t> removed = AcknowledgedIn(facts_.series[1]);
    const std::vector<int64_t> acknowledged = AcknowledgedIn(facts_.series[0]);
    if (!is_current()) removed.clear();
    std::map<std::size_t, int64_t> next = removed_here_;
    for (std::size_t lane = 0; lane < removed.size(); ++lane) {
      next[lane] = std::max(next[lane], removed[lane]);
    }
    EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, log_.NewConsumer({.topics = {"compacted"}}));
    EVENTLOG_RETURN_IF_ERROR(ReadToEnd(&consumer, [&](const RecordView& record) {
      EVENTLOG_ASSIGN_OR_RETURN(const Item item, Item::Parse(record.value()));
      if (std::exchange(next[static_cast<std::size_t>(item.lane)], item.number + 1) <=
          item.number) {
        return absl::OkStatus();
      }
      return Violation(fmt::format("item {} of lane {} was superseded", item.number, item.lane));
    }));
    int64_t newest = 0;
    for (std::size_t lane = 0; lane < acknowledged.size(); ++lane) {
      newest += next[lane];
      if (next[lane] >= acknowledged[lane] || !is_current()) continue;
      return Violation(fmt::format("the newest item of lane {} is missing", lane));
    }
    return newest;
  }

 private:
  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  std::map<std::size_t, int64_t> removed_here_;  // by lane, after this process's own calls
};

}  // namespace

std::unique_ptr<Workload> NewRemovalWorkload(const WorkloadRequest& request) {
  if (request.feature == "Retention of queues") return request.New<QueueRetention>();
  if (request.feature == "Retention") return request.New<Retention>();
  if (request.feature == "DeleteRecords") return request.New<RecordDeletion>();
  if (request.feature == "Compaction") return request.New<Compaction>();
  return nullptr;
}

}  // namespace eventlog::test::modes
