#include "replication/status_writer.h"

#include <algorithm>

#include "format/file_names.h"
#include "format/replica_status.h"
#include "replication/set_description.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr absl::Duration kReportAgain = absl::Minutes(1);

void AddMembers(const ReplicaSetDescription& set, ReplicaStatus* status) {
  status->min_in_sync = set.min_in_sync;
  status->degraded = set.problem;
  for (const ReplicaDescription& replica : set.replicas) {
    status->in_sync += replica.is_in_sync ? 1 : 0;
    // A follower's own figure includes the time for which an idle leader holds its fetch.
    if (replica.id == set.self && set.is_ready && set.problem.empty()) {
      status->lag_ms = absl::ToInt64Milliseconds(replica.lag);
    }
    status->members.push_back({replica.is_leader, replica.is_in_sync,
                               absl::ToInt64Milliseconds(replica.lag), replica.name});
  }
}

}  // namespace

void StatusWriter::Begin() {
  next_report_ = state_.clock->Monotonic() + state_.options.replica_lag_time_max;
  state_.status_task.RunNow();
}

// Writes the status file. Errors are ignored, because the file is only informational.
void StatusWriter::WriteStatus() {
  const absl::Duration interval = state_.options.replica_lag_time_max / 5;
  state_.status_task.Schedule(interval);
  ReplicaStatus status = {.interval_ms = absl::ToInt64Milliseconds(interval)};
  {
    MutexLock lock(&state_.mutex);
    const absl::Duration lag = state_.clock->Monotonic() - state_.fresh;
    status.leads = state_.protocol->is_leader();
    status.leader = state_.leader;
    status.epoch = state_.protocol->chain().last().epoch;
    status.lag_ms = lag == absl::InfiniteDuration() ? -1 : absl::ToInt64Milliseconds(lag);
    AddMembers(DescribeSet(state_), &status);
    if (status.leads) status.lag_ms = 0;
    status.written_ms = absl::ToUnixMillis(state_.clock->Now());
    const absl::Status problem =
        state_.failure.ok() ? state_.engine->health().Check() : state_.failure;
    status.problem = std::string(problem.message());
    status.last_error = std::string(state_.LastError().message());
  }
  std::string text = ToText(status);
  FileSystem* const files = state_.log_options.file_system;
  const std::string path = ReplicaStatusPath(state_.log_options.directory);
  auto file = files->OpenFile(path, FileSystem::Open::kExisting);
  if (!file.ok()) file = files->OpenFile(path, FileSystem::Open::kCreateNew);
  if (file.ok()) {
    // Pad with newlines, so that the write overwrites all of the previous status.
    text.resize(std::max(text.size(), static_cast<std::size_t>((*file)->Size().value_or(0))), '\n');
    (*file)->WriteAt(0, {text}).IgnoreError();
  }
  ReportError(status.problem.empty() ? status.last_error : status.problem);
}

// Reports `error` to the log's observer once errors have persisted for replica_lag_time_max, which
// is longer than a normal failover. Repeats the report every minute while they persist.
void StatusWriter::ReportError(const std::string& error) {
  const absl::Duration now = state_.clock->Monotonic();
  if (error.empty()) next_report_ = now + state_.options.replica_lag_time_max;
  if (now < next_report_) return;
  next_report_ = now + kReportAgain;
  state_.Report(LogEvent::Kind::kReplicaError, error);
}

}  // namespace eventlog::inline v1::internal
