// Applies events to the view of a projection, for as long as it holds the projection's name. After
// an error of the log or the database, the caller starts a new one, which loads the checkpoint.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "event_store/subscriber.h"
#include "eventlog/projection.h"

namespace eventlog::inline v1::event_store_internal {

// Not thread-safe, except for Wakeup.
class ViewUpdater {
 public:
  struct Progress {
    int64_t events = 0;
    int64_t skipped = 0;
    absl::Status handler_error = {};  // the next Update tries the same event again
    bool is_final = false;            // the projection must stop because of handler_error
  };

  // `options` must outlive this object.
  ViewUpdater(std::shared_ptr<Store> store, const ProjectionOptions& options);

  // Acquires the name, and loads the checkpoint.
  absl::Status Start();
  // Continues an unnamed projection, whose checkpoint is stored nowhere.
  absl::Status Seek(int64_t checkpoint) { return subscriber_.Seek(checkpoint); }
  // Waits up to `wait` for the next page, and applies it in one transaction.
  absl::StatusOr<Progress> Update(absl::Duration wait);
  bool HoldsName() const { return subscriber_.HoldsName(); }
  void Wakeup() { subscriber_.Wakeup(); }
  int64_t checkpoint() const { return subscriber_.checkpoint(); }

 private:
  // A name is a group of the log, so the projection would stand by for one of another store.
  absl::Status CheckNameIsFree() const;
  // Returns the event that a handler has failed to apply, or null.
  const EventView* ApplyPage(WriteBatch* batch, Progress* progress);
  void AddDeadLetter(const EventView& event, const absl::Status& why, WriteBatch* batch);
  void HandleFailure(const EventView& event, Progress* progress);
  absl::Status Commit(WriteBatch* batch, bool has_transaction);

  const std::shared_ptr<Store> store_;
  const ProjectionOptions& options_;
  const std::string checkpoint_name_;  // in the database
  const bool has_group_;               // a read-only log has none
  Subscriber subscriber_;
  Topic dead_letters_;
  EventPage page_;
  int64_t stored_ = kStartPosition;  // the checkpoint in the database
  int64_t before_ = INT64_MAX;       // the next page ends before the commit that has failed
  std::map<int64_t, absl::Status> rejected_;  // the events of the next page to skip, by position
};

}  // namespace eventlog::inline v1::event_store_internal
