#include "connect/runner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "base/text.h"
#include "connect/sink_position.h"
#include "connect/source_transfer.h"
#include "eventlog/lineage.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// Minimum interval between polls of an idle source.
constexpr absl::Duration kPollInterval = absl::Milliseconds(100);
constexpr absl::Duration kAdoptionCheckInterval = absl::Seconds(1);

// A sink may commit the log start offset without having stored a record.
bool IsPastLogStart(const Log& log, const TopicPartitionOffset& offset) {
  const absl::StatusOr<TopicDescription> topic = log.DescribeTopic(offset.topic);
  const auto number = static_cast<std::size_t>(offset.partition);
  return topic.ok() && number < topic->partitions.size() &&
         offset.offset > topic->partitions[number].watermarks.log_start_offset;
}

// Tasks do not know the log's directory, so the commands in their errors contain a placeholder.
absl::Status WithDirectory(const absl::Status& error, std::string directory) {
  constexpr std::string_view kCommand = "`eventlog connector adopt ";
  std::string message(error.message());
  const std::size_t at = message.find(std::string(kCommand) + "LOG ");
  if (at == std::string::npos || directory.empty()) return error;
  if (directory.find_first_of(" \t\n!\"#$&'()*;<>?[\\]`{|}~") != std::string::npos) {
    directory = "'" + absl::StrReplaceAll(directory, {{"'", "'\\''"}}) + "'";
  }
  absl::Status status(error.code(), message.replace(at + kCommand.size(), 3, directory));
  error.ForEachPayload([&status](absl::string_view type, const absl::Cord& payload) {
    status.SetPayload(type, payload);
  });
  return status;
}

SupervisorOptions SupervisionOf(const ConnectorTask& task, const ConnectorOptions& options,
                                Clock* clock) {
  using Driver = SupervisorOptions::Driver;
  const std::string_view direction = options.topics.empty() ? "source" : "sink";
  return {.name = options.name,
          .kind = std::string(task.Kind().empty() ? direction : task.Kind()),
          .noun = "connector",
          .thread_name = "eventlog-conn",
          .clock = clock,
          .driver = clock->IsManual() ? Driver::kRetryingCatchUp : Driver::kThread,
          .first_backoff = options.retry_backoff,
          .may_stand_by = options.standby};
}

}  // namespace

ConnectorRunner::ConnectorRunner(Log& log, ConnectorTask* task, std::unique_ptr<Transfer> transfer,
                                 const ConnectorOptions& options)
    : log_(log),
      clock_(log.options().clock),
      name_(options.name),
      task_(task),
      transfer_(std::move(transfer)),
      retry_backoff_(options.retry_backoff),
      supervisor_(log, this, SupervisionOf(*task, options, clock_)) {}

ConnectorRunner::~ConnectorRunner() { log_.connectors()->Remove(this); }

absl::Status ConnectorRunner::Start() {
  EVENTLOG_RETURN_IF_ERROR(supervisor_.Start(HoldName()));
  log_.connectors()->Add(this);
  return absl::OkStatus();
}

absl::Status ConnectorRunner::Join(StepResult* /*result*/) {
  absl::Status joined = log_.CheckUsable();
  if (joined.ok()) joined = HoldName();
  if (joined.ok()) return joined;
  Disconnect();
  backlog_.reset();
  return joined;
}

absl::Status ConnectorRunner::HoldName() {
  if (!has_joined_) {
    EVENTLOG_ASSIGN_OR_RETURN(member_, log_->NewConsumer({.group = name_}));
    has_joined_ = true;
  }
  if (!HasLostName()) return absl::OkStatus();
  Disconnect();
  return member_.Rejoin();
}

absl::Status ConnectorRunner::Step(const StepRequest& request, StepResult* result) {
  if (request.begins_catch_up) transfer_->BeginCatchUp();
  const absl::Duration begin = clock_->Monotonic();
  // A request to adopt must not stay pending, or it could take the table back much later.
  if (is_open_ && (request.begins_catch_up || begin >= next_adoption_check_)) {
    next_adoption_check_ = begin + kAdoptionCheckInterval;
    if (IsAdopting(*log_, name_).value_or(false)) Disconnect();
  }
  MoveResult moved;
  absl::Status status = OpenAndMove(request.wait, &moved);
  if (!status.ok()) {
    status = WithDirectory(status, log_->options().directory);
    Disconnect();
  }
  RecordProgress(moved);
  *result = {.has_progressed = moved.records + moved.dead_letters > 0,
             .has_caught_up = moved.caught_up,
             .pause = moved.retry_after,
             .failing = std::move(moved.failing),
             .trouble = status.ok() ? transfer_->Trouble() : absl::OkStatus(),
             .max_backoff = MaxBackoffAfter(status)};
  if (status.ok() && moved.may_pause) {
    result->pause = std::max(begin + kPollInterval - clock_->Monotonic(), absl::ZeroDuration());
  }
  return status;
}

absl::Status ConnectorRunner::OpenAndMove(absl::Duration wait, MoveResult* moved) {
  if (!std::exchange(is_open_, true)) EVENTLOG_RETURN_IF_ERROR(Open());
  return transfer_->Move(wait, moved);
}

absl::Status ConnectorRunner::Open() {
  TaskContext context = {.name = name_};
  const absl::StatusOr<std::string> lineage = LineageOf(*log_);
  // A read-only replica may never receive it, which must not stop a sink such as a mirror.
  const bool needs_lineage = !task_->Kind().empty() || !log_.is_read_only();
  if (needs_lineage) EVENTLOG_RETURN_IF_ERROR(lineage);
  context.lineage = lineage.value_or("");
  EVENTLOG_ASSIGN_OR_RETURN(context.is_adopting, IsAdopting(*log_, name_));
  // In a read-only log, the group belongs to a connector of the writer, with another target.
  if (!log_.is_read_only()) EVENTLOG_RETURN_IF_ERROR(LoadPosition(&context));
  context.topic_id = [this](const std::string& topic) {
    return log_->DescribeTopic(topic).value_or(TopicDescription()).topic_id;
  };
  context.leader_epoch = log_.LeaderEpoch();
  transfer_->CompleteContext(&context);
  task_->Initialize(context);
  EVENTLOG_RETURN_IF_ERROR(transfer_->Open(&member_));
  return context.is_adopting ? EndAdoption(*log_, name_) : absl::OkStatus();
}

absl::Status ConnectorRunner::LoadPosition(TaskContext* context) {
  EVENTLOG_ASSIGN_OR_RETURN(context->offsets, log_->CommittedOffsets(name_));
  std::erase_if(context->offsets,
                [](const auto& offset) { return offset.topic == kSinkStateTopic; });
  EVENTLOG_ASSIGN_OR_RETURN(const std::string position, StoredPosition(&log_, name_));
  context->has_position =
      !position.empty() ||
      std::any_of(context->offsets.begin(), context->offsets.end(),
                  [this](const auto& offset) { return IsPastLogStart(*log_, offset); });
  return absl::OkStatus();
}

void ConnectorRunner::Disconnect() {
  if (std::exchange(is_open_, false)) transfer_->Stop();
}

absl::Status ConnectorRunner::Leave() {
  Disconnect();
  has_joined_ = false;
  return member_.Close();
}

absl::Duration ConnectorRunner::MaxBackoffAfter(const absl::Status& error) const {
  // The connector must start soon after a missing topic is created.
  if (ReasonOf(error) == ErrorReason::kUnknownTopic) return retry_backoff_;
  // OutOfRange without a reason means that the sink's target is reachable, but temporarily full.
  constexpr int kFullTargetBackoffFactor = 8;
  const bool is_target_full = absl::IsOutOfRange(error) && ReasonOf(error) == ErrorReason::kNone;
  return is_target_full ? kFullTargetBackoffFactor * retry_backoff_ : absl::InfiniteDuration();
}

void ConnectorRunner::Observe(const RunStatus& status) {
  using State = RunStatus::State;
  const ErrorReason reason = ReasonOf(status.error);
  if (status.state == State::kRunning) has_reported_ = false;
  const bool is_fault = status.state == State::kRetrying && reason != ErrorReason::kUnknownTopic;
  const bool is_replaced = status.state == State::kStopped && reason == ErrorReason::kGroupActive;
  if (is_replaced || (is_fault && !std::exchange(has_reported_, true))) {
    Report(ToStd(status.error.message()));
  }
  MutexLock lock(&mutex_);
  if (status.state == State::kStandby) progress_.lag = 0;
}

void ConnectorRunner::Report(std::string_view what) {
  log_.Report(LogEvent::Kind::kConnectorError, fmt::format("connector {}: {}", name_, what));
}

void ConnectorRunner::RecordProgress(const MoveResult& moved) {
  if (!moved.warning.empty()) Report(moved.warning);
  backlog_ = moved.backlog;
  MutexLock lock(&mutex_);
  if (!moved.warning.empty()) progress_.warning = moved.warning;
  if (moved.backlog.has_value()) progress_.lag = moved.backlog->records;
  progress_.records += moved.records;
  progress_.dead_letters += moved.dead_letters;
  if (moved.records > 0) progress_.last_record = clock_->Now();
}

ConnectorDescription ConnectorRunner::Describe() {
  RunStatus status = supervisor_.Describe();
  if (supervisor_.Forked()) return {.error = status.error};
  const int64_t lag = transfer_->Lag();
  MutexLock lock(&mutex_);
  ConnectorDescription now = progress_;
  now.state = static_cast<ConnectorDescription::State>(status.state);
  now.error = std::move(status.error);
  now.since = status.since;
  now.lag += lag;
  return now;
}

ConnectorCounts ConnectorRunner::Count() {
  const RunStatus status = supervisor_.Current();
  const bool is_standby = status.state == RunStatus::State::kStandby &&
                          ReasonOf(status.error) == ErrorReason::kGroupActive;
  MutexLock lock(&mutex_);
  return {name_, status.state == RunStatus::State::kRunning || is_standby, progress_.records,
          progress_.dead_letters};
}

}  // namespace eventlog::inline v1::internal
