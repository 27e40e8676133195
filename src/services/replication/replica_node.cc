#include "replication/replica_node.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "backup/replica_state.h"
#include "base/error.h"
#include "engine/offsets/log_lineage.h"
#include "engine/replicas/replica_applier.h"
#include "engine/replicas/replica_erasures.h"
#include "eventlog/testing/memory_file_system.h"
#include "format/file_names.h"
#include "replication/set_description.h"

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
    : state_{.log_options = OnDisk(std::move(log), &memory_),
             .options = WithAdvertisedAddress(std::move(options))} {}

std::shared_ptr<Scheduler> ReplicaNode::NewThread() {
  if (!state_.clock->IsManual())
    return std::make_shared<Scheduler>(state_.clock, /*background=*/true);
  if (state_.turns == nullptr) state_.turns = state_.options.transport->turns();
  if (state_.turns == nullptr) state_.turns = std::make_shared<Turns>(state_.clock);
  return state_.turns->NewScheduler();
}

absl::Status ReplicaNode::Start(Engine* engine) {
  state_.engine = engine;
  follower_.SetSelf(std::shared_ptr<ReplicaFollower>(shared_from_this(), &follower_));
  greeter_.SetSelf(std::shared_ptr<Greeter>(shared_from_this(), &greeter_));
  for (const auto& scheduler : {pulls_, slow_, copies_, erasures_}) {
    EVENTLOG_RETURN_IF_ERROR(scheduler->Start());
  }
  EntryStore::Contents found;
  EVENTLOG_ASSIGN_OR_RETURN(state_.store,
                            EntryStore::Open(StoreOptions(state_.log_options), &found));
  // The file's existence tells a backup that this replica maintains it. Settle retries.
  MarkUnsettled(state_.log_options.file_system, state_.log_options.directory).IgnoreError();
  const bool has_to_lead = state_.options.leader.empty() && state_.options.coordinator == nullptr;
  if (found.notes.IsIncomplete(found.chain.last()) && has_to_lead) return IncompleteCopy();
  // The log has never been replicated if it has neither entries nor a lineage. With a lineage but
  // no entries, its data comes from an unfinished full copy of the leader's log.
  const bool was_alone = found.chain.last() == EntryId() && found.notes.lineage == Lineage();
  if (was_alone && !engine->applier().IsEmpty()) {
    EVENTLOG_RETURN_IF_ERROR(engine->erasures().DropRequests());
    found.notes.erased = engine->erasures().end();
    found.notes.base = kBeforeReplicas;
    EVENTLOG_RETURN_IF_ERROR(state_.store->WriteNotes(found.notes));
    found.chain = EntryChain(kBeforeReplicas);
    found.committed = kBeforeReplicas;
  }
  {
    MutexLock lock(&state_.mutex);
    state_.notes = found.notes;
    // Resume after the last entry known to be applied. The log may already contain later entries,
    // but applying them again has no effect.
    state_.applied = std::max(found.chain.base(), state_.notes.applied);
    state_.leader = state_.options.leader;
    // Treat a former follower that is opened as the leader as a manual promotion, because the old
    // leader may still be running.
    state_.is_promoted = has_to_lead && state_.notes.follows;
    state_.protocol.emplace(state_.store->replica_id(), std::move(found.chain), found.committed);
  }
  election_.Begin();
  if (!state_.options.address.empty()) {
    EVENTLOG_RETURN_IF_ERROR(state_.options.transport->Serve(
        state_.options.address,
        [weak = weak_from_this()](const std::string& request, const Transport::Answer& response) {
          const auto node = weak.lock();
          node != nullptr ? node->OnRequest(request, response) : response(NotLeaderError());
        }));
  }
  StoreLineageSoon(engine);
  state_.coordinate_task.RunNow();
  state_.follow_task.RunNow();
  status_.Begin();
  state_.greet_task.Schedule(absl::ZeroDuration());
  return absl::OkStatus();
}

void ReplicaNode::OnRequest(const std::string& request, const Transport::Answer& response) {
  absl::StatusOr<ReplicaRequest> decoded = DecodeRequest(request);
  // A transport need not deliver errors, but any message tells the sender this replica's protocol.
  if (ReasonOf(decoded.status()) == ErrorReason::kNewerFormat) {
    return response(Encode(PullResponse()));
  }
  if (!decoded.ok()) return response(decoded.status());
  if (auto* pull = std::get_if<Pull>(&*decoded)) return leading_.OnPull(*pull, response);
  if (auto* copy = std::get_if<CopyRequest>(&*decoded)) return copy_server_.Add(*copy, response);
  if (auto* hello = std::get_if<Hello>(&*decoded)) {
    return greeter_.OnRequest(std::move(*hello), response);
  }
  if (auto* command = std::get_if<OperatorCommand>(&*decoded)) return OnCommand(*command, response);
  forwarder_.OnRequest(std::get<ForwardedRequest>(*std::move(decoded)), response);
}

void ReplicaNode::OnCommand(const OperatorCommand& command, const Transport::Answer& response) {
  election_.commands()->Submit(command, [this, response](const absl::Status& result) {
    const bool needs_leader = ReasonOf(result) == ErrorReason::kNotLeader;
    response(Encode(
        RequestResult{result.code(), std::string(result.message()), needs_leader ? leader() : ""}));
  });
}

void ReplicaNode::Stop() {
  {
    MutexLock lock(&state_.mutex);
    if (std::exchange(state_.stopped, true)) return;
    state_.changed.NotifyAll();
  }
  // Destroy the response callbacks of pending requests in this call. They belong to the transport,
  // which may be destroyed before this object.
  const auto parked = leading_.TakeParked();
  const auto copy_requests = copy_server_.TakeRequests();
  for (const auto& scheduler : {pulls_, slow_, copies_, erasures_}) scheduler->Stop();
  forwarder_.Stop();
  election_.commands()->Stop();
  election_.LeaveLead();
  for (const auto& each : parked) each.response(NotLeaderError());  // the followers then claim
  follower_.LeaveLeader();
  state_.store.reset();
}

// --- public API

absl::Status ReplicaNode::AwaitLeadership(absl::Duration timeout) {
  absl::Status status;
  bool leads = false;
  state_.Wait(state_.clock->Monotonic() + timeout,
              [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(state_.mutex) {
                leads = state_.takes_changes;
                status = state_.stopped ? MakeError(ErrorReason::kClosed, "the replica is closed")
                                        : state_.failure;
                if (status.ok()) status = state_.engine->health().Check();
                if (status.ok() && !leads) status = state_.refusal;
                status = OwnCopy(status);
                return leads || !status.ok();
              });
  if (!status.ok() || leads) return status;
  std::string message = "this replica is not the leader yet";
  MutexLock lock(&state_.mutex);
  if (!state_.LastError().ok()) {
    message += ": " + std::string(state_.LastError().message());
  } else if (state_.protocol->is_leader()) {
    message += ": " + DescribeSet(state_).problem;
  }
  return MakeError(ErrorReason::kTimedOut, message);
}

absl::Status ReplicaNode::Promote() {
  if (state_.options.coordinator != nullptr) {
    return MakeError(
        absl::StatusCode::kFailedPrecondition,
        "cannot promote a replica that has a coordinator: the coordinator chooses the leader");
  }
  {
    MutexLock lock(&state_.mutex);
    if (state_.IsIncomplete()) return IncompleteCopy();
    if (ReasonOf(state_.failure) == ErrorReason::kWrongLog) state_.failure = absl::OkStatus();
    state_.is_promoted = true;
  }
  state_.coordinate_task.RunNow();
  return AwaitLeadership(absl::InfiniteDuration());
}

std::string ReplicaNode::leader() const {
  MutexLock lock(&state_.mutex);
  return state_.leader;
}

absl::Status ReplicaNode::Run(OperatorCommand command) {
  const auto result = std::make_shared<std::optional<absl::Status>>();
  election_.commands()->Submit(std::move(command), [this, result](const absl::Status& ended) {
    MutexLock lock(&state_.mutex);
    *result = OwnCopy(ended);
    state_.changed.NotifyAll();
  });
  state_.Wait(absl::InfiniteDuration(), [&] { return result->has_value(); });
  return **result;
}

bool ReplicaNode::AreAllInSync() const {
  MutexLock lock(&state_.mutex);
  if (!state_.protocol.has_value()) return false;
  return state_.protocol->is_leader() ? state_.protocol->AreAllInSync() : state_.are_all_in_sync;
}

int64_t ReplicaNode::Term() const {
  MutexLock lock(&state_.mutex);
  return state_.Term();
}

ReplicaSetDescription ReplicaNode::Describe() const {
  MutexLock lock(&state_.mutex);
  if (state_.stopped || !state_.protocol.has_value()) return {.problem = "the replica is closed"};
  return DescribeSet(state_);
}

absl::Duration ReplicaNode::lag() const {
  MutexLock lock(&state_.mutex);
  return state_.takes_changes ? absl::ZeroDuration() : state_.clock->Monotonic() - state_.fresh;
}

absl::Duration ReplicaNode::RunDue() {
  if (state_.turns == nullptr) return absl::InfiniteDuration();
  state_.turns->RunDue();
  return state_.turns->UntilDue();
}

}  // namespace eventlog::inline v1::internal
