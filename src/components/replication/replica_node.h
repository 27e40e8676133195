// Runs one replica. It feeds incoming messages to ReplicaProtocol and performs the resulting I/O:
// it writes entries, sends messages, calls the coordinator and applies committed entries to the
// log.
//
// Threads:
// - Client threads that write to the leader's log. Each writes its own entry and waits until it is
//   committed (Commit).
// - The fetch thread, which does a follower's work: it stores and fsyncs the leader's entries,
//   applies the committed ones, and fetches more.
// - The coordinator thread, for slow operations.
// - The copy thread, which reads the log for full copies and makes the checkpoints that allow old
//   entries to be discarded. It may wait for other replicas.
// - Transport threads, which deliver requests. They only use the protocol.
//
// mutex_ is held briefly and never during a call into the log, because writers call this class
// while holding the log's locks.
#pragma once

#include <deque>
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
#include "replication/copy_source.h"
#include "replication/copy_target.h"
#include "replication/entry_store.h"
#include "replication/own_coordinator.h"
#include "replication/replica_protocol.h"
#include "replication/turns.h"

namespace eventlog::inline v1::internal {

class ReplicaNode final : public Replicas, public std::enable_shared_from_this<ReplicaNode> {
 public:
  // Both sets of options must already be validated.
  ReplicaNode(LogOptions log, ReplicaOptions options);
  // Returns the options with which to open the engine. For a memory log, they specify a directory
  // on an in-memory file system instead.
  const LogOptions& log_options() const { return log_options_; }
  // Starts the replica. `engine` must be open, and must remain valid until the engine has called
  // Stop on this object.
  absl::Status Start(Engine* engine);

  absl::Status Commit(std::string change, absl::FunctionRef<absl::Status()> make) override
      EVENTLOG_LOCKS(mutex_);
  void OnReopen() override;
  bool AreInSync(bool may_wait) override EVENTLOG_LOCKS(mutex_);
  absl::Duration RunDue() override;
  void Stop() override EVENTLOG_LOCKS(mutex_);

  absl::Status AwaitLeadership(absl::Duration timeout) EVENTLOG_LOCKS(mutex_);
  absl::Status Promote() EVENTLOG_LOCKS(mutex_);
  std::string leader() const;
  std::string OtherLeader() const override;
  absl::Duration lag() const;

 private:
  static constexpr absl::Duration kRetry = absl::Milliseconds(100);
  // Maximum time for which the leader delays its response to a fetch. A follower that is up to date
  // therefore still receives regular responses, from which it computes its lag.
  static constexpr absl::Duration kMaxPollWait = absl::Seconds(1);

  // A follower's long-polling fetch. The leader delays the response until there are new entries or
  // commits.
  struct ParkedPull {
    Pull pull;
    Transport::Answer response;
    absl::Duration since;
  };
  // The last fetch that found no new entries on the leader: the leader's newest committed entry,
  // and the time at which the fetch was sent. Used to compute this follower's lag.
  struct Newest {
    EntryId committed = {};
    absl::Duration asked = -absl::InfiniteDuration();
  };

  absl::Status UseLog(absl::FunctionRef<absl::Status()> use) EVENTLOG_LOCKS(mutex_);
  void Wait(absl::Duration deadline, const std::function<bool()>& done) EVENTLOG_LOCKS(mutex_);
  // SetLineage and NoteApplied block on an fsync while holding mutex_, but only if they change
  // notes_, which is rare.
  void SetLineage(const Lineage& lineage, bool follows) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Durably records that the entry has been applied, unless applying it twice is harmless.
  void NoteApplied(const EntryId& name, Repetition repetition)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Writes the protocol's pending entries to the store. Call SyncEntries afterwards.
  void WriteEntries() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void SyncEntries() EVENTLOG_LOCKS(mutex_);
  // Stops the replica after an error in the EntryStore. Log::Reopen does not reopen that store, so
  // the application must close the replica and call Replica::Open again.
  void FailStore(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Fail(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Resign() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the most recent error that keeps this replica from leading or following, or OK.
  const absl::Status& LastError() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // --- leader role (replica_leading.cc)
  void OnRequest(const std::string& request, const Transport::Answer& response)
      EVENTLOG_LOCKS(mutex_);
  void RespondToPulls() EVENTLOG_LOCKS(mutex_);
  bool IsRelated(const Pull& pull) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static bool HasUpdates(const Pull& pull, const PullResponse& response);
  void LeaveLead() EVENTLOG_LOCKS(mutex_);
  void LeaveLeader() EVENTLOG_LOCKS(mutex_);

  // --- fetch thread (replica_following.cc)
  void Follow() EVENTLOG_LOCKS(mutex_);
  void TakeResponse() EVENTLOG_LOCKS(mutex_);
  absl::Status TakeEntries(std::string_view bytes) EVENTLOG_LOCKS(mutex_);
  absl::Status TakeCopy(std::string_view bytes) EVENTLOG_LOCKS(mutex_);
  void ApplyCommitted() EVENTLOG_LOCKS(mutex_);
  void ChangeRole() EVENTLOG_LOCKS(mutex_);
  absl::Status BeginCopy() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool CanSettle() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Settle() EVENTLOG_LOCKS(mutex_);
  void SendPull() EVENTLOG_LOCKS(mutex_);
  void OnResponse(uint64_t number, absl::StatusOr<std::string> response) EVENTLOG_LOCKS(mutex_);

  // --- coordinator thread (replica_coordinating.cc)
  void Coordinate() EVENTLOG_LOCKS(mutex_);
  Coordinator* CurrentCoordinator()
      EVENTLOG_LOCKS(mutex_);  // null if this replica follows a configured leader
  static absl::StatusOr<Leadership> ToLeadership(const Coordinator::Entry& entry);
  void TakeRecord(const Leadership& stored) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::optional<Leadership> NextRecord(const Leadership& stored)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::optional<Leadership> RestoredRecord(int64_t version) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void DiscardEntries() EVENTLOG_LOCKS(mutex_);
  void WriteStatus() EVENTLOG_LOCKS(mutex_);
  void ReportError(const std::string& error);

  // --- copy thread (replica_leading.cc)
  void ServeCopies() EVENTLOG_LOCKS(mutex_);
  std::optional<EntryId> NewestApplied() const EVENTLOG_LOCKS(mutex_);
  CopySource::Newest NewestEntries() const EVENTLOG_LOCKS(mutex_);

  std::unique_ptr<FileSystem> memory_;
  const LogOptions log_options_;
  const ReplicaOptions options_;
  Clock* const clock_;
  Engine* engine_ = nullptr;
  OwnCoordinator own_coordinator_;  // used if the operator chooses the leader
  std::shared_ptr<Turns> turns_;    // set only with a manual clock
  std::shared_ptr<Scheduler> pulls_;
  std::shared_ptr<Scheduler> slow_;
  std::shared_ptr<Scheduler> copies_;
  CopySource copy_source_;            // used by the copy thread
  std::unique_ptr<CopyTarget> copy_;  // used by the fetch thread during a full copy
  Scheduler::TaskId copy_task_ = 0;
  Scheduler::TaskId follow_task_ = 0;
  Scheduler::TaskId coordinate_task_ = 0;
  Scheduler::TaskId forget_task_ = 0;
  Scheduler::TaskId status_task_ = 0;

  mutable Mutex mutex_;
  CondVar changed_;
  std::unique_ptr<EntryStore> store_;
  std::optional<ReplicaProtocol> protocol_ ABSL_GUARDED_BY(mutex_);
  ReplicaNotes notes_ ABSL_GUARDED_BY(mutex_);
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
  // A fatal error, such as a disk failure, after which the replica does nothing more.
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);

  // Leader state. A leader accepts writes once it has applied all earlier entries.
  bool takes_changes_ ABSL_GUARDED_BY(mutex_) = false;
  std::set<EntryId> applying_ ABSL_GUARDED_BY(mutex_);  // entries of in-flight Commit calls
  std::vector<ParkedPull> parked_ ABSL_GUARDED_BY(mutex_);
  std::map<ReplicaId, absl::Duration> last_fetch_ ABSL_GUARDED_BY(mutex_);
  std::deque<std::pair<CopyRequest, Transport::Answer>> copy_requests_ ABSL_GUARDED_BY(mutex_);

  // Follower state.
  bool follows_ ABSL_GUARDED_BY(mutex_) = true;
  bool is_promoted_ ABSL_GUARDED_BY(mutex_) = false;
  EntryId applied_ ABSL_GUARDED_BY(mutex_);  // newest entry applied to the log
  // The last error from applying an entry. While it is set, this replica does not become the
  // leader.
  absl::Status apply_error_ ABSL_GUARDED_BY(mutex_);
  std::string leader_ ABSL_GUARDED_BY(mutex_);
  std::optional<absl::StatusOr<std::string>> response_ ABSL_GUARDED_BY(mutex_);
  absl::Status leader_error_ ABSL_GUARDED_BY(mutex_);  // result of the last fetch
  uint64_t last_pull_ ABSL_GUARDED_BY(mutex_) = 0;
  // Sequence number of the first attempt of the current fetch. Responses with a lower number are
  // ignored.
  uint64_t oldest_pull_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Duration pulled_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
  // When the current fetch was first sent, not counting retries.
  absl::Duration asked_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
  // How long to wait for a response before retrying the fetch.
  absl::Duration retry_timeout_ ABSL_GUARDED_BY(mutex_) = absl::ZeroDuration();
  bool awaits_response_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Duration next_pull_ ABSL_GUARDED_BY(mutex_) = absl::ZeroDuration();
  Newest newest_ ABSL_GUARDED_BY(mutex_);
  // The latest time at which this replica is known to have had all committed entries.
  absl::Duration fresh_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();

  // See backup/replica_state.h. A follower is settled once it has applied `settles_at_`, which a
  // leader has committed after this log's last recovery or full copy.
  bool is_settled_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<EntryId> settles_at_ ABSL_GUARDED_BY(mutex_);

  // State of the leadership record in the coordinator.
  ReplicaId lost_leader_ ABSL_GUARDED_BY(mutex_) = 0;  // last leader that left or timed out, or 0
  absl::Status coordinator_error_ ABSL_GUARDED_BY(mutex_);  // result of the last coordinator call
  // The last coordinator error if only an operator can fix it, such as a wrong password. Otherwise
  // OK.
  absl::Status refusal_ ABSL_GUARDED_BY(mutex_);
  int64_t seen_version_ ABSL_GUARDED_BY(mutex_) = -1;
  // Monotonic time at which this replica last saw the version of the leadership record change.
  absl::Duration seen_ ABSL_GUARDED_BY(mutex_) = absl::ZeroDuration();
  absl::Duration next_report_ = absl::ZeroDuration();  // earliest time of the next error report
  // True if this replica had seen no update of the leadership record for longer than
  // replica_lag_time_max when the coordinator lost that record.
  bool was_disconnected_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal
