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
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "engine/maintenance/scheduler.h"
#include "eventlog/replica.h"
#include "format/change.h"
#include "replication/entry_store.h"
#include "replication/followers.h"
#include "replication/peers.h"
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
  // Returns false if the deadline has passed first.
  bool Wait(absl::Duration deadline, const std::function<bool()>& done) EVENTLOG_LOCKS(mutex);
  // The next four block on an fsync while holding mutex, but only if `notes` have changed, which is
  // rare.
  void WriteNotes() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Stops the replica if it was removed from the roster.
  void SetRoster(const Roster& roster) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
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
  // Returns the most recent error that keeps this replica from leading, following or erasing, or
  // OK.
  const absl::Status& LastError() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);
  // Returns the newest entry such that it and all earlier entries are applied to the log. With a
  // manual clock, returns nullopt while a Commit is in progress. All tasks then run on the caller's
  // thread, so this thread may be inside that Commit and hold the log's locks.
  std::optional<EntryId> NewestApplied() const EVENTLOG_LOCKS(mutex);
  // See Replicas::Term.
  int64_t Term() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    return takes_changes ? protocol->chain().last().epoch : 0;
  }
  bool IsIncomplete() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    return notes.IsIncomplete(protocol->chain().last());
  }
  // The peers that have sent a Hello since this time are online.
  absl::Duration OnlineSince() const {
    return clock->Monotonic() - options.replica_lag_time_max / 2;
  }
  // Tells the other replicas and the status file of a change.
  void Announce() const {
    greet_task.Schedule(absl::ZeroDuration());
    status_task.Schedule(absl::ZeroDuration());
  }
  void Report(LogEvent::Kind kind, std::string message) const {
    if (log_options.observer == nullptr) return;  // it would make ReadyFd readable for nothing
    engine->notifier()->ReportSoon({.kind = kind, .message = std::move(message)});
  }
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
  ReplicaTask greet_task = {};
  ReplicaTask status_task = {};

  mutable Mutex mutex = {};
  CondVar changed = {};
  std::unique_ptr<EntryStore> store = {};
  std::optional<ReplicaProtocol> protocol ABSL_GUARDED_BY(mutex) = {};
  ReplicaNotes notes ABSL_GUARDED_BY(mutex) = {};
  bool stopped ABSL_GUARDED_BY(mutex) = false;

  // A leader accepts writes once it has applied all earlier entries.
  bool takes_changes ABSL_GUARDED_BY(mutex) = false;
  bool is_draining ABSL_GUARDED_BY(mutex) = false;  // it rejects writes, in order to step down
  // After it has stepped down, it claims no leadership until this time.
  absl::Duration yields_until ABSL_GUARDED_BY(mutex) = -absl::InfiniteDuration();
  bool is_promoted ABSL_GUARDED_BY(mutex) = false;
  std::string leader ABSL_GUARDED_BY(mutex) = {};
  std::set<EntryId> applying ABSL_GUARDED_BY(mutex) = {};  // entries of in-flight Commit calls
  EntryId applied ABSL_GUARDED_BY(mutex) = {};  // newest entry that was applied as a follower
  Peers peers ABSL_GUARDED_BY(mutex) = {};
  Followers followers ABSL_GUARDED_BY(mutex) = {options.replica_lag_time_max, &peers, &notes};
  // The entries after which full copies will continue, and when each copy was last served.
  std::map<EntryId, absl::Duration> served_copies ABSL_GUARDED_BY(mutex) = {};
  bool are_all_in_sync ABSL_GUARDED_BY(mutex) = false;  // according to the leader's last response
  std::vector<std::string> kafka_addresses ABSL_GUARDED_BY(mutex) = {};
  // Whether the log is in a state that a leader has had, after its last recovery or full copy.
  bool has_caught_up ABSL_GUARDED_BY(mutex) = false;
  bool has_erased ABSL_GUARDED_BY(mutex) = false;  // it has executed its erasure requests since
  bool has_copied ABSL_GUARDED_BY(mutex) = false;  // it has made a full copy since it was opened
  // The latest time at which this replica is known to have had all committed entries.
  absl::Duration fresh ABSL_GUARDED_BY(mutex) = -absl::InfiniteDuration();

  // A fatal error, such as a disk failure, after which the replica does nothing more.
  absl::Status failure ABSL_GUARDED_BY(mutex) = {};
  // The last error from applying an entry. While it is set, this replica leaves the ISR, and does
  // not become the leader.
  absl::Status apply_error ABSL_GUARDED_BY(mutex) = {};
  absl::Status leader_error ABSL_GUARDED_BY(mutex) = {};  // result of the last fetch
  absl::Status coordinator_error
      ABSL_GUARDED_BY(mutex) = {};  // result of the last coordinator call
  // The last coordinator error if only an operator can fix it, such as a wrong password. Otherwise
  // OK.
  absl::Status refusal ABSL_GUARDED_BY(mutex) = {};
  absl::Status erasure_error ABSL_GUARDED_BY(mutex) = {};  // result of the last erasure
  int64_t erasure_failed ABSL_GUARDED_BY(mutex) = 0;       // see Hello
};

}  // namespace eventlog::inline v1::internal
