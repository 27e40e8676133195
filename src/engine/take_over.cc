// The engine of a shared log. It begins as the owner or as a guest, and a guest can become the
// owner in place. That is a recovery as in Reopen: handles, positions and memberships stay.
#include <memory>
#include <utility>

#include "base/error.h"
#include "engine/engine.h"
#include "engine/log_follower.h"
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
  // A recovery would count the time since the last checkpoint from the moment when this guest was
  // opened, and make all records older by that.
  time_.Set(log_ms);
  is_guest_.store(true);
  EVENTLOG_ASSIGN_OR_RETURN(
      auto opened, LogFollower::Open(files_.get(), options_.directory, clock(), std::move(synced)));
  UseFollower(std::move(opened));
  read_written_ = [this] { return ReadWritten(follower()); };
  EVENTLOG_RETURN_IF_ERROR(ReadTopics());
  open_ = true;
  return absl::OkStatus();
}

LogFollower* Engine::follower() const { return static_cast<LogFollower*>(writer_.get()); }

absl::Status Engine::LookAtTopics() {
  if (is_guest()) return ReadTopics();
  // A change is in the catalog, where guests see it, before the owner's topics have it.
  MutexLock changed(&topic_change_mutex_);
  return absl::OkStatus();
}

absl::Status Engine::ReadTopics() {
  MutexLock changing(&topic_change_mutex_);
  EVENTLOG_RETURN_IF_ERROR(follower()->RefreshMetadata());
  const auto catalog = follower()->TakeNewCatalog();
  return catalog.has_value() ? TakeTopics(*catalog, follower()) : absl::OkStatus();
}

absl::Status Engine::TakeOver(LockedDirectory* locked, SyncProof* proof,
                              absl::FunctionRef<void()> claim) {
  // A call stays inside for longer only if a filter or partitioner of the user waits for the log.
  constexpr absl::Duration kForCallsToLeave = absl::Seconds(2);
  MutexLock lifecycle(&lifecycle_mutex_);
  absl::Status status = gate_.Pause(kForCallsToLeave)
                            ? RecoverAsOwner(locked, proof)
                            : absl::UnavailableError("a call of this process does not end");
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
  // The last owner may have deleted a topic and made another one of its name. This also tells
  // whether the directory still has the same log.
  EVENTLOG_RETURN_IF_ERROR(ReadTopics());
  MutexLock changing(&topic_change_mutex_);
  follower()->SetPaused(true);
  shared_files_->SwitchTo(std::move(locked->files));
  journal_->ProveIn(proof);
  // Others may have replaced the checkpoint since an earlier try.
  checkpoint_file_ =
      std::make_unique<ReplacedFile>(monitored_files_.get(), CheckpointPath(options_.directory));
  absl::Status recovered = Recover(RecoveryMode::kRefuse);
  if (recovered.ok()) return recovered;
  // Nothing may be left that could write beside the next owner.
  journal_->Close();
  journal_->ProveIn(nullptr);
  arena_->Close();
  shared_files_->SwitchTo(nullptr);
  files_->ForgetAll();
  health_.Clear();
  follower()->SetPaused(false);
  return recovered;
}

void Engine::ResumeGroups() {
  memberships()->Resume();
  shares()->Resume();
  sleepers_.Notify();
}

}  // namespace eventlog::inline v1::internal
