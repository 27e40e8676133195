// Each kind of reader follows a topic of its own, which keeps records for seven simulated days. A
// reader that holds its records may lose none, and every other reader must be told of each gap.
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "eventlog/connector.h"
#include "eventlog/metrics.h"
#include "eventlog/streams.h"
#include "fmt/format.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

// The name is that of the topic and of the group.
class StoppableReader {
 public:
  struct Setup {
    Log* log;
    std::string name;
    ReaderFacts* facts;
    std::size_t member;
  };

  explicit StoppableReader(const Setup& setup)
      : log_(*setup.log), name_(setup.name), facts_(*setup.facts) {}
  virtual ~StoppableReader() = default;

  // Starts the reader if necessary, and lets it read.
  virtual absl::Status Read() = 0;

 protected:
  Log& log_;
  const std::string name_;
  ReaderFacts& facts_;
};

// Reads a few records at a time, so that it often stops between a value and its tombstone.
class GroupReader final : public StoppableReader {
 public:
  GroupReader(const Setup& setup, bool is_compacted, bool holds)
      : StoppableReader(setup),
        is_polling_(facts_.is_polling[setup.member]),
        is_compacted_(is_compacted),
        holds_(holds) {
    if (is_polling_) ++facts_.killed_polls;
    is_polling_ = false;
  }

  absl::Status Read() override {
    if (!consumer_.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(
          consumer_, log_.NewConsumer({.group = name_, .topics = {name_}, .max_poll_records = 5}));
    }
    ConsumerRecords records;
    is_polling_ = true;
    const absl::Status polled = consumer_->Poll(absl::ZeroDuration(), &records);
    const bool was_told = ReasonOf(polled) == ErrorReason::kBelowLogStart;
    if (was_told) {
      RaiseTo(&facts_.next, *ActualOffset(polled));
      facts_.tombstone = 0;
    }
    is_polling_ = false;
    if (was_told && holds_)
      return Violation(fmt::format("a held record is lost: {}", polled.ToString()));
    if (!polled.ok()) return was_told ? absl::OkStatus() : polled;
    for (const RecordView& record : records) EVENTLOG_RETURN_IF_ERROR(Receive(record));
    if (records.empty()) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(consumer_->Commit());
    facts_.is_known = true;
    return absl::OkStatus();
  }

 private:
  absl::Status Receive(const RecordView& record) {
    const bool may_be_told =
        std::ranges::any_of(facts_.is_polling, [](const auto& is) { return is.load(); });
    if (record.offset() < facts_.next) return absl::OkStatus();
    const int64_t needed = is_compacted_ ? facts_.tombstone : facts_.next;
    if (facts_.is_known && needed > 0 && record.offset() > needed && !may_be_told &&
        facts_.killed_polls.exchange(0) == 0) {
      return Violation(
          fmt::format("group {} has received offset {} instead of {}, without an error", name_,
                      record.offset(), needed));
    }
    facts_.tombstone = 0;
    RaiseTo(&facts_.next, record.offset() + 1);
    if (!record.is_tombstone()) facts_.tombstone = record.offset() + 1;
    return absl::OkStatus();
  }

  std::atomic<bool>& is_polling_;
  const bool is_compacted_;
  const bool holds_;
  std::optional<Consumer> consumer_;
};

class QueueReader final : public StoppableReader {
 public:
  using StoppableReader::StoppableReader;

  absl::Status Read() override {
    if (!worker_.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(worker_,
                                log_.NewShareConsumer({.group = name_,
                                                       .topics = {name_},
                                                       .retry_backoff = absl::Milliseconds(1),
                                                       .delivery_count_limit = 1000}));
    }
    ConsumerRecords jobs;
    EVENTLOG_RETURN_IF_ERROR(worker_->Poll(absl::ZeroDuration(), &jobs));
    facts_.is_known = facts_.is_known || IsHeld();
    WriteBatch batch;
    for (const RecordView& job : jobs) {
      RaiseTo(&facts_.next, job.offset() + 1);
      batch.Accept(job);
    }
    return log_.Write(batch);
  }

 private:
  // A worker starts even if the log cannot store its hold yet.
  bool IsHeld() const {
    return absl::StrContains(PrometheusText(log_), "held_records{group=\"" + name_ + '"');
  }

  std::optional<ShareConsumer> worker_;
};

class SinkReader final : public StoppableReader {
 public:
  using StoppableReader::StoppableReader;

  absl::Status Read() override {
    if (!connector_.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(
          connector_,
          Connector::Start(
              log_, std::make_unique<Task>(&facts_),
              {.name = name_, .topics = {name_}, .retry_backoff = absl::Milliseconds(5)}));
    }
    return connector_->Describe().error;
  }

 private:
  class Task final : public SinkTask {
   public:
    explicit Task(ReaderFacts* facts) : facts_(*facts) {}

    absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
      facts_.is_known = true;
      return std::nullopt;
    }
    absl::Status Put(absl::Span<const Record> records,
                     absl::Span<const TopicPartitionOffset> /*next*/) override {
      for (const Record& record : records) RaiseTo(&facts_.next, record.offset + 1);
      return absl::OkStatus();
    }

   private:
    ReaderFacts& facts_;
  };

  std::optional<Connector> connector_;
};

// It cannot see offsets, so it counts them: a record that is processed twice only weakens the
// check.
class StreamsReader final : public StoppableReader {
 public:
  using StoppableReader::StoppableReader;

  absl::Status Read() override {
    if (!streams_.has_value()) {
      StreamsBuilder builder;
      builder.Stream<std::string, std::string>(name_).Peek(
          [facts = &facts_](const std::string& /*key*/, const std::string& /*value*/) {
            ++facts->next;
          });
      EVENTLOG_ASSIGN_OR_RETURN(streams_, Streams::Start(log_, builder, {.application_id = name_}));
    }
    EVENTLOG_RETURN_IF_ERROR(streams_->Describe().error);
    facts_.is_known = true;
    return absl::OkStatus();
  }

 private:
  std::optional<Streams> streams_;
};

// A copy follows a compacted topic. The kinds from kNamedGroup on hold their records.
enum class ReaderKind { kGroup, kCopy, kNamedGroup, kNamedCopy, kQueue, kSink, kStreams };
constexpr std::size_t kReaderKinds = 7;

class StoppedReaders final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    for (std::size_t i = 0; i < kReaderKinds; ++i) {
      const auto kind = static_cast<ReaderKind>(i);
      TopicOptions options = {.partitions = 1};
      if (IsCompacted(kind)) {
        options.cleanup_policy = CleanupPolicy::kCompact;
        options.configs = {{"delete.retention.ms", std::to_string(kSimulatedDayMs)}};
      } else {
        options.retention = absl::Milliseconds(7 * kSimulatedDayMs);
        options.configs = {{"segment.ms", std::to_string(kSimulatedDayMs)}};
      }
      if (kind == ReaderKind::kNamedGroup || kind == ReaderKind::kNamedCopy) {
        options.retain_for_groups = {NameOfReader(i)};
      }
      EVENTLOG_RETURN_IF_ERROR(OpenTopic(NameOfReader(i), &topics_[i], options));
    }
    EVENTLOG_RETURN_IF_ERROR(
        OpenTopic("stopped.young", &young_, {.partitions = 1, .retention = absl::Hours(7 * 24)}));
    EVENTLOG_ASSIGN_OR_RETURN(follower_, log_.NewConsumer({.topics = {NameOfReader(0)}}));
    EVENTLOG_ASSIGN_OR_RETURN(followed_, follower_.Position({NameOfReader(0), 0}));
    return absl::OkStatus();
  }

  absl::Status Change() override {
    absl::Status status = log_.CheckWritable();
    if (!status.ok() || member_.facts().are_readers_stopped) readers_ = {};
    if (!status.ok()) return log_.HoldRecords({"unused", {std::to_string(rng_.Next())}});
    for (std::size_t i = 0; i < kReaderKinds && !member_.facts().are_readers_stopped; ++i) {
      if (readers_[i] == nullptr) readers_[i] = NewReader(i);
      const absl::Status read = readers_[i]->Read();
      if (read.ok()) continue;
      readers_[i].reset();
      if (absl::IsInternal(read)) return read;
      if (ReasonOf(read) != ErrorReason::kGroupActive) status.Update(read);
    }
    status.Update(Write());
    return status;
  }

  absl::StatusOr<int64_t> Check() override {
    if (!member_.facts().are_readers_stopped) EVENTLOG_RETURN_IF_ERROR(FollowWithoutGroup());
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks young, young_.GetWatermarks(0));
    if (young.log_start_offset > 0 && member_.facts().forward_clock_jumps < 2) {
      return Violation("one jump of the clock has deleted records");
    }
    int64_t slowest = INT64_MAX;
    for (std::size_t i = 0; i < kReaderKinds; ++i) {
      EVENTLOG_ASSIGN_OR_RETURN(const Watermarks ends, topics_[i].GetWatermarks(0));
      const int64_t next = FactsOf(i).next;
      if (static_cast<ReaderKind>(i) != ReaderKind::kGroup && ends.log_start_offset > next) {
        return Violation(fmt::format("{} starts at offset {}, but its reader has only reached {}",
                                     NameOfReader(i), ends.log_start_offset, next));
      }
      slowest = std::min(slowest, next);
    }
    return slowest;
  }

 private:
  static bool IsCompacted(ReaderKind kind) {
    return kind == ReaderKind::kCopy || kind == ReaderKind::kNamedCopy;
  }
  std::string NameOfReader(std::size_t i) const {
    return SinceRestore(fmt::format("stopped.{}", i));
  }
  ReaderFacts& FactsOf(std::size_t i) const {
    return member_.facts().readers.at(static_cast<std::size_t>(member_.facts().restores))[i];
  }

  std::unique_ptr<StoppableReader> NewReader(std::size_t i) {
    const StoppableReader::Setup setup = {&log_, NameOfReader(i), &FactsOf(i), member_.index()};
    switch (const auto kind = static_cast<ReaderKind>(i)) {
      case ReaderKind::kQueue:
        return std::make_unique<QueueReader>(setup);
      case ReaderKind::kSink:
        return std::make_unique<SinkReader>(setup);
      case ReaderKind::kStreams:
        return std::make_unique<StreamsReader>(setup);
      default:
        return std::make_unique<GroupReader>(setup, IsCompacted(kind),
                                             kind >= ReaderKind::kNamedGroup);
    }
  }

  // A compacted topic receives pairs of a value and its tombstone.
  absl::Status Write() {
    WriteBatch batch;
    const std::string key = std::to_string(rng_.Next());
    batch.Append(young_, {.value = "v"});
    for (std::size_t i = 0; i < kReaderKinds; ++i) {
      const auto kind = static_cast<ReaderKind>(i);
      if (kind >= ReaderKind::kQueue && !FactsOf(i).is_known) continue;
      batch.Append(topics_[i], {.key = key, .value = "v"});
      if (IsCompacted(kind)) batch.Append(topics_[i], {.key = key});
    }
    EVENTLOG_RETURN_IF_ERROR(log_.Write(batch));
    if (!rng_.Chance(32)) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(topics_[static_cast<std::size_t>(ReaderKind::kCopy)].Compact());
    return topics_[static_cast<std::size_t>(ReaderKind::kNamedCopy)].Compact();
  }

  absl::Status FollowWithoutGroup() {
    absl::Status read = ReadToEnd(&follower_, [this](const RecordView& record) {
      if (record.offset() == followed_++) return absl::OkStatus();
      return Violation(
          fmt::format("a consumer has received offset {} instead of {}, without an error",
                      record.offset(), followed_ - 1));
    });
    if (ReasonOf(read) != ErrorReason::kBelowLogStart) return read;
    followed_ = *ActualOffset(read);
    return absl::OkStatus();
  }

  std::array<Topic, kReaderKinds> topics_;
  std::array<std::unique_ptr<StoppableReader>, kReaderKinds> readers_;
  Topic young_;  // keeps its records for seven real days
  Consumer follower_;
  int64_t followed_ = 0;
};

}  // namespace

std::unique_ptr<Workload> NewStoppedReaderWorkload(const WorkloadRequest& request) {
  return request.feature == "Holds and loss reports" ? request.New<StoppedReaders>() : nullptr;
}

}  // namespace eventlog::test::modes
