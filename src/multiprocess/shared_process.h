// The state machine of one process that shares a log. It has one thread: in a guest this is the
// monitor thread, which watches the owner, and in the owner it runs the GuestServer.
//
//      Open: the lock is free -------------------------> owner <------------+ acquires the lock
//      Open: an owner responds ---> guest --> the owner exits: search ------+
//                                     ^                                     | another process wins
//                                     +--- re-registers its consumers <-----+
//
// An owner that steps down for a guest's Kafka server searches too, as a guest.
//
// A guest reads the files for every call if the owner has no change table, if the table's liveness
// mark is cleared, or if the partition has no entry. For a `process` topic, it reads the arena
// first, and nothing else if the arena's records reach the announced end offset. A blocked consumer
// is woken by a notification on the session; one that spins watches the table itself.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "engine/engine.h"
#include "engine/storage/locked_directory.h"
#include "io/presence.h"
#include "multiprocess/guest/consumer_registry.h"
#include "multiprocess/guest/liveness_probe.h"
#include "multiprocess/guest/owner_link.h"
#include "multiprocess/guest/remote_owner.h"
#include "multiprocess/guest/session.h"
#include "multiprocess/owner/guest_server.h"
#include "multiprocess/owner/step_down.h"
#include "multiprocess/protocol/times.h"

namespace eventlog::inline v1::internal::multiprocess {

class SharedProcess final : public Sharing {
 public:
  // Returns a random number from 1 to Presence::kMaxNumber.
  static int64_t NewId();

  // The engine must outlive this object. `id` is from NewId.
  SharedProcess(Engine* engine, const Times& times, int64_t id, SocketEndpoint place, EventFd wake);
  ~SharedProcess() override;

  // Opens the engine as the owner or as a guest. Fails like Log::Open.
  absl::Status Open() EVENTLOG_LOCKS(mutex_);

  OwnerClient* owner_client() override { return &owner_; }
  void AwaitGuests() override;
  void ReleaseHolder(ShareHolder holder) override { consumers_.ReleaseHolder(holder); }
  Counts Count() const override;
  void Stop(absl::Duration timeout) override EVENTLOG_LOCKS(mutex_);
  void Leave() override;

 private:
  // State of one search for an owner, which starts at Open or when the previous owner exits.
  struct Search {
    bool is_opening = false;
    absl::Duration begun = {};
    absl::Duration next_lock = {};
    absl::Duration last_listener = {};
    absl::Duration next_refresh = {};
    absl::Status locked = {};  // why the last lock attempt failed
    absl::Duration failing_since = absl::InfiniteDuration();
  };

  void Run() EVENTLOG_LOCKS(mutex_);
  // These return once the role has changed, or with false if the thread must end.
  bool RunAsGuest() EVENTLOG_LOCKS(mutex_);
  bool RunAsOwner() EVENTLOG_LOCKS(mutex_);
  // Returns once this process has a session or is the owner. Fails with FailedPrecondition
  // (kClosed) or NotFound (kDirectoryNotFound), and during Open with any error of Log::Open.
  absl::Status FindOwner(bool is_opening) EVENTLOG_LOCKS(mutex_);
  bool MayTryLock(const Search& search) const;
  // These try once to become the owner, or to connect to the owner as a guest. They return
  // Unavailable if the attempt should simply be repeated.
  absl::Status TryToOwn(Search* search) EVENTLOG_LOCKS(mutex_);
  absl::Status TryToJoin(Search* search) EVENTLOG_LOCKS(mutex_);
  absl::Status BecomeOwner(LockedDirectory locked, bool is_opening) EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<std::unique_ptr<GuestServer>> OpenServer(int64_t owner);
  absl::Status BecomeGuest(bool is_opening) EVENTLOG_LOCKS(mutex_);
  // Handles a failed attempt. Returns OK if the search should continue.
  absl::Status HandleFailedAttempt(const absl::Status& failed, Search* search);
  // Exchanges messages with the owner until the session ends, and returns the reason.
  absl::Status KeepSession();
  void EndSession();
  // Sleeps until the session or the probe has I/O, the thread is woken, or the timeout expires.
  void Wait(absl::Duration timeout);
  // Runs the liveness probe, and informs waiting calls and the observer if the owner stays
  // unresponsive. `locked` is the error from the last attempt to lock the directory.
  void ProbeOwner(const absl::Status& locked);
  void NoteLife();
  void NoteSessionMessages();
  // These fail with NotFound (kDirectoryNotFound).
  absl::Status CheckNotMoved() const;
  absl::Status CheckNotRemoved() const;
  // The periodic checks of a guest and of the owner. See Times::check_interval.
  absl::Status CheckAsGuest();
  void CheckAsOwner();
  // Makes all further calls fail with this error.
  void FailAllCalls(const absl::Status& gone);
  // Returns how long Open waits for the process that holds the lock to listen.
  absl::Duration ListenerTimeout() const;
  // Returns how long Open waits in total for an owner that responds but does not admit it.
  absl::Duration OpenTimeout() const;
  std::optional<uint64_t> SyncedByOwner(uint64_t generation) const EVENTLOG_LOCKS(mutex_);
  void StopThread() EVENTLOG_LOCKS(mutex_);

  Engine* const engine_;
  const Times times_;
  const int64_t id_;
  SocketEndpoint place_;
  const int wake_fd_;
  Event wake_;
  OwnerLink link_{engine_, &place_, id_, times_, &wake_};
  ConsumerRegistry consumers_{engine_, &link_, id_, &wake_};
  RemoteOwner owner_{engine_, &link_, &consumers_};
  const inspect::SyncedByWriter synced_ = [this](uint64_t of) { return SyncedByOwner(of); };
  StepDown step_down_{engine_, synced_, times_.between_tries};
  const Scheduler::TaskId mark_lost_task_;

  // Accessed only by the thread, or by Open before the thread starts.
  std::optional<Session> session_;
  uint64_t generation_ = 0;  // log generation under the previous owner
  bool yields_ = false;      // that owner has stepped down for another process
  LivenessProbe silence_{&place_};
  bool has_reported_failure_ = false;
  std::optional<Presence> owner_presence_;  // tells Open that a shared log has an owner
  std::atomic<bool> has_reported_silence_{false};

  Mutex stop_mutex_;  // serializes Stop
  Thread thread_;
  std::atomic<bool> stops_{false};
  mutable Mutex mutex_;
  CondVar resumed_;
  std::unique_ptr<GuestServer> server_ ABSL_GUARDED_BY(mutex_);  // null in a guest
  std::shared_ptr<SharedMemory> proof_ ABSL_GUARDED_BY(mutex_);  // from the latest owner
};

}  // namespace eventlog::inline v1::internal::multiprocess
