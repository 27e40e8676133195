#include "engine/offsets/runner_health.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "engine/engine.h"
#include "engine/local_mutations.h"
#include "engine/offsets/partition_lag.h"
#include "engine/topics/topic_state.h"
#include "format/runner_notes.h"
#include "group/holds.h"
#include "io/directory_lock.h"

namespace eventlog::inline v1::internal {
namespace {

using RunnerState = HealthReport::State;

constexpr std::size_t kMaxReportTextBytes = 1'000;
constexpr std::size_t kMaxFailingRecords = 20;
// A message may contain a time or an ID, and so differ at every retry.
constexpr int64_t kReportRewriteMs = 10'000;
constexpr absl::Duration kHeartbeatInterval = absl::Seconds(10);
constexpr absl::Duration kMaxSilence = absl::Minutes(1);

// Returns the first line as valid UTF-8 without control characters, and truncates it.
std::string ReportText(std::string_view text) {
  text = text.substr(0, text.find_first_of("\r\n"));
  std::string line;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t bytes = Utf8CharBytes(text, at);
    const bool is_valid = bytes > 0 && static_cast<uint8_t>(text[at]) >= ' ';
    const std::string_view letter = is_valid ? text.substr(at, bytes) : "?";
    if (line.size() + letter.size() > kMaxReportTextBytes) break;
    line += letter;
    at += letter.size();
  }
  return line;
}

HealthReport Bounded(const HealthReport& report) {
  HealthReport bounded = {.kind = ReportText(report.kind),
                          .state = report.state,
                          .error = ReportText(report.error),
                          .reason = ReportText(report.reason),
                          .table_id = ReportText(report.table_id)};
  for (const FailingRecord& record : report.records) {
    if (bounded.records.size() == kMaxFailingRecords) break;
    bounded.records.push_back(record);
    bounded.records.back().topic = ReportText(record.topic);
  }
  if (report.backlog.has_value() && report.backlog->records > 0) {
    bounded.backlog = {report.backlog->records,
                       absl::FromUnixMillis(absl::ToUnixMillis(report.backlog->oldest))};
  }
  return bounded;
}

HealthReport WithoutDetails(HealthReport report) {
  report.error.clear();
  report.backlog.reset();
  for (FailingRecord& record : report.records) record.tries = 0;
  return report;
}

bool ClaimsRunner(RunnerState state) {
  return state == RunnerState::kRunning || state == RunnerState::kRetrying;
}

// Whether the note was written since the last open, failover or change of the leader.
bool IsOfThisEpoch(Engine* engine, const OffsetCommitValue& note) {
  const auto topic = engine->topics().Find(kConsumerOffsetsTopic);
  return topic.ok() && note.leader_epoch >= (*topic)->partition(0)->leader_epoch();
}

// Returns the note that replaces the stored one, or nullopt if that may stay.
std::optional<HealthNote> NextNote(Engine* engine, const HealthReport& report) {
  const int64_t now_ms = absl::ToUnixMillis(engine->clock()->Now());
  HealthNote next = {Bounded(report), now_ms};
  const auto value = engine->offsets()->Committed({report.name, std::string(kHealthNote), 0});
  if (!value.has_value()) return next;
  const absl::StatusOr<HealthNote> stored = DecodeHealthNote(value->metadata);
  if (!stored.ok()) return next;
  if (report.state == RunnerState::kClosed) {
    next.report = stored->report;
    next.report.state = RunnerState::kClosed;
  }
  if (stored->report.state != report.state) return next;
  next.since_ms = stored->since_ms;
  if (!IsOfThisEpoch(engine, *value)) return next;
  const bool is_recent = now_ms >= value->commit_ms && now_ms - value->commit_ms < kReportRewriteMs;
  const bool may_stay = next == *stored || (is_recent && WithoutDetails(next.report) ==
                                                             WithoutDetails(stored->report));
  return may_stay ? std::nullopt : std::optional(next);
}

absl::Status WriteHealthNote(Engine* engine, const std::string& name, const HealthNote& note) {
  const TopicPartitionOffset change = {.topic = std::string(kHealthNote),
                                       .metadata = EncodeHealthNote(note)};
  return engine->Mutate([&](auto& mutations) { return mutations.ChangeNotes(name, {&change, 1}); });
}

void ScheduleSilenceCheck(Engine* engine) {
  engine->heartbeats()->ScheduleCheck(engine->scheduler(), kMaxSilence, [engine] {
    MarkSilentRelays(engine, engine->clock()->Monotonic());
  });
}

// Only the process that writes the log knows the members of a group. The other roles rely on its
// MarkLostRunners, and detect that it has been replaced or has exited.
bool HasRunner(Engine* engine, const CommittedOffset& note, RunnerState state) {
  const Role role = engine->role().get();
  if (role == Role::kWriter) return engine->offsets()->IsActive(note.key.group);
  if (!ClaimsRunner(state) || !IsOfThisEpoch(engine, note.value)) return false;
  if (role != Role::kReader) return true;
  const auto holder = FindPosixLockHolder(engine->options().directory);
  return !holder.ok() || holder->has_value();
}

// Returns the topics that each group reads even if it has committed nothing: those that it holds,
// and the store of a view.
std::map<std::string, std::set<std::string>> InputsByGroup(Engine* engine) {
  std::map<std::string, std::set<std::string>> inputs;
  for (const CommittedOffset& note : engine->offsets()->Notes()) {
    if (!note.key.topic.starts_with(kViewNote)) continue;
    const std::string rest = note.key.topic.substr(kViewNote.size());
    inputs[note.key.group].insert(rest.substr(0, rest.find(':')));
  }
  const Holds holds(engine->offsets(), engine->shares());
  const TopicConfig without_named_groups;
  for (const std::string& topic : engine->topics().Names()) {
    for (const Holder& holder : holds.Of({topic, 0, &without_named_groups})) {
      inputs[holder.group].insert(topic);
    }
  }
  return inputs;
}

// Counts the partitions in which the group has an offset, and all those of the topics in `inputs`.
int64_t LagOfRunner(Engine* engine, const std::string& group, const std::set<std::string>& inputs) {
  std::map<TopicPartition, int64_t> next;
  for (const std::string& name : inputs) {
    const auto topic = engine->topics().Find(name);
    const auto partitions = topic.ok() ? static_cast<int32_t>((*topic)->partitions().size()) : 0;
    for (int32_t number = 0; number < partitions; ++number) next[{name, number}] = 0;
  }
  for (const TopicPartitionOffset& committed : engine->offsets()->Committed(group)) {
    next[{committed.topic, committed.partition}] = committed.offset;
  }
  int64_t lag = 0;
  for (const auto& [name, offset] : next) {
    const auto topic = engine->topics().Find(name.topic);
    if (!topic.ok() || !(*topic)->FindPartition(name.partition).ok()) continue;
    Partition* const partition = (*topic)->partition(name.partition).get();
    lag += LagInPartition(partition, offset, partition->high_watermark());
  }
  return lag;
}

// Corrects the stored report by whether a process runs the runner now, and can store reports.
void Judge(bool has_runner, const absl::Status& writable, RunnerHealth* health) {
  HealthReport& report = health->report;
  if (has_runner && (report.state == RunnerState::kClosed || report.state == RunnerState::kLost)) {
    report = {report.name, report.kind};  // it has started, and has not reported yet
  }
  if (!has_runner && ClaimsRunner(report.state)) report.state = RunnerState::kLost;
  if (!has_runner) report.backlog.reset();
  if (report.state == RunnerState::kRunning && ReasonOf(writable) == ErrorReason::kPoisoned) {
    report.state = RunnerState::kRetrying;
    report.error = ReportText(ToStd(writable.message()));
    report.reason = ErrorReasonName(ErrorReason::kPoisoned);
  }
  const bool is_source = report.kind == "outbox" || report.kind == "source";
  if (is_source) health->lag.reset();
  if (report.state == RunnerState::kRunning) return;
  health->is_stuck =
      has_runner || report.state == RunnerState::kStopped || is_source || health->lag > 0;
}

}  // namespace

absl::Status StoreHealth(Engine* engine, const HealthReport& report) {
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(report.name));
  if (engine->role().get() == Role::kReader) return absl::OkStatus();
  const bool is_heartbeat = report.kind == "outbox" && NoteHeartbeat(engine, report.name);
  if (!is_heartbeat && !NextNote(engine, report).has_value()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(engine->Refresh());  // a guest may not have read its last report yet
  const std::optional<HealthNote> note = NextNote(engine, report);
  if (!note.has_value()) {
    if (!is_heartbeat) return absl::OkStatus();
    return engine->Mutate([&](auto& mutations) { return mutations.ChangeNotes(report.name, {}); });
  }
  EVENTLOG_RETURN_IF_ERROR(WriteHealthNote(engine, report.name, *note));
  return engine->Refresh();
}

void MarkLostRunners(Engine* engine) {
  for (const CommittedOffset& note : engine->offsets()->Notes()) {
    // After a failover, the guests may still rejoin. Their old reports count as lost anyway.
    if (note.key.topic != kHealthNote || !IsOfThisEpoch(engine, note.value)) continue;
    absl::StatusOr<HealthNote> stored = DecodeHealthNote(note.value.metadata);
    if (!stored.ok() || !ClaimsRunner(stored->report.state)) continue;
    const ShortMembership no_runner(engine->offsets(), note.key.group);
    if (!no_runner.status().ok() || engine->offsets()->Committed(note.key) != note.value) continue;
    stored->report.state = RunnerState::kLost;
    WriteHealthNote(engine, note.key.group, *stored).IgnoreError();  // the log is poisoned
  }
}

bool NoteHeartbeat(Engine* engine, const std::string& name) {
  // A manual clock jumps, whereas a relay works in real time or only during CatchUp.
  if (engine->clock()->IsManual() ||
      !engine->heartbeats()->Note(name, engine->clock()->Monotonic(), kHeartbeatInterval)) {
    return false;
  }
  ScheduleSilenceCheck(engine);
  return true;
}

void MarkSilentRelays(Engine* engine, absl::Duration now) {
  for (const std::string& name : engine->heartbeats()->TakeOlderThan(now - kMaxSilence)) {
    const auto value = engine->offsets()->Committed({name, std::string(kHealthNote), 0});
    if (!value.has_value() || !engine->offsets()->IsActive(name)) continue;
    const absl::StatusOr<HealthNote> stored = DecodeHealthNote(value->metadata);
    if (!stored.ok() || stored->report.kind != "outbox") continue;
    if (stored->report.state != RunnerState::kRunning) continue;
    const HealthReport silent = {
        .kind = stored->report.kind,
        .state = RunnerState::kRetrying,
        .error =
            "the relay has been unresponsive for a minute: its process is suspended, or a call "
            "hangs. Resume or kill that process, because no standby can take over",
        .reason = std::string(ErrorReasonName(ErrorReason::kTimedOut)),
        .table_id = stored->report.table_id};
    WriteHealthNote(engine, name, {silent, absl::ToUnixMillis(engine->clock()->Now())})
        .IgnoreError();  // the log is poisoned
  }
  ScheduleSilenceCheck(engine);
}

absl::StatusOr<std::vector<RunnerHealth>> LoadHealth(Engine* engine) {
  std::vector<RunnerHealth> all;
  std::map<std::string, std::set<std::string>> inputs;
  const absl::Status writable =
      engine->Mutate([](auto& mutations) { return mutations.CheckWritable(); });
  for (const CommittedOffset& note : engine->offsets()->Notes()) {
    if (note.key.topic != kHealthNote) continue;
    EVENTLOG_ASSIGN_OR_RETURN(HealthNote stored, DecodeHealthNote(note.value.metadata));
    const bool has_runner = HasRunner(engine, note, stored.report.state);
    if (all.empty()) inputs = InputsByGroup(engine);
    stored.report.name = note.key.group;
    all.push_back({std::move(stored.report), absl::FromUnixMillis(stored.since_ms),
                   LagOfRunner(engine, note.key.group, inputs[note.key.group])});
    Judge(has_runner, writable, &all.back());
  }
  return all;
}

}  // namespace eventlog::inline v1::internal

namespace eventlog::inline v1 {

std::string_view HealthStateName(HealthReport::State state) {
  switch (state) {
    case HealthReport::State::kRunning:
      return "running";
    case HealthReport::State::kRetrying:
      return "retrying";
    case HealthReport::State::kStopped:
      return "stopped";
    case HealthReport::State::kClosed:
      return "closed";
    case HealthReport::State::kLost:
      break;
  }
  return "lost";
}

}  // namespace eventlog::inline v1
