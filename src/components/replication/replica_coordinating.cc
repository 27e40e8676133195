// The coordinator thread, which runs slow operations. It reads and updates the leadership record
// (leader and ISR) in the coordinator, and writes the status file for `eventlog replica status`.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "format/file_names.h"
#include "format/replica_status.h"
#include "replication/replica_node.h"

namespace eventlog::inline v1::internal {
namespace {

// Number of epochs that a new leader skips if there may have been other leaders that it does not
// know of. The gap prevents it from reusing their epochs, which would duplicate entry IDs.
constexpr int64_t kUnknownEpochs = 1'000'000;
constexpr absl::Duration kReportAgain = absl::Minutes(1);

// Returns `error` if it needs an operator's intervention, or OK if it may be transient.
absl::Status RefusalOf(const absl::Status& error) {
  const bool is_refusal = absl::IsUnauthenticated(error) || absl::IsPermissionDenied(error) ||
                          absl::IsUnimplemented(error);
  return is_refusal ? OwnCopy(error) : absl::OkStatus();
}

}  // namespace

void ReplicaNode::Coordinate() {
  Coordinator* const coordinator = CurrentCoordinator();
  if (coordinator == nullptr) return;
  slow_->Schedule(coordinate_task_, options_.replica_lag_time_max / 5);
  const absl::StatusOr<Coordinator::Entry> entry = coordinator->Read();
  std::optional<Leadership> next;
  {
    MutexLock lock(&mutex_);
    if (stopped_ || !failure_.ok()) return;
    if (engine_->health().poisoned() || !apply_error_.ok()) Resign();
    const absl::StatusOr<Leadership> stored = entry.ok() ? ToLeadership(*entry) : entry.status();
    coordinator_error_ = OwnCopy(stored.status());
    refusal_ = RefusalOf(entry.status());
    if (stored.ok()) {
      TakeRecord(*stored);
      if (failure_.ok()) next = NextRecord(*stored);
    } else if (clock_->Monotonic() - seen_ > options_.replica_lag_time_max) {
      Resign();  // another replica may have become the leader
    }
    WriteEntries();
  }
  if (next.has_value()) {
    const absl::StatusOr<int64_t> version =
        coordinator->CompareAndSet(next->version, Encode(*next));
    MutexLock lock(&mutex_);
    if (version.ok()) {
      next->version = *version;
      TakeRecord(*next);
      WriteEntries();
    } else {
      if (!absl::IsAborted(version.status())) coordinator_error_ = OwnCopy(version.status());
      refusal_ = RefusalOf(version.status());
      // The write to the coordinator failed, so a leader can neither renew its lease nor remove an
      // unresponsive replica from the ISR. It steps down once the lease has expired.
      const bool is_late = clock_->Monotonic() - seen_ > options_.replica_lag_time_max;
      if (protocol_->is_leader() && is_late) Resign();
    }
  }
  SyncEntries();
  pulls_->Schedule(follow_task_, absl::ZeroDuration());
}

Coordinator* ReplicaNode::CurrentCoordinator() {
  if (options_.coordinator != nullptr) return options_.coordinator;
  MutexLock lock(&mutex_);
  return options_.leader.empty() || is_promoted_ ? &own_coordinator_ : nullptr;
}

absl::StatusOr<Leadership> ReplicaNode::ToLeadership(const Coordinator::Entry& entry) {
  if (entry.version == 0) return Leadership();
  EVENTLOG_ASSIGN_OR_RETURN(Leadership stored, DecodeLeadership(entry.value));
  stored.version = entry.version;
  return stored;
}

void ReplicaNode::TakeRecord(const Leadership& stored) {
  if (stored.version < seen_version_) {  // the coordinator has lost the record
    was_disconnected_ = clock_->Monotonic() - seen_ > options_.replica_lag_time_max;
  }
  if (stored.version != seen_version_) {
    seen_version_ = stored.version;
    seen_ = clock_->Monotonic();
  }
  if (stored.version == 0) return;
  const bool is_empty = notes_.lineage.log == Uuid() && protocol_->chain().last() == EntryId();
  if (is_empty || stored.leader == protocol_->id()) {
    // With a coordinator, always mark this replica as a follower. Even if it is the leader now,
    // another replica may take over later without this one noticing.
    SetLineage(stored.lineage, options_.coordinator != nullptr || stored.leader != protocol_->id());
  }
  if (stored.lineage.log != notes_.lineage.log) {
    // If the coordinator's record is older than the one this replica knows, RestoredRecord will
    // overwrite it.
    if (stored.version < protocol_->leadership().version) return;
    return Fail(MakeError(
        ErrorReason::kWrongLog,
        log_options_.directory +
            ": the leadership record in the coordinator belongs to a different log. The replica "
            "that has the data must be opened first. If an empty replica was opened first, stop "
            "it, remove its directory and delete the coordinator's record"));
  }
  if (stored.leader == 0 && protocol_->leadership().leader != 0) {
    lost_leader_ = protocol_->leadership().leader;
  } else if (stored.leader != 0 && stored.leader != protocol_->id()) {
    lost_leader_ = 0;
  }
  const bool was_leader = protocol_->is_leader();
  protocol_->OnLeadership(stored);
  if (!protocol_->leads()) takes_changes_ = false;
  // Discard stale fetch times: followers do not fetch from a replica that is not the leader.
  if (!was_leader) last_fetch_.clear();
  if (!was_leader && protocol_->is_leader() && lost_leader_ != 0) {
    last_fetch_[std::exchange(lost_leader_, 0)] =
        -absl::InfiniteDuration();  // so that it is removed from the ISR
    slow_->Schedule(coordinate_task_, absl::ZeroDuration());
  }
  if (leader_ != stored.address) {  // new leader: stop waiting for the old one's response
    awaits_response_ = false;
    next_pull_ = absl::ZeroDuration();
  }
  leader_ = stored.address;
  changed_.NotifyAll();
}

// Returns the leadership record to store after the coordinator has lost it or was rolled back to an
// older version. Replicas that saw the lost record still know the ISR, and can restore it.
// Staggered timeouts make them try in this order: the current leader, the previous leader, any
// other ISR member, and last the replicas that were disconnected and so may have been removed from
// the ISR without knowing it.
std::optional<Leadership> ReplicaNode::RestoredRecord(int64_t version) const {
  const Leadership& last = protocol_->leadership();
  const bool leads = protocol_->is_leader();
  std::optional<Leadership> again = leads ? last : protocol_->Claim();
  const absl::Duration timeout = options_.replica_lag_time_max * (was_disconnected_ ? 2 : 1) /
                                 (last.leader == protocol_->id() ? 2 : 1);
  if (!again.has_value() || (!leads && clock_->Monotonic() - seen_ <= timeout)) {
    return std::nullopt;
  }
  again->version = version;
  again->epoch = last.epoch + (leads ? 1 : kUnknownEpochs);
  again->address = options_.advertised_address;
  return again;
}

// Returns the leadership record that this replica should try to store in the coordinator, if any.
std::optional<Leadership> ReplicaNode::NextRecord(const Leadership& stored) {
  const absl::Duration now = clock_->Monotonic();
  const ReplicaId id = protocol_->id();
  if (engine_->health().poisoned() || !apply_error_.ok()) return std::nullopt;
  if (notes_.IsIncomplete(protocol_->chain().last())) return std::nullopt;
  if (stored.version < protocol_->leadership().version) return RestoredRecord(stored.version);
  if (stored.version == 0) {
    const bool is_lost = options_.coordinator != nullptr && notes_.lineage.log != Uuid();
    // The coordinator has lost the leadership record. Before creating a new one, wait so that a
    // replica that remembers the old one can restore it; see RestoredRecord.
    if (is_lost && notes_.follows && now - seen_ <= 3 * options_.replica_lag_time_max) {
      return std::nullopt;
    }
    const int64_t epoch =
        std::max<int64_t>(protocol_->chain().last().epoch, engine_->applier().leader_epoch());
    Lineage lineage = notes_.lineage;
    if (is_promoted_) lineage = {Uuid(), lineage.log, protocol_->chain().last()};
    if (lineage.log == Uuid()) lineage.log = Uuid::Generate(log_options_.random);
    const int64_t step = is_promoted_ || is_lost ? kUnknownEpochs : 1;
    return Leadership{0, epoch + step, id, {id}, lineage, options_.advertised_address};
  }
  if (!protocol_->is_leader()) {
    const bool is_late = now - seen_ > options_.replica_lag_time_max;
    const bool is_vacant = stored.leader == 0 || stored.leader == id || is_late;
    std::optional<Leadership> claim = is_vacant ? protocol_->Claim() : std::nullopt;
    if (!claim.has_value()) return std::nullopt;
    if (is_late && stored.leader != id && stored.leader != 0) lost_leader_ = stored.leader;
    claim->address = options_.advertised_address;
    return claim;
  }
  if (protocol_->pending().has_value()) return protocol_->pending();
  for (const ReplicaId member : stored.members) {
    const absl::Duration last_fetch = last_fetch_.try_emplace(member, now).first->second;
    if (member == id || now - last_fetch <= options_.replica_lag_time_max) continue;
    if (auto change = protocol_->Remove(member); change.has_value()) return change;
  }
  for (const auto& [replica, last_fetch] : last_fetch_) {
    if (now - last_fetch > options_.replica_lag_time_max) {
      protocol_->GiveUpJoining(replica);
      continue;
    }
    if (auto change = protocol_->Add(replica); change.has_value()) return change;
    protocol_->AwaitJoining(replica);
  }
  return protocol_->leadership();  // rewriting the unchanged record renews the lease
}

// Writes the status file. Errors are ignored, because the file is only informational.
void ReplicaNode::WriteStatus() {
  const absl::Duration interval = options_.replica_lag_time_max / 5;
  slow_->Schedule(status_task_, interval);
  ReplicaStatus status = {.interval_ms = absl::ToInt64Milliseconds(interval)};
  {
    MutexLock lock(&mutex_);
    const absl::Duration lag = clock_->Monotonic() - fresh_;
    status.leads = takes_changes_;
    status.leader = leader_;
    status.epoch = protocol_->chain().last().epoch;
    status.in_sync = std::ssize(protocol_->leadership().members);
    status.lag_ms = lag == absl::InfiniteDuration() ? -1 : absl::ToInt64Milliseconds(lag);
    if (status.leads) status.lag_ms = 0;
    status.written_ms = absl::ToUnixMillis(clock_->Now());
    const absl::Status problem = failure_.ok() ? engine_->health().Check() : failure_;
    status.problem = std::string(problem.message());
    status.last_error = std::string(LastError().message());
  }
  std::string text = ToText(status);
  // Pad with newlines, so that the write overwrites all of the previous status.
  text.resize(std::max<std::size_t>(text.size(), 1024), '\n');
  FileSystem* const files = log_options_.file_system;
  const std::string path = ReplicaStatusPath(log_options_.directory);
  auto file = files->OpenFile(path, FileSystem::Open::kExisting);
  if (!file.ok()) file = files->OpenFile(path, FileSystem::Open::kCreateNew);
  if (file.ok()) (*file)->WriteAt(0, {text}).IgnoreError();
  ReportError(status.problem.empty() ? status.last_error : status.problem);
}

// Reports `error` to the log's observer once errors have persisted for replica_lag_time_max, which
// is longer than a normal failover. Repeats the report every minute while they persist.
void ReplicaNode::ReportError(const std::string& error) {
  const absl::Duration now = clock_->Monotonic();
  if (error.empty()) next_report_ = now + options_.replica_lag_time_max;
  if (now < next_report_) return;
  next_report_ = now + kReportAgain;
  engine_->notifier()->Report({.kind = LogEvent::Kind::kReplicaError, .message = error});
}

}  // namespace eventlog::inline v1::internal
