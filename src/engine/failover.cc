// Engine functions for shared logs. A process opens the log as the owner or as a guest, and a guest
// can later become the owner without reopening the log. This owner failover runs a recovery, as
// Reopen does. Handles, consumer positions and group memberships stay valid.
#include <memory>
#include <utility>

#include "base/error.h"
#include "engine/engine.h"
#include "engine/log_tailer.h"
#include "io/switched_files.h"

namespace eventlog::inline v1::internal {

absl::Status Engine::Share(std::unique_ptr<Sharing> sharing, int64_t last_id) {
  sharing_ = std::move(sharing);
  auto files = std::make_unique<SwitchedFiles>(options_.file_system);
  shared_files_ = files.get();
  own_file_system_ = std::move(files);
  MakeParts(shared_files_);
  memberships()->Hold(last_id);
  shares()->Hold(static_cast<ShareHolder>(last_id));
  return scheduler_->Start();
}

absl::Status Engine::OpenAsOwner(LockedDirectory locked, SyncProof* proof) {
  MutexLock lifecycle(&lifecycle_mutex_);
  lock_ = std::move(locked.lock);
  shared_files_->SwitchTo(std::move(locked.files));
  journal_->ProveIn(proof);
  EVENTLOG_RETURN_IF_ERROR(OpenOrCreate());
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
  is_guest_.store(true);
  EVENTLOG_ASSIGN_OR_RETURN(
      auto opened, LogTailer::Open(files_.get(), options_.directory, clock(), std::move(synced)));
  UseTailer(std::move(opened));
  read_written_ = [this] { return ReadWritten(tailer()); };
  EVENTLOG_RETURN_IF_ERROR(ReadTopics());
  open_ = true;
  return absl::OkStatus();
}

LogTailer* Engine::tailer() const { return static_cast<LogTailer*>(tailer_.get()); }

absl::Status Engine::RefreshTopics() {
  if (is_guest()) return ReadTopics();
  // In the owner, wait for any topic change in progress. A guest may already have read the change
  // from the catalog file before the owner has applied it in memory.
  MutexLock changed(&topic_change_mutex_);
  return absl::OkStatus();
}

absl::Status Engine::ReadTopics() {
  MutexLock changing(&topic_change_mutex_);
  EVENTLOG_RETURN_IF_ERROR(tailer()->RefreshMetadata());
  const auto catalog = tailer()->TakeNewCatalog();
  return catalog.has_value() ? TakeTopics(*catalog, tailer()) : absl::OkStatus();
}

absl::Status Engine::FailOver(LockedDirectory* locked, SyncProof* proof,
                              absl::FunctionRef<void()> claim) {
  // How long to wait for API calls in progress. A call takes longer only if the application's
  // filter or partitioner callback is blocked on the log.
  constexpr absl::Duration kForCallsToLeave = absl::Seconds(2);
  MutexLock lifecycle(&lifecycle_mutex_);
  absl::Status status = gate_.Pause(kForCallsToLeave)
                            ? RecoverAsOwner(locked, proof)
                            : absl::UnavailableError(
                                  "cannot become the owner of the shared log: an API call in this "
                                  "process has not returned");
  if (status.ok()) {
    lock_ = std::move(locked->lock);
    claim();
    is_guest_.store(false);
    ScheduleFirstTasks();
  }
  gate_.Resume();
  sleepers_.Notify();
  return status;
}

absl::Status Engine::RecoverAsOwner(LockedDirectory* locked, SyncProof* proof) {
  // The previous owner may have deleted and recreated a topic. This also verifies that the
  // directory still contains the same log.
  EVENTLOG_RETURN_IF_ERROR(ReadTopics());
  MutexLock changing(&topic_change_mutex_);
  tailer()->SetPaused(true);
  shared_files_->SwitchTo(std::move(locked->files));
  journal_->ProveIn(proof);
  // Open the checkpoint file anew, because another process may have replaced it since this process
  // last tried to become the owner.
  checkpoint_file_ =
      std::make_unique<ReplacedFile>(monitored_files_.get(), CheckpointPath(options_.directory));
  absl::Status recovered = Recover(RecoveryMode::kRefuse);
  if (recovered.ok()) return recovered;
  // The recovery failed, so another process may become the owner. Close everything that could still
  // write to the log's files.
  journal_->Close();
  journal_->ProveIn(nullptr);
  arena_->Close();
  shared_files_->SwitchTo(nullptr);
  files_->ForgetAll();
  health_.Clear();
  tailer()->SetPaused(false);
  return recovered;
}

void Engine::ResumeGroups() {
  memberships()->Resume();
  shares()->Resume();
  sleepers_.Notify();
}

}  // namespace eventlog::inline v1::internal
