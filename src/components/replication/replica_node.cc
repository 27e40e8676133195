#include "replication/replica_node.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <utility>

#include "backup/replica_state.h"
#include "base/error.h"
#include "engine/offsets/log_lineage.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {
namespace {

LogOptions StoreOptions(LogOptions options) {
  options.directory = ReplicaDirectory(options.directory);
  options.open_mode = OpenMode::kCreateIfMissing;
  options.observer = {};
  return options;
}

LogOptions OnDisk(LogOptions options, std::unique_ptr<FileSystem>* memory) {
  if (!options.memory) return options;
  *memory = std::make_unique<MemoryFileSystem>();
  options.memory = false;
  options.file_system = memory->get();
  options.directory = kMemoryReplicaDirectory;
  return options;
}

ReplicaOptions WithAdvertisedAddress(ReplicaOptions options) {
  if (options.advertised_address.empty()) options.advertised_address = options.address;
  return options;
}

// If a log already has data when it is first opened as a replica, this entry ID represents that
// data.
constexpr EntryId kBeforeReplicas = {0, 1};

absl::Status IncompleteCopy() {
  return MakeError(
      absl::StatusCode::kFailedPrecondition,
      "this replica has an incomplete copy of the log, so it cannot become the leader: let it "
      "follow a replica that has the whole log, or remove its directory");
}

}  // namespace

ReplicaNode::ReplicaNode(LogOptions log, ReplicaOptions options)
    : log_options_(OnDisk(std::move(log), &memory_)),
      options_(WithAdvertisedAddress(std::move(options))),
      clock_(log_options_.clock) {
  if (clock_->IsManual()) {
    turns_ = options_.transport->turns();
    if (turns_ == nullptr) turns_ = std::make_shared<Turns>(clock_);
  }
  const auto make = [this] {
    return turns_ != nullptr ? turns_->NewScheduler()
                             : std::make_shared<Scheduler>(clock_, /*background=*/true);
  };
  pulls_ = make();
  slow_ = make();
  follow_task_ = pulls_->Add([this] { Follow(); });
  coordinate_task_ = slow_->Add([this] { Coordinate(); });
  status_task_ = slow_->Add([this] { WriteStatus(); });
  copies_ = make();
  copy_task_ = copies_->Add([this] { ServeCopies(); });
  forget_task_ = copies_->Add([this] { DiscardEntries(); });
}

absl::Status ReplicaNode::Start(Engine* engine) {
  engine_ = engine;
  for (const auto& scheduler : {pulls_, slow_, copies_}) {
    EVENTLOG_RETURN_IF_ERROR(scheduler->Start());
  }
  EntryStore::Contents found;
  EVENTLOG_ASSIGN_OR_RETURN(store_, EntryStore::Open(StoreOptions(log_options_), &found));
  // The file's existence tells a backup that this replica maintains it. Settle retries.
  MarkUnsettled(log_options_.file_system, log_options_.directory).IgnoreError();
  const bool has_to_lead = options_.leader.empty() && options_.coordinator == nullptr;
  if (found.notes.IsIncomplete(found.chain.last()) && has_to_lead) return IncompleteCopy();
  // The log has never been replicated if it has neither entries nor a lineage. With a lineage but
  // no entries, its data comes from an unfinished full copy of the leader's log.
  const bool was_alone = found.chain.last() == EntryId() && found.notes.lineage == Lineage();
  if (was_alone && !engine->applier().IsEmpty()) {
    found.notes.base = kBeforeReplicas;
    EVENTLOG_RETURN_IF_ERROR(store_->WriteNotes(found.notes));
    found.chain = EntryChain(kBeforeReplicas);
    found.committed = kBeforeReplicas;
  }
  {
    MutexLock lock(&mutex_);
    notes_ = found.notes;
    // Resume after the last entry known to be applied. The log may already contain later entries,
    // but applying them again has no effect.
    applied_ = std::max(found.chain.base(), notes_.applied);
    leader_ = options_.leader;
    // Treat a former follower that is opened as the leader as a manual promotion, because the old
    // leader may still be running.
    is_promoted_ = has_to_lead && notes_.follows;
    seen_ = clock_->Monotonic();
    next_report_ = seen_ + options_.replica_lag_time_max;
    protocol_.emplace(store_->replica_id(), std::move(found.chain), found.committed);
  }
  if (!options_.address.empty()) {
    EVENTLOG_RETURN_IF_ERROR(options_.transport->Serve(
        options_.address,
        [weak = weak_from_this()](const std::string& request, const Transport::Answer& response) {
          if (const auto node = weak.lock(); node != nullptr) node->OnRequest(request, response);
        }));
  }
  StoreLineageSoon(engine);
  slow_->RunNow(coordinate_task_);
  pulls_->RunNow(follow_task_);
  slow_->RunNow(status_task_);
  return absl::OkStatus();
}

void ReplicaNode::Stop() {
  // Destroy the response callbacks of pending requests now. They belong to the transport, which may
  // be destroyed before this object.
  std::vector<ParkedPull> parked;
  std::deque<std::pair<CopyRequest, Transport::Answer>> copy_requests;
  {
    MutexLock lock(&mutex_);
    if (std::exchange(stopped_, true)) return;
    parked.swap(parked_);
    copy_requests.swap(copy_requests_);
    changed_.NotifyAll();
  }
  for (const auto& scheduler : {pulls_, slow_, copies_}) scheduler->Stop();
  LeaveLead();
  LeaveLeader();
  store_.reset();
}

// Notifies the leader that this follower is closing. Otherwise the leader's commits would stall
// until this follower times out.
void ReplicaNode::LeaveLeader() {
  Pull last;
  std::string leader;
  {
    MutexLock lock(&mutex_);
    if (!protocol_.has_value() || protocol_->is_leader() || leader_.empty()) return;
    last = protocol_->MakePull();
    last.log = notes_.lineage.log;
    last.leaves = true;
    leader = leader_;
  }
  auto delivered = std::make_shared<std::promise<void>>();
  const std::future<void> is_delivered = delivered->get_future();
  // The future becomes ready when the callback is destroyed, whether or not it was called.
  options_.transport->Call(
      leader, Encode(last),
      [delivered = std::move(delivered)](const absl::StatusOr<std::string>&) {});
  // Wait for delivery: the process may exit next, which would drop the message.
  if (turns_ == nullptr) is_delivered.wait_for(std::chrono::seconds(1));
}

// Releases the leadership in the coordinator, so that followers need not wait for the lease to end.
void ReplicaNode::LeaveLead() {
  Leadership record;
  {
    MutexLock lock(&mutex_);
    if (!protocol_.has_value() || !protocol_->leads() || options_.coordinator == nullptr) return;
    record = protocol_->leadership();
    Resign();
  }
  record.leader = 0;
  record.address.clear();
  static_cast<void>(options_.coordinator->CompareAndSet(record.version, Encode(record)));
}

void ReplicaNode::Resign() {
  // Forget this replica's own address as the leader's. The next leadership record sets leader_
  // again.
  if (protocol_->is_leader()) leader_.clear();
  protocol_->Resign();
  takes_changes_ = false;
}

void ReplicaNode::OnReopen() {
  MutexLock lock(&mutex_);
  Resign();
  // Reopening the log may have lost changes that were applied but not yet durable, on a follower as
  // well as on a leader. Rewind applied_, so that those entries are applied again.
  applied_ = std::max(protocol_->chain().base(), notes_.applied);
  is_settled_ = false;
  settles_at_.reset();
  changed_.NotifyAll();
}

void ReplicaNode::FailStore(const absl::Status& why) {
  Fail(MakeError(ErrorReason::kPoisoned,
                 "the journal of this replica has failed: close the replica and reopen it: " +
                     std::string(why.message())));
}

void ReplicaNode::Fail(const absl::Status& why) {
  failure_.Update(OwnCopy(why));
  Resign();
  changed_.NotifyAll();
}

void ReplicaNode::Wait(absl::Duration deadline, const std::function<bool()>& done) {
  if (turns_ != nullptr) {
    return turns_->RunUntil(deadline, [&] {
      MutexLock lock(&mutex_);
      return done();
    });
  }
  MutexLock lock(&mutex_);
  while (!done()) {
    const absl::Duration left = deadline - clock_->Monotonic();
    if (left <= absl::ZeroDuration()) return;
    changed_.WaitFor(&mutex_, left);
  }
}

// Runs `use` as a call in progress on the log (see Gate). Close and Reopen wait for it to finish.
// If one of them is already running, returns an error without calling `use`.
absl::Status ReplicaNode::UseLog(absl::FunctionRef<absl::Status()> use) {
  EVENTLOG_RETURN_IF_ERROR(engine_->gate()->Enter());
  const absl::Status used = use();
  engine_->gate()->Leave();
  return used;
}

const absl::Status& ReplicaNode::LastError() const {
  if (!apply_error_.ok()) return apply_error_;
  return coordinator_error_.ok() && !takes_changes_ ? leader_error_ : coordinator_error_;
}

// Durably stores the lineage, which identifies the replicated log. Call it before writing any
// entries, so that the log that they belong to is known after a crash.
void ReplicaNode::SetLineage(const Lineage& lineage, bool follows) {
  if (notes_.lineage == lineage && notes_.follows == follows) return;
  notes_.lineage = lineage;
  notes_.follows = follows;
  if (const absl::Status written = store_->WriteNotes(notes_); !written.ok()) FailStore(written);
}

void ReplicaNode::NoteApplied(const EntryId& name, Repetition repetition) {
  if (repetition == Repetition::kHarmless) return;
  (repetition == Repetition::kOldQueues ? notes_.applied : notes_.topics) = name;
  if (const absl::Status written = store_->WriteNotes(notes_); !written.ok()) FailStore(written);
}

void ReplicaNode::WriteEntries() {
  for (const JournalWrite& write : protocol_->TakeWrites()) {
    const absl::Status written = store_->Write(write, protocol_->committed());
    if (!written.ok()) return FailStore(written);
  }
  if (static_cast<int64_t>(protocol_->chain().bytes()) > log_options_.tuning.journal_bytes) {
    copies_->Schedule(forget_task_, absl::ZeroDuration());
  }
}

void ReplicaNode::SyncEntries() {
  const absl::Status synced = store_->Sync();
  MutexLock lock(&mutex_);
  if (!synced.ok()) return FailStore(synced);
  protocol_->OnSynced(store_->synced());
  changed_.NotifyAll();
}

// --- public API

absl::Status ReplicaNode::AwaitLeadership(absl::Duration timeout) {
  absl::Status status;
  bool leads = false;
  Wait(clock_->Monotonic() + timeout, [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    leads = takes_changes_;
    status = stopped_ ? MakeError(ErrorReason::kClosed, "the replica is closed") : failure_;
    if (status.ok()) status = engine_->health().Check();
    if (status.ok() && !leads) status = refusal_;
    status = OwnCopy(status);
    return leads || !status.ok();
  });
  if (!status.ok() || leads) return status;
  std::string message = "this replica is not the leader yet";
  MutexLock lock(&mutex_);
  if (!LastError().ok()) message += ": " + std::string(LastError().message());
  return MakeError(ErrorReason::kTimedOut, message);
}

absl::Status ReplicaNode::Promote() {
  if (options_.coordinator != nullptr) {
    return MakeError(
        absl::StatusCode::kFailedPrecondition,
        "cannot promote a replica that has a coordinator: the coordinator chooses the leader");
  }
  {
    MutexLock lock(&mutex_);
    if (notes_.IsIncomplete(protocol_->chain().last())) return IncompleteCopy();
    if (ReasonOf(failure_) == ErrorReason::kWrongLog) failure_ = absl::OkStatus();
    is_promoted_ = true;
  }
  slow_->RunNow(coordinate_task_);
  return AwaitLeadership(absl::InfiniteDuration());
}

std::string ReplicaNode::leader() const {
  MutexLock lock(&mutex_);
  return leader_;
}

std::string ReplicaNode::OtherLeader() const {
  std::string address = leader();
  return address == options_.address || address == options_.advertised_address ? "" : address;
}

absl::Duration ReplicaNode::lag() const {
  MutexLock lock(&mutex_);
  return takes_changes_ ? absl::ZeroDuration() : clock_->Monotonic() - fresh_;
}

absl::Duration ReplicaNode::RunDue() {
  if (turns_ == nullptr) return absl::InfiniteDuration();
  turns_->RunDue();
  return turns_->UntilDue();
}

}  // namespace eventlog::inline v1::internal
