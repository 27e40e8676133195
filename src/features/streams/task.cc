#include "streams/task.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "eventlog/clock.h"
#include "fmt/format.h"
#include "streams/commit_metadata.h"
#include "streams/store_shape.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// How far ahead of the wall clock a record's timestamp may be. Kafka brokers apply the same limit
// (log.message.timestamp.after.max.ms).
constexpr absl::Duration kMaxTimestampAhead = absl::Hours(1);

// Maximum number of records that one Run call processes. Without it, Run might never return while
// producers keep appending records that yield no output.
constexpr int kMaxRecordsPerRun = 100'000;

// Minimum number of changelog records to delete at a time, because each DeleteRecords call makes
// the log write a checkpoint.
constexpr int64_t kMinRecordsToDelete = 100'000;

// Returns the key under which the offset commit metadata stores an operator's event time. Kafka
// Streams does not store this time. It uses the operator's name without a suffix for another value:
// the time up to which windows were closed and emitted.
std::string TimeName(const ClockSpec& clock) { return clock.name + ".time"; }

int64_t TimeOf(const ClockSpec& clock, const CommitMetadata& metadata) {
  const auto find = [&](const std::string& name) {
    const auto found = metadata.times.find(name);
    return found == metadata.times.end() ? -1 : found->second;
  };
  const int64_t time = find(TimeName(clock));
  if (!clock.told.has_value()) return time;
  const int64_t told = find(clock.name);
  return told < 0 || told > kAnyTime - *clock.told ? time : std::max(time, told + *clock.told);
}

std::string DescribeRecord(const RecordView& record) {
  return fmt::format("{}-{} offset {}", record.topic(), record.partition(), record.offset());
}

}  // namespace

Task::Task(const Program& program, int part, int32_t partition)
    : program_(program),
      part_(part),
      partition_(partition),
      stores_(program.topology.stores.size()),
      times_(program.topology.clocks.size(), -1),
      outputs_(program) {
  description_.part = part;
  description_.partition = partition;
  const Subtopology& plan = program.plan.parts[static_cast<std::size_t>(part)];
  has_time_ = false;
  for (const int number : plan.stores) {
    const StoreSpec& spec = program.topology.stores[static_cast<std::size_t>(number)];
    auto store = std::make_shared<MemoryStore>(spec);
    own_stores_.push_back(store.get());
    shapes_[spec.name] = ShapeOf(spec);
    stores_[static_cast<std::size_t>(number)] = std::move(store);
    has_time_ = has_time_ || spec.retention != absl::InfiniteDuration();
  }
  for (const int topic : plan.sources) {
    may_lose_topics_ |= program.topology.topics[static_cast<std::size_t>(topic)].is_pattern;
  }
  for (const int number : plan.nodes) {
    const Node& node = program.topology.nodes[static_cast<std::size_t>(number)];
    reads_global_ = reads_global_ || node.global >= 0;
    for (const Timer& timer : node.timers) {
      timers_.push_back({number, &timer});
      has_time_ = has_time_ || !timer.by_clock;
    }
  }
}

// --- opening the inputs and restoring state

absl::Status Task::Open() {
  const Subtopology& part = program_.plan.parts[static_cast<std::size_t>(part_)];
  EVENTLOG_RETURN_IF_ERROR(inputs_.Open(program_, part, partition_));
  for (const int store : part.stores) {
    const auto number = static_cast<std::size_t>(store);
    Changelog& changelog = changelogs_.emplace_back();
    changelog.store = stores_[number].get();
    changelog.topic = program_.plan.changelogs[number].topic;
    EVENTLOG_ASSIGN_OR_RETURN(
        changelog.consumer,
        program_.log->NewConsumer(
            {.assignment = {{program_.plan.changelogs[number].name, partition_}},
             .auto_offset_reset = AutoOffsetReset::kEarliest,
             .max_poll_records = kRestoreBatchRecords,
             .isolation_level = IsolationLevel::kReadCommitted}));
  }
  return absl::OkStatus();
}

absl::Status Task::Restore() {
  for (Changelog& changelog : changelogs_) {
    EVENTLOG_RETURN_IF_ERROR(changelog.store->Restore(&changelog.consumer));
  }
  return absl::OkStatus();
}

void Task::SetPosition(const OffsetsByPartition& committed) {
  for (Source& source : inputs_.sources()) {
    const auto found = committed.find(source.partition);
    if (found == committed.end()) continue;
    const TopicPartitionOffset& offset = found->second;
    source.offset = offset.offset;
    source.leader_epoch = offset.leader_epoch;
    const CommitMetadata metadata = DecodeCommitMetadata(offset.metadata);
    source.time = metadata.stream_time;
    stream_time_ = std::max(stream_time_, source.time);
    for (std::size_t i = 0; i < times_.size(); ++i) {
      times_[i] = std::max(times_[i], TimeOf(program_.topology.clocks[i], metadata));
    }
  }
  for (const MemoryStore* const store : own_stores_) {
    // The event time of the store's operator is saved with the committed offsets, so it is lost if
    // all those input topics were deleted. In that case, use the newest timestamp in the store: the
    // record that last advanced the time also left an entry in it.
    const int clock = store->spec().clock;
    if (!may_lose_topics_ || clock < 0 || Time(clock) >= 0) continue;
    times_[static_cast<std::size_t>(clock)] = std::min(store->newest(), kLatestTime);
  }
  AgeStores(stream_time_);
  for (MemoryStore* const store : own_stores_) store->Committed();
}

// --- processing records

absl::Status Task::Run(const Limits& limits) {
  failure_ = absl::OkStatus();
  failing_.clear();
  const int64_t began = inputs_.fills();
  bool can_continue = true;
  const int64_t most_bytes = program_.log_options.max_write_bytes / 2;
  for (int i = 0; can_continue && i < kMaxRecordsPerRun && bytes() <= most_bytes; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(Source* const next, inputs_.Next(began));
    if (next == nullptr || next->next_time() > limits.time) break;
    // Stop if this record was polled after the global tables were last updated. The tables may lack
    // updates that were appended in the same write as the record.
    if (reads_global_ && next->filled > began) break;
    can_continue = Process(next);
  }
  if (can_continue && limits.may_be_idle && !inputs_.NextTime().has_value()) AdvanceIdleTime();
  if (can_continue && failure_.ok()) PunctuateByClock();
  if (!log_error_.ok()) failure_ = absl::OkStatus();
  return std::exchange(log_error_, absl::OkStatus());
}

bool Task::Process(Source* source) {
  const RecordView& record = source->records[source->next];
  const int64_t time = source->next_time();
  order_ = std::max(order_, time);
  Begin(&record);
  const absl::Status status = CallOperators(*source, record, time);
  if (status.ok() && !PunctuateByRecords(time)) return false;
  if (status.ok()) {
    Keep();
    source->time = std::max(source->time, time);
    stream_time_ = std::max(stream_time_, time);
  } else if (!SendToDeadLetters(record, status)) {
    return false;
  }
  source->offset = record.offset() + 1;
  source->leader_epoch = record.leader_epoch();
  source->has_moved = true;
  ++source->next;
  ++description_.records;
  is_changed_ = true;
  return true;
}

absl::Status Task::CallOperators(const Source& source, const RecordView& record, int64_t time) {
  if (time < 0 && source.own_time != nullptr) {
    // The timestamp extractor failed, but its error was not saved. Call it again to obtain the
    // error.
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t own, (*source.own_time)(record));
    EVENTLOG_RETURN_IF_ERROR(CheckTime(own));
  }
  EVENTLOG_RETURN_IF_ERROR(CheckTime(time));
  AgeStores(std::max(stream_time_, time));
  for (const int node : source.nodes) {
    EVENTLOG_RETURN_IF_ERROR(CallNode(node, {.value = &record, .timestamp = time}));
  }
  return CheckChanges();
}

absl::Status Task::CheckTime(int64_t time) {
  if (time < 0 || time > kLatestTime) {
    return absl::InvalidArgumentError(fmt::format(
        "the record timestamp must be between the years 1970 and 9999, but is {} ms since 1970",
        time));
  }
  if (!has_time_ || time <= latest_time_) return absl::OkStatus();
  latest_time_ = absl::ToUnixMillis(program_.log_options.clock->Now() + kMaxTimestampAhead);
  if (time <= latest_time_) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the record's timestamp is more than an hour ahead of the clock; processing it would close "
      "all open windows prematurely");
}

std::size_t Task::MaxEntryBytes() const {
  return static_cast<std::size_t>(MaxResultBytes(program_.log_options) - kRecordBytes);
}

absl::Status Task::CheckChanges() const {
  EVENTLOG_RETURN_IF_ERROR(record_.refused);
  const int64_t most = MaxResultBytes(program_.log_options);
  for (const MemoryStore* const store : own_stores_) {
    if (store->largest_change() <= most) continue;
    return absl::InvalidArgumentError(
        fmt::format("an entry of the state store \"{}\" needs {} bytes, but "
                    "LogOptions::max_record_bytes allows {}",
                    store->spec().name, store->largest_change(), most));
  }
  return absl::OkStatus();
}

bool Task::SendToDeadLetters(const RecordView& record, const absl::Status& why) {
  const bool is_caused_by_record = !record_.has_held_error && log_error_.ok();
  Undo();
  if (!is_caused_by_record || program_.options.dead_letter_topic.empty()) {
    failure_ = internal::Annotate(why, DescribeRecord(record));
    failing_ = {{std::string(record.topic()), record.partition(), record.offset()}};
    return false;
  }
  outputs_.AddDeadLetter(record, why, order_);
  Keep();
  ++description_.dead_letters;
  return true;
}

void Task::Begin(const RecordView* source) {
  record_.source = source;
  outputs_.SetHeaders(source == nullptr ? HeadersView() : source->headers());
}

void Task::Keep() {
  description_.dropped += record_.dropped;
  description_.late += record_.late;
  outputs_.Keep();
  for (MemoryStore* const store : own_stores_) store->Keep();
  record_ = {};
}

void Task::Undo() {
  outputs_.Undo();
  for (MemoryStore* const store : own_stores_) store->Undo();
  for (auto old = record_.old_times.rbegin(); old != record_.old_times.rend(); ++old) {
    times_[static_cast<std::size_t>(old->first)] = old->second;
  }
  AgeStores(stream_time_);
  record_ = {};
}

void Task::AgeStores(int64_t stream_time) {
  for (MemoryStore* const store : own_stores_) {
    const int clock = store->spec().clock;
    store->SetTime(clock < 0 ? stream_time : Time(clock));
  }
}

const StoredValue* Task::FindGlobal(int store, std::string_view key) const {
  return program_.globals.stores()[static_cast<std::size_t>(store)]->Peek(key);
}

absl::StatusOr<int> Task::FindTopic(const std::string& name) {
  absl::StatusOr<int> topic = outputs_.FindTopic(name);
  const ErrorReason reason = ReasonOf(topic.status());
  const bool is_name_error = reason == ErrorReason::kUnknownTopic ||
                             reason == ErrorReason::kInvalidTopicName ||
                             reason == ErrorReason::kReservedTopic;
  if (!is_name_error) log_error_.Update(topic.status());
  record_.refused.Update(topic.status());
  return topic;
}

absl::Status Task::AddResult(const Result& result) {
  absl::Status status = outputs_.Add(result, order_);
  if (!status.ok()) record_.refused = status;
  return status;
}

absl::Status Task::OfHeldResults(int store, absl::Status status) {
  if (status.ok() || std::exchange(record_.has_held_error, true)) return status;
  const std::string& name = program_.topology.stores[static_cast<std::size_t>(store)].name;
  return internal::Annotate(status,
                            fmt::format("cannot process the results buffered in \"{}\"", name));
}

void Task::Observe(int clock, int64_t timestamp) {
  int64_t& time = times_[static_cast<std::size_t>(clock)];
  if (timestamp <= time) return;
  record_.old_times.emplace_back(clock, time);
  time = timestamp;
}

absl::Status Task::CallNode(int node, const Item& item) {
  return program_.topology.nodes[static_cast<std::size_t>(node)].step(
      *this, item, [this, node](const Item& result) { return CallChildren(node, result); });
}

absl::Status Task::CallChildren(int node, const Item& item) {
  for (const int child : program_.plan.children[static_cast<std::size_t>(node)]) {
    EVENTLOG_RETURN_IF_ERROR(CallNode(child, item));
  }
  return absl::OkStatus();
}

// --- event time and punctuations

int64_t Task::TimeOfRecords() const {
  int64_t time = -1;
  for (const Source& source : inputs_.sources()) time = std::max(time, source.time);
  return time;
}

absl::Status Task::CallPunctuation(const OwnTimer& own, int64_t time) {
  absl::Status status = own.timer->punctuate(
      *this, time, [&](const Item& result) { return CallChildren(own.node, result); });
  if (status.ok()) status = CheckChanges();
  if (status.ok()) return status;
  Undo();
  const std::string& name = program_.topology.nodes[static_cast<std::size_t>(own.node)].name;
  failure_ = internal::Annotate(
      status,
      fmt::format("the punctuation (timer callback) of operator {}-{} failed", name, own.node));
  return failure_;
}

bool Task::PunctuateAlone(const OwnTimer& own, int64_t time) {
  Begin(nullptr);
  if (!CallPunctuation(own, time).ok()) return false;
  is_changed_ = is_changed_ || bytes() > 0;
  Keep();
  return true;
}

// Runs the stream-time punctuations that are due. As in Kafka Streams, they are due at multiples of
// their interval, so a restart does not shift them. A punctuation is atomic with the record that
// triggers it. If it fails, both are undone, and are processed again when the application restarts.
bool Task::PunctuateByRecords(int64_t time) {
  if (timers_.empty()) return true;
  const int64_t before = TimeOfRecords();
  Begin(nullptr);
  return std::all_of(timers_.begin(), timers_.end(), [&](const OwnTimer& own) {
    const int64_t interval = absl::ToInt64Milliseconds(own.timer->interval);
    if (own.timer->by_clock || interval == 0) return true;
    const bool is_due = before < 0 || time / interval > before / interval;
    return !is_due || CallPunctuation(own, time).ok();
  });
}

void Task::PunctuateByClock() {
  const int64_t now = absl::ToUnixMillis(program_.log_options.clock->Now());
  for (OwnTimer& own : timers_) {
    if (!own.timer->by_clock) continue;
    const int64_t interval = ToMilliseconds(own.timer->interval);
    if (own.due < 0) own.due = now + interval;
    if (now < own.due) continue;
    if (!PunctuateAlone(own, now)) return;
    own.due += ((now - own.due) / interval + 1) * interval;
  }
}

absl::Time Task::NextPunctuation() const {
  absl::Time next = absl::InfiniteFuture();
  for (const OwnTimer& own : timers_) {
    if (own.due >= 0) next = std::min(next, absl::FromUnixMillis(own.due));
  }
  return next;
}

void Task::AdvanceIdleTime() {
  const absl::Duration idle_time = program_.options.idle_time;
  if (idle_time == absl::InfiniteDuration() || stream_time_ < 0) return;
  const int64_t time = absl::ToUnixMillis(program_.log_options.clock->Now() - idle_time);
  if (time <= stream_time_) return;
  order_ = std::max(order_, time);
  for (const OwnTimer& own : timers_) {
    if (own.timer->interval == absl::ZeroDuration() && !PunctuateAlone(own, time)) return;
  }
  stream_time_ = time;
}

// --- writing output and committing offsets

int64_t Task::bytes() const {
  int64_t bytes = outputs_.bytes();
  for (const MemoryStore* const store : own_stores_) bytes += store->changed_bytes();
  return bytes;
}

void Task::AppendChanges(RecordSink sink) const {
  for (std::size_t i = 0; i < stores_.size(); ++i) {
    if (stores_[i] == nullptr) continue;
    stores_[i]->AppendChanges(program_.plan.changelogs[i].topic, partition_, sink);
  }
}

std::vector<TopicPartitionOffset> Task::Offsets() const {
  CommitMetadata metadata = {.shapes = shapes_};
  for (std::size_t i = 0; i < times_.size(); ++i) {
    if (times_[i] < 0) continue;
    const ClockSpec& clock = program_.topology.clocks[i];
    metadata.times[TimeName(clock)] = times_[i];
    if (times_[i] >= clock.told.value_or(kAnyTime)) {
      metadata.times[clock.name] = times_[i] - *clock.told;
    }
  }
  const bool has_moved = std::any_of(inputs_.sources().begin(), inputs_.sources().end(),
                                     [](const Source& source) { return source.has_moved; });
  const bool all_keep_time = may_lose_topics_ && has_time_;
  std::vector<TopicPartitionOffset> offsets;
  for (const Source& source : inputs_.sources()) {
    // Normally, commit only the input partitions whose offset has advanced. If none has, a
    // punctuation has changed only the event time. Commit all partitions then, to save that time in
    // their metadata.
    if (has_moved && !source.has_moved && !all_keep_time) continue;
    metadata.stream_time = all_keep_time ? TimeOfRecords() : source.time;
    offsets.push_back({source.partition.topic, partition_, source.offset, source.leader_epoch,
                       EncodeCommitMetadata(metadata)});
  }
  return offsets;
}

void Task::Committed() {
  is_changed_ = false;
  order_ = 0;
  outputs_.Clear();
  for (Source& source : inputs_.sources()) source.has_moved = false;
  AgeStores(stream_time_);
  for (MemoryStore* const store : own_stores_) store->Committed();
}

// Changelog records are deleted by event time. The log's retention by wall-clock time would delete
// state that is still needed if an application is stopped for days and then resumes.
void Task::DeleteExpired() {
  for (Changelog& changelog : changelogs_) {
    if (changelog.newest >= changelog.store->oldest()) continue;
    const auto ends = changelog.topic.GetWatermarks(partition_);
    if (!ends.ok() || ends->high_watermark < changelog.offset + kMinRecordsToDelete) continue;
    // Ignore errors, because the next DeleteRecords call also deletes these records.
    changelog.topic.DeleteRecords(partition_, changelog.offset).IgnoreError();
    changelog.offset = ends->high_watermark;
    changelog.newest = changelog.store->newest();
  }
}

StreamsDescription::Task Task::Describe() const {
  StreamsDescription::Task description = description_;
  if (stream_time_ >= 0) description.stream_time = absl::FromUnixMillis(stream_time_);
  return description;
}

}  // namespace eventlog::inline v1::streams_internal
