#include "streams/task_inputs.h"

#include <algorithm>

#include "base/error.h"
#include "streams/record_sink.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// Returns an upper bound on the bytes that the record would add to a log write, excluding its
// headers.
int64_t SizeOf(const RecordView& record) {
  return kRecordBytes + static_cast<int64_t>(record.key().size() + record.value().size());
}

}  // namespace

absl::Status TaskInputs::Open(const Program& program, const Subtopology& part, int32_t partition) {
  for (const int topic : part.sources) {
    const TimeOfRecord& own_time = program.topology.topics[static_cast<std::size_t>(topic)].time;
    for (const PlannedTopic& input : program.plan.inputs[static_cast<std::size_t>(topic)]) {
      if (partition >= input.partitions) continue;
      Source& source = sources_.emplace_back();
      source.partition = {input.name, partition};
      if (own_time) source.own_time = &own_time;
      for (const int number : part.nodes) {
        const Node& node = program.topology.nodes[static_cast<std::size_t>(number)];
        if (node.source == topic) source.nodes.push_back(number);
      }
      EVENTLOG_ASSIGN_OR_RETURN(
          source.consumer,
          program.log->NewConsumer({.assignment = {source.partition},
                                    .auto_offset_reset = AutoOffsetReset::kEarliest,
                                    .max_poll_records = 4000,
                                    .isolation_level = IsolationLevel::kReadCommitted}));
    }
  }
  return absl::OkStatus();
}

absl::Status TaskInputs::Seek() {
  for (Source& source : sources_) {
    const TopicPartitionOffset offset = {source.partition.topic, source.partition.partition,
                                         source.offset, source.leader_epoch};
    const absl::Status moved = source.consumer.Seek(absl::MakeConstSpan(&offset, 1));
    // If the records at this offset were deleted before the application read them, continue at the
    // oldest remaining record.
    if (ReasonOf(moved) == ErrorReason::kBelowLogStart) {
      EVENTLOG_RETURN_IF_ERROR(source.consumer.Seek(OffsetSpec::Earliest()));
      continue;
    }
    EVENTLOG_RETURN_IF_ERROR(moved);
  }
  return absl::OkStatus();
}

absl::Status TaskInputs::Fill(Source* source) {
  source->next = 0;
  source->filled = ++fills_;
  do {
    EVENTLOG_RETURN_IF_ERROR(source->consumer.Poll(absl::ZeroDuration(), &source->records));
  } while (source->records.empty() && !source->records.caught_up());
  if (source->own_time == nullptr) return absl::OkStatus();
  source->own_times.clear();
  for (const RecordView& record : source->records) {
    const int64_t time = (*source->own_time)(record).value_or(-1);
    source->own_times.push_back(time > kLatestTime ? -1 : time);
  }
  return absl::OkStatus();
}

absl::Status TaskInputs::ReadAhead(int64_t most_bytes, Ahead* ahead) {
  for (Source& source : sources_) {
    if (!source.has_next()) EVENTLOG_RETURN_IF_ERROR(Fill(&source));
    int64_t latest = 0;
    std::size_t next = source.next;
    for (int64_t left = most_bytes; next < source.records.size() && left > 0; ++next) {
      latest = std::max(latest, source.TimeAt(next));
      left -= SizeOf(source.records[next]);
    }
    ahead->latest = std::max(ahead->latest, latest);
    const bool is_all = next == source.records.size() && source.records.caught_up();
    if (!is_all) ahead->full = std::min(ahead->full, latest);
  }
  return absl::OkStatus();
}

TaskInputs::Source* TaskInputs::Oldest() {
  Source* oldest = nullptr;
  for (Source& source : sources_) {
    if (!source.has_next()) continue;
    if (oldest == nullptr || source.next_time() < oldest->next_time()) oldest = &source;
  }
  return oldest;
}

// Sources without buffered records are polled again to preserve the order across topics. For
// example, between the polls of two topics, a producer may append a customer and then an order for
// that customer. Without polling the customers again, the task would see the order but not the
// customer.
absl::StatusOr<TaskInputs::Source*> TaskInputs::Next(int64_t began) {
  for (;;) {
    Source* const oldest = Oldest();
    const int64_t least = oldest == nullptr ? began : std::max(began, oldest->filled);
    bool has_read = false;
    for (Source& source : sources_) {
      if (source.has_next()) continue;
      if (source.records.caught_up() && source.filled > least) continue;
      EVENTLOG_RETURN_IF_ERROR(Fill(&source));
      has_read = true;
    }
    if (!has_read) return oldest;
  }
}

std::optional<int64_t> TaskInputs::NextTime() const {
  std::optional<int64_t> time;
  for (const Source& source : sources_) {
    if (source.has_next()) time = std::min(time.value_or(kAnyTime), source.next_time());
  }
  return time;
}

absl::Status TaskInputs::MarkEnds() {
  for (Source& source : sources_) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto ends, source.consumer.ListOffsets(OffsetSpec::Latest()));
    source.end = ends.front().offset;
  }
  return absl::OkStatus();
}

bool TaskInputs::HasReachedEnds() const {
  return std::all_of(sources_.begin(), sources_.end(), [](const Source& source) {
    if (source.offset >= source.end) return true;
    // The remaining offsets may belong to transaction markers, which are never delivered as
    // records. So also compare the consumer's position with the end offset.
    const auto position = source.consumer.Position(source.partition);
    return !source.has_next() && position.ok() && *position >= source.end;
  });
}

}  // namespace eventlog::inline v1::streams_internal
