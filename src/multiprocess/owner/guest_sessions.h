// The session connections of all guests. It applies their reports and sends their notifications.
// After a failover, it also waits for the previous owner's guests to reconnect.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/time/time.h"
#include "engine/engine.h"
#include "format/sync_proof.h"
#include "io/presence.h"
#include "multiprocess/owner/job_dispatcher.h"
#include "multiprocess/owner/polled_channel.h"
#include "multiprocess/owner/served_guest.h"

namespace eventlog::inline v1::internal::multiprocess {

// The parts of the server that GuestSessions uses. They must outlive it.
struct SessionsEnvironment {
  Engine* engine = nullptr;
  Event* changes_wake = nullptr;     // when it is set, call NoteChange
  Event* jobs_wake = nullptr;        // when it is set, call NoteJobs
  Scheduler::TaskId after_exit = 0;  // scheduled when a session ends
  const SyncProof* proof = nullptr;
  int proof_descriptor = -1;
  std::atomic<int64_t>* count = nullptr;  // receives the number of sessions
};

// Guarded by the GuestServer's lock. Times are on the system's monotonic clock.
class GuestSessions {
 public:
  explicit GuestSessions(const SessionsEnvironment& environment);

  // Calls `resume` once the previous owner's guests have reconnected, or at `deadline`.
  void AwaitReconnects(absl::Duration deadline, std::function<void()> resume);
  bool awaits_reconnects() const { return awaited_.has_value(); }
  int64_t size() const { return std::ssize(by_guest_); }

  void Add(PolledChannel channel, Hello hello);
  // Handles a connection that the poller has reported. Returns false if it is not a session.
  bool Read(uint64_t id);
  // Returns null if the guest has no session. So it is for a request of this process itself, which
  // was a guest when the call began. The result stays valid while the guest is paused.
  ServedGuest* Find(int64_t guest) const;
  void NoteChange();
  void NoteJobs() { jobs_.NoteChange(); }

  // Postpones the guest's reports, and the end of its session, until the matching Resume. Its
  // partitions and jobs must not go to another consumer while a request uses them.
  void Pause(int64_t guest) { paused_.push_back(guest); }
  void Resume(int64_t guest);

  // Returns when to call Step, which sends the notifications.
  absl::Duration due() const {
    return changed_.empty() ? std::min({jobs_.due(), next_reconnect_check_, next_join_retry_})
                            : -absl::InfiniteDuration();
  }
  void Step(absl::Duration now);
  // Ends all sessions. `successor` is as in Notification.
  void Clear(int64_t successor);

 private:
  struct Connection {
    PolledChannel channel;
    const int64_t guest;
    std::optional<Hello> hello;               // set until it has been applied
    std::unique_ptr<ServedGuest> state = {};  // null until then
  };

  bool IsPaused(int64_t guest) const {
    return std::find(paused_.begin(), paused_.end(), guest) != paused_.end();
  }
  void Process(Connection* connection);
  void Welcome(Connection* connection);
  void Drop(Connection* connection);
  void CheckReconnects(absl::Duration now);

  const SessionsEnvironment server_;
  JobDispatcher jobs_;
  std::map<uint64_t, Connection> connections_;  // by ID
  std::map<int64_t, Connection*> by_guest_;     // those that have a state
  std::set<int64_t> changed_;                   // guests that may have a notification
  absl::Duration next_join_retry_ = absl::InfiniteDuration();
  std::vector<int64_t> paused_;   // one entry for each Pause
  std::set<uint64_t> postponed_;  // connections of paused guests that have input

  // Set while the previous owner's guests are awaited.
  std::optional<Presence> awaited_;
  std::set<int64_t> reconnected_;
  absl::Duration reconnect_deadline_;
  absl::Duration next_reconnect_check_ = absl::InfiniteDuration();
  std::function<void()> resume_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
