// Engine functions for shared logs. A process opens the log as the owner or as a guest, and can
// later change its role without reopening the log. A guest that becomes the owner runs a recovery,
// as Reopen does. Handles, consumer positions and group memberships stay valid.
#include <memory>
#include <utility>

#include "base/error.h"
#include "engine/engine.h"
#include "engine/engine_parts.h"
#include "engine/maintenance/seal_partitions.h"
#include "engine/tailing/log_tailer.h"
#include "eventlog/status_macros.h"
#include "group/reservations.h"
#include "io/switched_files.h"
#include "partition/external_writes.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status ServedError() {
  return MakeError(ErrorReason::kNotLeader, "it serves the log to Kafka clients itself");
}

}  // namespace

absl::Status Engine::Share(std::unique_ptr<Sharing> sharing, int64_t last_id) {
  role_.SetSharing(std::move(sharing));
  auto files = std::make_unique<SwitchedFiles>(options_.file_system);
  shared_files_ = files.get();
  OpenStorage(std::move(files));
  memberships()->Share(last_id);
  memberships()->Hold();
  shares()->SetLastHolder(static_cast<ShareHolder>(last_id));
  shares()->Hold();
  return scheduler_.Start();
}

absl::Status Engine::OpenAsOwner(LockedDirectory locked, const Announcements& announcements) {
  MutexLock lifecycle(&lifecycle_mutex_);
  storage_->SetLock(std::move(locked.lock));
  shared_files_->SwitchTo(std::move(locked.files));
  storage_->AnnounceIn(announcements);
  EVENTLOG_RETURN_IF_ERROR(loader_.OpenOrCreate());
  open_ = true;
  ScheduleFirstTasks();
  return absl::OkStatus();
}

absl::Status Engine::OpenAsGuest(inspect::SyncedByWriter synced, int64_t log_ms) {
  MutexLock lifecycle(&lifecycle_mutex_);
  // Set the log's clock (see log_time.h) to the owner's value. Otherwise a later failover would
  // count the time between the opening of this guest and the last checkpoint twice, and all records
  // would appear older by that much.
  time_.Set(log_ms);
  role_.Set(Role::kGuest);
  EVENTLOG_ASSIGN_OR_RETURN(auto tailer,
                            LogTailer::Open(MakeTailerEnvironment(), std::move(synced)));
  UseTailer(std::move(tailer));
  EVENTLOG_RETURN_IF_ERROR(role_.tailer()->RefreshTopics());
  open_ = true;
  return absl::OkStatus();
}

absl::Status Engine::RefreshTopics() {
  if (is_guest()) return role_.tailer()->RefreshTopics();
  topic_manager_.unpublished()->AwaitAll();
  return absl::OkStatus();
}

absl::Status Engine::FailOver(LockedDirectory* locked, const Announcements& announcements,
                              absl::FunctionRef<void()> claim) {
  // How long to wait for API calls in progress. A call takes longer only if the application's
  // filter or partitioner callback is blocked on the log.
  constexpr absl::Duration kForCallsToLeave = absl::Seconds(2);
  MutexLock lifecycle(&lifecycle_mutex_);
  absl::Status status = gate_.Pause(kForCallsToLeave)
                            ? RecoverAsOwner(locked, announcements)
                            : absl::UnavailableError(
                                  "cannot become the owner of the shared log: an API call in this "
                                  "process has not returned");
  if (status.ok()) {
    storage_->SetLock(std::move(locked->lock));
    claim();
    role_.Set(Role::kWriter);
    scheduler_.ResumeWriterTasks();
    ScheduleFirstTasks();
  }
  gate_.Resume();
  notifier_.sleepers()->Notify();
  return status;
}

absl::Status Engine::RecoverAsOwner(LockedDirectory* locked, const Announcements& announcements) {
  // The previous owner may have deleted and recreated a topic. This also verifies that the
  // directory still contains the same log.
  EVENTLOG_RETURN_IF_ERROR(role_.tailer()->RefreshTopics());
  const TopicManager::Guard no_topic_change(&topic_manager_);
  role_.tailer()->SetPaused(true);
  shared_files_->SwitchTo(std::move(locked->files));
  storage_->AnnounceIn(announcements);
  // Open the checkpoint file anew, because another process may have replaced it since this process
  // last tried to become the owner.
  checkpointer_.OpenFile();
  absl::Status recovered = loader_.Recover(RecoveryMode::kRefuse);
  if (recovered.ok()) return recovered;
  CloseWritableFiles();  // another process may become the owner
  health_.Clear();
  role_.tailer()->SetPaused(false);
  return recovered;
}

void Engine::CloseWritableFiles() {
  storage_->CloseFiles();
  storage_->AnnounceIn();
  shared_files_->SwitchTo(nullptr);
  storage_->files()->ForgetAll();  // a file may have been opened before the switch
  checkpointer_.OpenFile();        // closes the previous one
}

absl::StatusOr<std::unique_ptr<LogTailer>> Engine::PrepareStepDown(Gate* requests,
                                                                   inspect::SyncedByWriter synced) {
  if (is_served_.load()) return ServedError();
  MutexLock lifecycle(&lifecycle_mutex_);
  scheduler_.HoldWriterTasks();
  const absl::Status quiet = Quiesce(requests);
  auto tailer = quiet.ok() ? LogTailer::Open(MakeTailerEnvironment(), std::move(synced)) : quiet;
  if (tailer.ok()) return tailer;
  gate_.Resume();
  requests->Resume();
  scheduler_.ResumeWriterTasks();
  sender_.ScheduleAll();  // runs the callbacks of the records that Quiesce has stored
  return tailer;
}

absl::Status Engine::Quiesce(Gate* requests) {
  constexpr absl::Duration kForCallsToLeave = absl::Seconds(1);
  // A guest's request may enter the log's gate several times, so it must have ended first.
  if (!requests->Pause(kForCallsToLeave) || !gate_.Pause(kForCallsToLeave)) {
    return absl::UnavailableError("it is executing a long call, such as a compaction");
  }
  if (is_served_.load()) return ServedError();
  if (offsets_.IsActive(kRemoteServerMark)) {
    return MakeError(ErrorReason::kNotLeader, "it serves the log to other machines");
  }
  CloseOpenBatches();
  sender_.RunToEnd();
  compactor_.Stop();
  // Without a checkpoint, the next owner recovers as after a crash, which works on a full disk.
  absl::Status stored = SealPartitions(topics_.Partitions(), *storage_);
  if (stored.ok() || IsDiskFull(stored)) stored = checkpointer_.Make();
  return stored.ok() || IsDiskFull(stored) ? health_.Check() : stored;
}

void Engine::StepDown(std::unique_ptr<LogTailer> tailer, absl::FunctionRef<void()> leave) {
  {
    MutexLock lifecycle(&lifecycle_mutex_);
    memberships()->Hold();
    shares()->Hold();
    queues_.own_process()->CancelDrain();
    for (const auto& partition : topics_.Partitions()) partition->external().StopWriting();
    CloseWritableFiles();
    role_.Set(Role::kGuest);
    UseTailer(std::move(tailer));
    role_.tailer()->Refresh().IgnoreError();  // the next read reports the error
    leave();
    storage_->SetLock(nullptr);
  }
  gate_.Resume();
  notifier_.sleepers()->Notify();
  sender_.ScheduleAll();  // runs the callbacks of the records that Quiesce has stored
}

void Engine::ResumeGroups() {
  memberships()->Resume();
  shares()->Resume();
  notifier_.sleepers()->Notify();
}

}  // namespace eventlog::inline v1::internal
