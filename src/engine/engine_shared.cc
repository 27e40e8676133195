// Engine functions for shared logs. A process opens the log as the owner or as a guest, and a guest
// can later become the owner without reopening the log. This owner failover runs a recovery, as
// Reopen does. Handles, consumer positions and group memberships stay valid.
#include <memory>
#include <utility>

#include "engine/engine.h"
#include "engine/tailing/log_tailer.h"
#include "eventlog/status_macros.h"
#include "io/switched_files.h"

namespace eventlog::inline v1::internal {

absl::Status Engine::Share(std::unique_ptr<Sharing> sharing, int64_t last_id) {
  role_.SetSharing(std::move(sharing));
  auto files = std::make_unique<SwitchedFiles>(options_.file_system);
  shared_files_ = files.get();
  OpenStorage(std::move(files));
  memberships()->Hold(last_id);
  shares()->Hold(static_cast<ShareHolder>(last_id));
  return scheduler_.Start();
}

absl::Status Engine::OpenAsOwner(LockedDirectory locked, const Announcements& announcements) {
  MutexLock lifecycle(&lifecycle_mutex_);
  storage_.SetLock(std::move(locked.lock));
  shared_files_->SwitchTo(std::move(locked.files));
  storage_.AnnounceIn(announcements);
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
  role_.SetTailer(std::move(tailer));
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
    storage_.SetLock(std::move(locked->lock));
    claim();
    role_.Set(Role::kWriter);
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
  storage_.AnnounceIn(announcements);
  // Open the checkpoint file anew, because another process may have replaced it since this process
  // last tried to become the owner.
  checkpointer_.OpenFile();
  absl::Status recovered = loader_.Recover(RecoveryMode::kRefuse);
  if (recovered.ok()) return recovered;
  // The recovery failed, so another process may become the owner. Close everything that could still
  // write to the log's files.
  storage_.CloseFiles();
  storage_.AnnounceIn();
  shared_files_->SwitchTo(nullptr);
  storage_.files()->ForgetAll();  // a file may have been opened before the switch
  health_.Clear();
  role_.tailer()->SetPaused(false);
  return recovered;
}

void Engine::ResumeGroups() {
  memberships()->Resume();
  shares()->Resume();
  notifier_.sleepers()->Notify();
}

}  // namespace eventlog::inline v1::internal
