// Prevents starvation. With optimistic concurrency alone, the fastest writer wins every conflict,
// so a slow handler or a guest might never commit. A command that keeps losing therefore publishes
// a reservation of its queries. Writers in all processes wait for the earlier reservations that
// their events match, and erasures wait for all of them.
//
// Reservations affect only the timing of commits, never their conditions. So errors are ignored,
// and a reservation that is not released in time, as after a kill, is skipped.
//
// A command reserves after 20 ms of conflicting attempts, or after erasures have repeatedly
// restarted its reads. If its process is killed, the writers continue after at most 100 ms plus
// four times the duration of its handler.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/functional/function_ref.h"
#include "event_store/cache_topic.h"
#include "eventlog/event_store.h"

namespace eventlog::inline v1::event_store_internal {

// The offset of a reservation's record. A writer without one comes after all that exist.
using Ticket = int64_t;
inline constexpr Ticket kNoTicket = INT64_MAX;

// Thread-safe. Uses the system clock, because it waits for real threads.
class Reservations {
 public:
  // `cache` must outlive this object.
  explicit Reservations(CacheTopic* cache) : cache_(cache) {}

  // `attempt` is how long the command's last attempt took. Blocks for an fsync.
  Ticket Reserve(const std::vector<EventCondition>& conditions, absl::Duration attempt);
  // These accept kNoTicket.
  void Release(Ticket ticket);
  void ReleaseIn(WriteBatch* batch, Ticket ticket);
  void AwaitTurn(Ticket ticket, const std::vector<NewEvent>& events) EVENTLOG_LOCKS(mutex_);
  void AwaitAll() EVENTLOG_LOCKS(mutex_);

 private:
  using Terms = std::vector<uint64_t>;  // sorted hashes
  struct Reservation {
    absl::Duration timeout;  // of its turn
    absl::Time expiry;       // when its turn has ended even if all earlier ones have timed out
    std::vector<Terms> selectors;
  };

  // Reads the new reservations.
  void Refresh() EVENTLOG_LOCKS(mutex_);
  void Apply(const RecordView& stored) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Await(Ticket ticket, absl::FunctionRef<bool(const Reservation&)> blocks)
      EVENTLOG_LOCKS(mutex_);
  // Polls less often the more reservations are `waiting` ahead of the caller.
  void AwaitRelease(Ticket other, absl::Duration timeout, std::size_t waiting)
      EVENTLOG_LOCKS(mutex_);

  CacheTopic* const cache_;
  internal::Mutex mutex_;
  int64_t read_upto_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<Ticket, Reservation> active_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::event_store_internal
