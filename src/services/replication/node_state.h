// What the threads of a replica share: the protocol, its stored entries, and the replica's role.
//
// `mutex` also guards the state of each thread's class. It is held briefly and never during a call
// into the log, because writers call the replica while holding the log's locks.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "engine/maintenance/scheduler.h"
#include "eventlog/replica.h"
#include "format/change.h"
#include "replication/entry_store.h"
#include "replication/replica_protocol.h"
#include "replication/turns.h"

namespace eventlog::inline v1::internal {

inline constexpr absl::Duration kReplicaRetry = absl::Milliseconds(100);
// Maximum time for which the leader delays its response to a fetch. A follower that is up to date
// therefore still receives regular responses, from which it computes its lag.
inline constexpr absl::Duration kMaxPollWait = absl::Seconds(1);

// Work for one of the replica's threads.
struct ReplicaTask {
  Scheduler* thread = nullptr;
  Scheduler::TaskId id = 0;

  void Schedule(absl::Duration delay) const { thread->Schedule(id, delay); }
  void RunNow() const { thread->RunNow(id); }
};

struct NodeState {
  absl::Status UseLog(absl::FunctionRef<absl::Status()> use) EVENTLOG_LOCKS(mutex);
  void Wait(absl::Duration deadline, const std::function<bool()>& done) EVENTLOG_LOCKS(mutex);
  // SetLineage and NoteApplied block on an fsync while holding mutex, but only if they change
  // `notes`, which is rare.
  void SetLineage(const Lineage& lineage, bool follows) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Durably records that the entry has been applied, unless applying it twice is harmless.
  void NoteApplied(const EntryId& name, Repetition repetition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Writes the protocol's pending entries to the store. Call SyncEntries afterwards.
  void WriteEntries() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  void SyncEntries() EVENTLOG_LOCKS(mutex);
  // Stops the replica after an error in the EntryStore. Log::Reopen does not reopen that store, so
  // the application must close the replica and call Replica::Open again.
  void FailStore(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  void Fail(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  void Resign() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Returns the most recent error that keeps this replica from leading or following, or OK.
  const absl::Status& LastError() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Forgets that the entries after the last durably applied one were applied.
  void Rewind() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    applied = std::max(protocol->chain().base(), notes.applied);
  }

  // These are constant once the replica has started.
  const LogOptions log_options;
  const ReplicaOptions options;
  Clock* const clock = log_options.clock;
  Engine* engine = nullptr;
  std::shared_ptr<Turns> turns = {};  // set only with a manual clock
  ReplicaTask follow_task = {};
  ReplicaTask coordinate_task = {};
  ReplicaTask discard_task = {};

  mutable Mutex mutex = {};
  CondVar changed = {};
  std::unique_ptr<EntryStore> store = {};
  std::optional<ReplicaProtocol> protocol ABSL_GUARDED_BY(mutex) = {};
  ReplicaNotes notes ABSL_GUARDED_BY(mutex) = {};
  bool stopped ABSL_GUARDED_BY(mutex) = false;

  // A leader accepts writes once it has applied all earlier entries.
  bool takes_changes ABSL_GUARDED_BY(mutex) = false;
  bool is_promoted ABSL_GUARDED_BY(mutex) = false;
  std::string leader ABSL_GUARDED_BY(mutex) = {};
  std::set<EntryId> applying ABSL_GUARDED_BY(mutex) = {};  // entries of in-flight Commit calls
  EntryId applied ABSL_GUARDED_BY(mutex) = {};  // newest entry that was applied as a follower
  std::map<ReplicaId, absl::Duration> last_fetch ABSL_GUARDED_BY(mutex) = {};  // of each follower
  // The latest time at which this replica is known to have had all committed entries.
  absl::Duration fresh ABSL_GUARDED_BY(mutex) = -absl::InfiniteDuration();

  // A fatal error, such as a disk failure, after which the replica does nothing more.
  absl::Status failure ABSL_GUARDED_BY(mutex) = {};
  // The last error from applying an entry. While it is set, this replica does not become the
  // leader.
  absl::Status apply_error ABSL_GUARDED_BY(mutex) = {};
  absl::Status leader_error ABSL_GUARDED_BY(mutex) = {};  // result of the last fetch
  absl::Status coordinator_error
      ABSL_GUARDED_BY(mutex) = {};  // result of the last coordinator call
  // The last coordinator error if only an operator can fix it, such as a wrong password. Otherwise
  // OK.
  absl::Status refusal ABSL_GUARDED_BY(mutex) = {};
};

}  // namespace eventlog::inline v1::internal
