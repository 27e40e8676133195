#include <algorithm>
#include <utility>

#include "cli/commands.h"
#include "cli/consume_as_reader.h"
#include "cli/offset_arg.h"
#include "cli/open_log.h"
#include "cli/record_format.h"
#include "cli/record_printer.h"
#include "cli/result.h"
#include "cli/stop.h"
#include "cli/unknown_name.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::cli {
namespace {

// Returns the offsets to commit for `records`: for each partition, the offset of its last record
// plus one.
std::vector<TopicPartitionOffset> OffsetsAfter(absl::Span<const RecordView> records) {
  std::vector<TopicPartitionOffset> offsets;
  for (const RecordView& record : records) {
    if (offsets.empty() || offsets.back().partition != record.partition() ||
        offsets.back().topic != record.topic()) {
      offsets.push_back({std::string(record.topic()), record.partition()});
    }
    offsets.back().offset = record.offset() + 1;
    offsets.back().leader_epoch = record.leader_epoch();
  }
  return offsets;
}

absl::Status PrintPolled(const ConsumerRecords& records, Consumer* consumer,
                         RecordPrinter* printer) {
  std::size_t seen = 0;
  while (seen < records.size() && !printer->done()) {
    EVENTLOG_RETURN_IF_ERROR(printer->Print(text::FieldsOf(records[seen++])));
  }
  EVENTLOG_RETURN_IF_ERROR(printer->Flush());
  if (seen == 0) return absl::OkStatus();
  const std::vector<TopicPartitionOffset> offsets = OffsetsAfter({records.begin(), seen});
  // A group that stops before a transaction marker would report it as lost once it has expired.
  const bool is_past_marker =
      seen == records.size() && std::ranges::any_of(offsets, [consumer](const auto& next) {
        return consumer->Position({next.topic, next.partition}).value_or(0) > next.offset;
      });
  return is_past_marker ? consumer->Commit() : consumer->Commit(offsets);
}

// Seeks every assigned partition to `offset`. A partition in which `offset` is out of range uses
// its nearest valid offset instead. Fails if `offset` is out of range in all partitions.
absl::Status SeekToOffset(int64_t offset, Consumer* consumer) {
  bool found = false;
  absl::Status missing;
  for (const TopicPartition& partition : consumer->Assignment()) {
    absl::Status moved = consumer->Seek(partition, OffsetSpec::At(offset));
    found = found || moved.ok();
    if (ActualOffset(moved).has_value()) {
      missing = moved;
      const bool is_deleted = ReasonOf(moved) == ErrorReason::kBelowLogStart;
      moved = consumer->Seek(partition, is_deleted ? OffsetSpec::Earliest() : OffsetSpec::Latest());
    }
    EVENTLOG_RETURN_IF_ERROR(moved);
  }
  return found ? absl::OkStatus() : missing;
}

absl::StatusOr<Consumer> MakeConsumer(const ConsumeCommand& command, Log* log) {
  ConsumerOptions options;
  options.group = command.group;
  options.max_poll_records = 10'000;  // the commit of each poll waits for an fsync
  options.isolation_level = command.isolation_level;
  if (command.partition.has_value()) {
    for (const std::string& topic : command.topics) {
      options.assignment.push_back({topic, *command.partition});
    }
  } else {
    options.topics = command.topics;
  }
  std::optional<OffsetArg> from;
  if (!command.from.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(from, ParseOffsetArg("--from", command.from));
  }
  auto made = log->NewConsumer(std::move(options));
  EVENTLOG_RETURN_IF_ERROR(WithNearestTopic(made.status(), command.topics, *log));
  Consumer consumer = *std::move(made);
  if (!from.has_value()) return consumer;
  if (from->kind == OffsetArg::Kind::kOffset) {
    EVENTLOG_RETURN_IF_ERROR(SeekToOffset(from->value, &consumer));
  } else {
    EVENTLOG_RETURN_IF_ERROR(consumer.Seek(from->ToSpec()));
  }
  // Commit the new position, so that the group resumes from it even if no record is read.
  EVENTLOG_RETURN_IF_ERROR(consumer.Commit());
  return consumer;
}

absl::Status Poll(const ConsumeCommand& command, Consumer* consumer, RecordPrinter* printer) {
  ConsumerRecords records;
  while (!printer->done()) {
    EVENTLOG_RETURN_IF_ERROR(
        consumer->Poll(command.follow ? kPollTimeout : absl::ZeroDuration(), &records));
    EVENTLOG_RETURN_IF_ERROR(PrintPolled(records, consumer, printer));
    if (!command.follow && records.caught_up()) break;
  }
  return absl::OkStatus();
}

absl::Status ConsumeAsGroup(const ConsumeCommand& command, RecordPrinter* printer) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenExistingLog(command.directory));
  EVENTLOG_ASSIGN_OR_RETURN(Consumer consumer, MakeConsumer(command, &log));
  const absl::Status status = Poll(command, &consumer, printer);
  const absl::Status closed = log.Close();
  EVENTLOG_RETURN_IF_ERROR(status);
  return closed;
}

}  // namespace

absl::StatusOr<int> RunConsume(const ConsumeCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(RecordFormat format, RecordFormat::Parse(command.format));
  if (!command.from.empty()) EVENTLOG_RETURN_IF_ERROR(ParseOffsetArg("--from", command.from));
  if (!command.until.empty()) EVENTLOG_RETURN_IF_ERROR(ParseOffsetArg("--until", command.until));
  if ((command.follow || !command.group.empty()) && !command.until.empty()) {
    return absl::InvalidArgumentError("--until cannot be combined with --group or --follow");
  }
  StopOnSignals();
  RecordPrinter printer(command, std::move(format), output);
  if (command.group.empty()) {
    EVENTLOG_RETURN_IF_ERROR(ConsumeAsReader(command, &printer));
  } else {
    EVENTLOG_RETURN_IF_ERROR(ConsumeAsGroup(command, &printer));
  }
  // With --follow, a signal is the normal way to stop. Without it, a signal leaves the output
  // incomplete, so report an error.
  if (StopRequested() && !command.follow && !printer.has_all()) {
    return absl::AbortedError("interrupted by a signal before all records were printed");
  }
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
