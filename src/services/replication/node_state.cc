#include "replication/node_state.h"

#include <string>

#include "base/error.h"

namespace eventlog::inline v1::internal {

// Runs `use` as a call in progress on the log (see Gate). Close and Reopen wait for it to finish.
// If one of them is already running, returns an error without calling `use`.
absl::Status NodeState::UseLog(absl::FunctionRef<absl::Status()> use) {
  EVENTLOG_RETURN_IF_ERROR(engine->gate()->Enter());
  const absl::Status used = use();
  engine->gate()->Leave();
  return used;
}

bool NodeState::Wait(absl::Duration deadline, const std::function<bool()>& done) {
  if (turns != nullptr) {
    const auto is_done = [&] {
      MutexLock lock(&mutex);
      return done();
    };
    turns->RunUntil(deadline, is_done);
    return is_done();
  }
  MutexLock lock(&mutex);
  while (!done()) {
    const absl::Duration left = deadline - clock->Monotonic();
    if (left <= absl::ZeroDuration()) return false;
    changed.WaitFor(&mutex, left);
  }
  return true;
}

void NodeState::WriteNotes() {
  if (const absl::Status written = store->WriteNotes(notes); !written.ok()) FailStore(written);
}

void NodeState::SetRoster(const Roster& roster) {
  if (roster.IsRemoved(protocol->id())) {
    return Fail(MakeError(ErrorReason::kWrongLog,
                          log_options.directory +
                              ": this replica was removed from its set, or replaced by another one "
                              "at its address. To add it again, remove its directory"));
  }
  if (roster.members.empty() || roster == notes.roster) return;
  notes.roster = roster;
  WriteNotes();
  Announce();
}

std::optional<EntryId> NodeState::NewestApplied() const {
  MutexLock lock(&mutex);
  if (turns != nullptr && !applying.empty()) return std::nullopt;
  const EntryId newest = !takes_changes     ? applied
                         : applying.empty() ? protocol->committed()
                                            : protocol->chain().Before(*applying.begin());
  return std::min(newest, protocol->committed());
}

// Durably stores the lineage, which identifies the replicated log. Call it before writing any
// entries, so that the log that they belong to is known after a crash.
void NodeState::SetLineage(const Lineage& lineage, bool follows) {
  if (notes.lineage == lineage && notes.follows == follows) return;
  notes.lineage = lineage;
  notes.follows = follows;
  WriteNotes();
}

void NodeState::NoteApplied(const EntryId& name, Repetition repetition) {
  if (repetition == Repetition::kHarmless) return;
  (repetition == Repetition::kOldQueues ? notes.applied : notes.topics) = name;
  WriteNotes();
}

void NodeState::WriteEntries() {
  for (const JournalWrite& write : protocol->TakeWrites()) {
    const absl::Status written = store->Write(write, protocol->committed());
    if (!written.ok()) return FailStore(written);
  }
  if (static_cast<int64_t>(protocol->chain().bytes()) > log_options.tuning.journal_bytes) {
    discard_task.Schedule(absl::ZeroDuration());
  }
}

void NodeState::SyncEntries() {
  const absl::Status synced = store->Sync();
  MutexLock lock(&mutex);
  if (!synced.ok()) return FailStore(synced);
  protocol->OnSynced(store->synced());
  changed.NotifyAll();
}

void NodeState::FailStore(const absl::Status& why) {
  Fail(MakeError(ErrorReason::kPoisoned,
                 "the journal of this replica has failed: close the replica and reopen it: " +
                     std::string(why.message())));
}

void NodeState::Fail(const absl::Status& why) {
  failure.Update(OwnCopy(why));
  Resign();
  changed.NotifyAll();
}

void NodeState::Resign() {
  // Forget this replica's own address as the leader's. The next leadership record sets it
  // again.
  if (protocol->is_leader()) {
    leader.clear();
    are_all_in_sync = false;
  }
  protocol->Resign();
  takes_changes = false;
}

const absl::Status& NodeState::LastError() const {
  if (!apply_error.ok()) return apply_error;
  if (!coordinator_error.ok()) return coordinator_error;
  return protocol->is_leader() || leader_error.ok() ? erasure_error : leader_error;
}

}  // namespace eventlog::inline v1::internal
