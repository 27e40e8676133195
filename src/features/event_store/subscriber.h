// Implements EventSubscription. It reads through a PageReader. Its Consumer only holds the group,
// commits, and waits for new records.
#pragma once

#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

// Returns the checkpoint that the group has committed, or kStartPosition.
absl::StatusOr<int64_t> CommittedCheckpoint(Store* store, std::string_view name);

class Subscriber {
 public:
  Subscriber(std::shared_ptr<Store> store, SubscriptionOptions options)
      : store_(std::move(store)), options_(std::move(options)) {}

  absl::Status Start();
  absl::Status Poll(absl::Duration timeout, EventPage* page);
  void Wakeup();
  absl::StatusOr<int> ReadyFd();
  absl::Status Seek(int64_t checkpoint);
  int64_t checkpoint() const { return checkpoint_; }
  bool HoldsName() const { return !options_.name.empty() && consumer_.CheckMembership().ok(); }
  absl::Status Commit();
  absl::Status CommitIn(WriteBatch* batch) const;
  absl::Status Close();
  bool is_closed() const { return is_closed_; }

 private:
  absl::Status ReadNext(absl::Duration deadline, EventPage* page);
  // Makes the descriptor of ReadyFd reflect the checkpoint.
  absl::Status UpdateReadiness();
  absl::Status AwaitRecord(int64_t offset, absl::Duration timeout);
  // If the subscription has lost its name, rejoins at the committed checkpoint, or fails for good.
  absl::Status KeepName();
  absl::StatusOr<TopicPartitionOffset> OffsetToCommit() const;

  const std::shared_ptr<Store> store_;
  const SubscriptionOptions options_;
  std::vector<RecordSelector> selectors_;  // point into options_
  Consumer consumer_;
  int64_t checkpoint_ = kStartPosition;
  int64_t committed_ = kStartPosition;
  bool is_positioned_ = options_.after.has_value();  // the application has set the checkpoint
  absl::Duration idle_pause_;  // grows while polls find only events that do not match
  bool has_ready_fd_ = false;
  bool is_stale_ = false;  // it has rejoined, but has not loaded the committed checkpoint yet
  absl::Status stopped_;
  bool is_closed_ = false;
  std::atomic<bool> is_woken_{false};
};

}  // namespace eventlog::inline v1::event_store_internal
