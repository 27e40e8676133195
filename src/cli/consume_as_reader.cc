#include "cli/consume_as_reader.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "cli/offset_arg.h"
#include "cli/offsets.h"
#include "cli/open_log.h"
#include "cli/output.h"
#include "cli/unknown_name.h"
#include "eventlog/clock.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "group/subscription.h"

namespace eventlog::inline v1::cli {
namespace {

// How often --follow checks for added or deleted topics and partitions.
constexpr absl::Duration kRefreshInterval = absl::Seconds(1);

// Returns whether the error means that a topic or partition cannot be read at the moment: it was
// deleted, or its files kept changing while they were being read.
bool IsMissing(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kUnknownTopic ||
         ReasonOf(status) == ErrorReason::kUnknownPartition || absl::IsUnavailable(status);
}

// The offset range to print from one partition.
struct Range {
  std::string topic_id = {};  // changes if the topic is recreated with the same name
  TopicPartitionOffset next = {};
  int64_t until = 0;
  bool has_key_index = false;

  TopicPartition partition() const { return {next.topic, next.partition}; }
};

class Reader {
 public:
  Reader(const ConsumeCommand& command, Log* log, Consumer* consumer, RecordPrinter* printer)
      : command_(command), log_(*log), consumer_(*consumer), printer_(*printer) {}

  // Prints the existing records one partition at a time. With --follow, then prints new records as
  // they are appended.
  absl::Status Run() {
    EVENTLOG_ASSIGN_OR_RETURN(std::vector<Range> ranges, FindRanges(/*skips_missing=*/false));
    EVENTLOG_RETURN_IF_ERROR(SetBounds(&ranges));
    for (Range& range : ranges) {
      const absl::Status printed = Print(&range);
      const bool is_gone = ReasonOf(printed) == ErrorReason::kUnknownTopic;
      if (!command_.follow || !is_gone) EVENTLOG_RETURN_IF_ERROR(printed);
    }
    if (!command_.follow) return absl::OkStatus();
    for (Range& range : ranges) ranges_[range.partition()] = std::move(range);
    return Follow();
  }

 private:
  // Returns the requested topics in command-line order, without duplicates.
  absl::StatusOr<std::vector<TopicDescription>> FindTopics(bool skips_missing) const {
    std::vector<std::string> names;
    const auto add = [&names](const std::string& name) {
      if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
    };
    for (const std::string& wanted : command_.topics) {
      const internal::Subscription subscription({&wanted, 1});
      if (!subscription.has_patterns()) {
        add(wanted);
        continue;
      }
      EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> all, log_.ListTopics());
      for (const std::string& name : all) {
        if (subscription.Includes(name)) add(name);
      }
    }
    std::vector<TopicDescription> topics;
    for (const std::string& name : names) {
      auto topic = log_.DescribeTopic(name);
      if (skips_missing && IsMissing(topic.status())) continue;
      EVENTLOG_RETURN_IF_ERROR(WithNearestTopic(topic.status(), command_.topics, log_));
      topics.push_back(*std::move(topic));
    }
    return topics;
  }

  // Returns the full offset range of each selected partition.
  absl::StatusOr<std::vector<Range>> FindRanges(bool skips_missing) {
    std::vector<Range> ranges;
    EVENTLOG_ASSIGN_OR_RETURN(const auto topics, FindTopics(skips_missing));
    for (const TopicDescription& topic : topics) {
      const auto handle = log_.OpenTopic(topic.name);
      if (skips_missing && IsMissing(handle.status())) continue;
      EVENTLOG_RETURN_IF_ERROR(handle);
      const int32_t first = command_.partition.value_or(0);
      const int32_t end = command_.partition.has_value()
                              ? first + 1
                              : static_cast<int32_t>(topic.partitions.size());
      for (int32_t number = first; number < end; ++number) {
        const auto marks = handle->GetWatermarks(number);
        if (skips_missing && IsMissing(marks.status())) continue;
        EVENTLOG_RETURN_IF_ERROR(marks);
        // The key index finds only committed records, and does not stop at every open transaction.
        const bool is_all_committed = command_.isolation_level == IsolationLevel::kReadCommitted &&
                                      marks->last_stable_offset == marks->high_watermark;
        ranges.push_back({.topic_id = topic.topic_id,
                          .next = {topic.name, number, marks->log_start_offset},
                          .until = marks->high_watermark,
                          // Use the key index only if the topic is not compacted, because a
                          // compacted topic may have the same key in several partitions.
                          .has_key_index = topic.options.key_index == true && is_all_committed &&
                                           topic.options.cleanup_policy == CleanupPolicy::kDelete});
      }
    }
    return ranges;
  }

  absl::Status SetBounds(std::vector<Range>* ranges) {
    std::vector<TopicPartition> partitions;
    for (const Range& range : *ranges) partitions.push_back(range.partition());
    const auto look_up =
        [&](const char* option,
            const std::string& text) -> absl::StatusOr<std::vector<TopicPartitionOffset>> {
      EVENTLOG_ASSIGN_OR_RETURN(const OffsetArg place, ParseOffsetArg(option, text));
      auto offsets = LookUpOffsets(&consumer_, partitions, place, [](const auto&) {});
      if (!offsets.ok()) return internal::Annotate(offsets.status(), option);
      return offsets;
    };
    if (!command_.from.empty()) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, look_up("--from", command_.from));
      for (std::size_t i = 0; i < offsets.size(); ++i) (*ranges)[i].next.offset = offsets[i].offset;
    }
    if (!command_.until.empty()) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, look_up("--until", command_.until));
      for (std::size_t i = 0; i < offsets.size(); ++i) (*ranges)[i].until = offsets[i].offset;
    }
    return absl::OkStatus();
  }

  // Prints the records in the range, and advances range->next past them.
  absl::Status Print(Range* range) {
    if (range->next.offset >= range->until || printer_.done()) return absl::OkStatus();
    if (command_.key.has_value() && range->has_key_index) return PrintHistory(range);
    EVENTLOG_RETURN_IF_ERROR(consumer_.Assign({range->partition()}));
    EVENTLOG_RETURN_IF_ERROR(Seek(range));
    ConsumerRecords records;
    while (range->next.offset < range->until && !printer_.done()) {
      const absl::Status polled = consumer_.Poll(absl::ZeroDuration(), &records);
      const bool is_truncated = ReasonOf(polled) == ErrorReason::kLogTruncated;
      if (ReasonOf(polled) == ErrorReason::kBelowLogStart || (is_truncated && command_.follow)) {
        EVENTLOG_RETURN_IF_ERROR(Seek(range));
        continue;
      }
      EVENTLOG_RETURN_IF_ERROR(polled);
      for (const RecordView& record : records) {
        if (record.offset() >= range->until || printer_.done()) break;
        EVENTLOG_RETURN_IF_ERROR(printer_.Print(text::FieldsOf(record)));
        range->next.leader_epoch = record.leader_epoch();
      }
      EVENTLOG_ASSIGN_OR_RETURN(const int64_t position, consumer_.Position(range->partition()));
      range->next.offset = std::min(position, range->until);
      if (records.held_back()) break;  // the log's observer has printed a note
    }
    return absl::OkStatus();
  }

  // Uses the key index to read only the records with the requested key.
  absl::Status PrintHistory(Range* range) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log_.OpenTopic(range->next.topic));
    ConsumerRecords records;
    EVENTLOG_RETURN_IF_ERROR(topic.History(*command_.key, range->next.offset, &records));
    for (const RecordView& record : records) {
      const bool is_wanted =
          record.partition() == range->next.partition && record.offset() < range->until;
      if (!is_wanted || printer_.done()) continue;
      EVENTLOG_RETURN_IF_ERROR(printer_.Print(text::FieldsOf(record)));
    }
    range->next.offset = range->until;
    return absl::OkStatus();
  }

  // Seeks to the range's next offset, or to the nearest offset if the log no longer contains it.
  absl::Status Seek(Range* range) {
    for (;;) {
      const absl::Status moved = consumer_.Seek({&range->next, 1});
      const std::optional<int64_t> nearest = ActualOffset(moved);
      if (!nearest.has_value()) return moved;
      Note(ReasonOf(moved) == ErrorReason::kBelowLogStart
               ? fmt::format("{}-{}: skipping offsets {} to {}, which were deleted while reading",
                             range->next.topic, range->next.partition, range->next.offset,
                             *nearest - 1)
               : std::string(moved.message()));
      range->next.offset = *nearest;
      range->next.leader_epoch = -1;
    }
  }

  absl::Status Follow() {
    if (ranges_.empty()) Note("no topic matches yet; waiting for one to be created");
    EVENTLOG_RETURN_IF_ERROR(AssignAll());
    ConsumerRecords records;
    for (absl::Duration next_refresh = Now() + kRefreshInterval; !printer_.done();) {
      const absl::Status polled = consumer_.Poll(kPollTimeout, &records);
      for (const RecordView& record : records) {
        if (printer_.done()) break;
        EVENTLOG_RETURN_IF_ERROR(printer_.Print(text::FieldsOf(record)));
      }
      EVENTLOG_RETURN_IF_ERROR(printer_.Flush());
      for (TopicPartitionOffset& next : records.NextOffsets()) {
        ranges_[{next.topic, next.partition}].next = std::move(next);
      }
      // With --follow, keep running if a topic was deleted or a partition was truncated.
      const ErrorReason reason = ReasonOf(polled);
      const bool is_recoverable = reason == ErrorReason::kUnknownTopic ||
                                  reason == ErrorReason::kLogTruncated ||
                                  reason == ErrorReason::kBelowLogStart;
      if (!is_recoverable) EVENTLOG_RETURN_IF_ERROR(polled);
      if (Now() < next_refresh && !is_recoverable) continue;
      EVENTLOG_ASSIGN_OR_RETURN(const bool has_changed, RefreshRanges());
      if (has_changed || is_recoverable) EVENTLOG_RETURN_IF_ERROR(AssignAll());
      next_refresh = Now() + kRefreshInterval;
    }
    return absl::OkStatus();
  }

  // Refreshes ranges_. Returns whether any topic or partition was added or removed.
  absl::StatusOr<bool> RefreshRanges() {
    EVENTLOG_ASSIGN_OR_RETURN(std::vector<Range> found, FindRanges(/*skips_missing=*/true));
    std::map<TopicPartition, Range> ranges;
    bool has_changed = false;
    for (Range& range : found) {
      const auto known = ranges_.find(range.partition());
      if (known != ranges_.end() && known->second.topic_id == range.topic_id) {
        ranges.insert(ranges_.extract(known));
        continue;
      }
      has_changed = true;
      ranges[range.partition()] = std::move(range);
    }
    for (const auto& [partition, gone] : ranges_) {
      has_changed = true;
      // Report each deleted topic only once, for the first of its partitions that was being read.
      if (partition.partition != command_.partition.value_or(0)) continue;
      Note(fmt::format(
          "topic {} was deleted; if it is recreated, it will be read from the beginning",
          partition.topic));
    }
    ranges_ = std::move(ranges);
    return has_changed;
  }

  absl::Status AssignAll() {
    std::vector<TopicPartition> partitions;
    for (const auto& [partition, range] : ranges_) partitions.push_back(partition);
    const absl::Status assigned = consumer_.Assign(std::move(partitions));
    // If a topic was just deleted, Follow calls this function again after its next refresh.
    if (ReasonOf(assigned) == ErrorReason::kUnknownTopic) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(assigned);
    for (auto& [partition, range] : ranges_) EVENTLOG_RETURN_IF_ERROR(Seek(&range));
    return absl::OkStatus();
  }

  static absl::Duration Now() { return Clock::System()->Monotonic(); }

  const ConsumeCommand& command_;
  Log& log_;
  Consumer& consumer_;
  RecordPrinter& printer_;
  std::map<TopicPartition, Range> ranges_;  // the partitions being followed
};

}  // namespace

absl::Status ConsumeAsReader(const ConsumeCommand& command, RecordPrinter* printer) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenToRead(command.directory, command.follow));
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer,
                            log.NewConsumer({.from = OffsetSpec::Earliest(),
                                             .auto_offset_reset = AutoOffsetReset::kNone,
                                             .isolation_level = command.isolation_level}));
  return Reader(command, &log, &consumer, printer).Run();
}

}  // namespace eventlog::inline v1::cli
