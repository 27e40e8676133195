// The state that the handles of one open event store share.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "event_store/own_views.h"
#include "event_store/reservations.h"
#include "event_store/snapshots.h"
#include "event_store/store_view.h"
#include "eventlog/clock.h"
#include "eventlog/event_store.h"

namespace eventlog::inline v1::event_store_internal {

class ErasureTimer;

// Thread-safe.
class Store {
 public:
  Store(const Log& log, const TopicDescription& description, ManagedTopic topic,
        absl::Duration retry_timeout)
      : log_(log.NewHandle()),
        name_(description.name),
        id_(description.topic_id),
        topic_(std::move(topic)),
        retry_timeout_(retry_timeout) {}

  // Null if the handle is not open.
  static const std::shared_ptr<Store>& Of(const EventStore& handle) { return handle.state_; }

  Log& log() { return log_; }
  Clock* clock() const { return log_.options().clock; }
  const std::string& name() const { return name_; }
  const std::string& id() const { return id_; }
  // Whether both come from one open log, whose handles share its options. A restored copy has the
  // same ID.
  bool IsSameAs(const Store& other) const {
    return id_ == other.id_ && &log_.options() == &other.log_.options();
  }
  const ManagedTopic& topic() const { return topic_; }
  absl::Duration retry_timeout() const { return retry_timeout_; }
  Snapshots& snapshots() { return snapshots_; }
  CacheTopic& cache() { return cache_; }
  Reservations& reservations() { return reservations_; }
  const std::shared_ptr<OwnViews>& own_views() const { return own_views_; }
  // Null if the log is closed.
  std::shared_ptr<ErasureTimer> timer() const { return timer_.lock(); }
  // Shares the timer and the views of the store that this log has opened first. Call it before the
  // store is returned to the application.
  void Join(const std::shared_ptr<ErasureTimer>& timer, const Store& first) {
    timer_ = timer;
    if (&first != this) own_views_ = first.own_views_;
  }
  // See ViewTracker::Current.
  absl::StatusOr<StoreView> View(int64_t commit_end = 0) { return views_.Current(commit_end); }

 private:
  Log log_;
  const std::string name_;
  const std::string id_;
  const ManagedTopic topic_;
  const absl::Duration retry_timeout_;
  CacheTopic cache_{&log_, name_};
  Snapshots snapshots_{topic_, &cache_, id_};
  Reservations reservations_{&cache_};
  ViewTracker views_{log_, topic_};
  std::shared_ptr<OwnViews> own_views_ = std::make_shared<OwnViews>();
  std::weak_ptr<ErasureTimer> timer_;  // it may own this store
};

}  // namespace eventlog::inline v1::event_store_internal
