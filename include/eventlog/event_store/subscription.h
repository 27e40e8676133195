// Follows the events of a store, for projections and process managers. See event_store.h.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/event_store/event.h"
#include "eventlog/log.h"

namespace eventlog::inline v1 {
namespace event_store_internal {
class Subscriber;
}  // namespace event_store_internal

// Options of EventStore::Subscribe.
struct SubscriptionOptions {
  // The consumer group that stores the checkpoint. One subscription with this name can be open at a
  // time, in all processes and stores of the log. Empty (default): nothing can be committed.
  std::string name = {};
  // The events to return. Erasure notices are always returned. Default: all events.
  EventQuery query = {};
  // The checkpoint to continue from, if the projection keeps it itself or is rebuilt. It replaces
  // the committed checkpoint. Not set: the committed checkpoint, or else kStartPosition.
  std::optional<int64_t> after = {};
  // A poll ends with the commit in which it reaches this number of events. Default 1000; 1 or more.
  int64_t max_poll_events = 1000;
};

// Returns the matching events in order, first the stored ones and then new ones. Not thread-safe,
// except for Wakeup. It can be moved while no method runs, and may outlive its store and its Log.
// The destructor closes it. Methods have the common errors of EventStore.
//
//     EVENTLOG_ASSIGN_OR_RETURN(auto subscription, store.Subscribe({.name = "sales"}));
//     for (eventlog::EventPage page;;) {  // Wakeup or Log::Close ends the loop
//       EVENTLOG_RETURN_IF_ERROR(subscription.Poll(absl::InfiniteDuration(), &page));
//       for (const eventlog::EventView& event : page) {
//         if (!event.erasure()) std::cout << event.type() << '\n';
//       }
//       EVENTLOG_RETURN_IF_ERROR(subscription.Commit());  // also after an empty page
//     }
//
// After a crash, the events since the last Commit are delivered again. If you keep the checkpoint
// in a database, pass it as `after`. Still call Commit, because EventStore::WaitFor sees only the
// checkpoint in the log. In each transaction, check that the database still contains your previous
// checkpoint, and roll back if it does not: another process can take over the subscription while
// yours is suspended.
class EventSubscription {
 public:
  EventSubscription();  // closed
  ~EventSubscription();
  EventSubscription(EventSubscription&&) noexcept;
  EventSubscription& operator=(EventSubscription&&) noexcept;

  // Refills `page` with the next events, and advances the checkpoint. The page never ends inside a
  // commit. Waits up to `timeout` if nothing was appended. Returns an empty page early if only
  // events that do not match were appended, so that the caller can commit the new checkpoint.
  // While that keeps happening, it first pauses for up to 20 ms of the timeout, so that it does
  // not slow the writers.
  // Cancelled (kWokenUp). After an error the page is empty and the checkpoint is unchanged.
  //
  // A subscription can lose its name in a failover (see Consumer::CheckMembership). Its commits are
  // then rejected, and Poll resumes at the committed checkpoint. FailedPrecondition (kGroupActive):
  // another subscription has taken the name, or `after` or Seek has set the checkpoint; the
  // subscription has stopped.
  [[nodiscard]] absl::Status Poll(absl::Duration timeout, EventPage* page);
  // As Consumer::Wakeup.
  void Wakeup();
  // As Consumer::ReadyFd. It is also readable if only events that do not match were appended.
  [[nodiscard]] absl::StatusOr<int> ReadyFd();
  // Makes the next Poll return the events after `checkpoint`. Commits nothing. OutOfRange.
  [[nodiscard]] absl::Status Seek(int64_t checkpoint);
  // Returns the position up to which Poll has returned all matching events. Does not block.
  [[nodiscard]] int64_t checkpoint() const;
  // Stores checkpoint() durably, unless it is stored already. Errors and blocking as
  // Consumer::Commit; kNoGroup: the subscription has no name.
  [[nodiscard]] absl::Status Commit();
  // Adds the commit of checkpoint() to `batch`, so that it is stored atomically with the results of
  // the events. FailedPrecondition (kNoGroup). Does not block.
  [[nodiscard]] absl::Status CommitIn(WriteBatch* batch) const;
  // Releases the name, without a commit. Errors and blocking as Consumer::Close.
  [[nodiscard]] absl::Status Close();

 private:
  friend class EventStore;
  std::unique_ptr<event_store_internal::Subscriber> state_;
};

}  // namespace eventlog::inline v1
