// The set of open topics, for lookups and iteration. TopicManager changes it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "group/memberships.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class TopicState;

// Thread-safe. Consumer groups are notified of each topic change while the lock is held, so they
// see the changes in the same order as this class.
class OpenTopics {
 public:
  using Topics = std::map<std::string, std::shared_ptr<TopicState>, std::less<>>;

  explicit OpenTopics(Memberships* memberships) : memberships_(memberships) {}

  // For a read-only log or a guest, which load a topic's records on first use. Sets the function
  // that Find and ById call before they first return a topic, and calls it for the topics that have
  // a handle already. The other methods may return topics whose records are not loaded yet. Must
  // not run concurrently with a lookup.
  void ReadOnUse(std::function<void(const TopicState&)> read) EVENTLOG_LOCKS(mutex_);

  // Fails with NotFound (kUnknownTopic).
  absl::StatusOr<std::shared_ptr<TopicState>> Find(std::string_view name) const
      EVENTLOG_LOCKS(mutex_);
  // Like Find by name, but also fails if `id` is not 0 and the topic has a different id. That means
  // the topic was deleted and recreated.
  absl::StatusOr<std::shared_ptr<TopicState>> Find(std::string_view name, int32_t id) const
      EVENTLOG_LOCKS(mutex_);
  // Returns null if no topic has this name. Unlike Find, it does not load the topic's records.
  std::shared_ptr<TopicState> Peek(std::string_view name) const;
  // Returns null if no topic has this ID.
  std::shared_ptr<TopicState> ById(int32_t id) const EVENTLOG_LOCKS(mutex_);
  // Checks that the topic belongs to this log and is not deleted. Errors: FailedPrecondition
  // (kWrongLog), NotFound (kUnknownTopic).
  absl::Status CheckContains(const TopicState* topic) const;
  Topics all() const;
  // Returns the topic names, excluding internal topics.
  std::vector<std::string> Names() const;
  // Returns all partitions in checkpoint order: by topic ID, then by partition number.
  std::vector<std::shared_ptr<Partition>> Partitions() const;
  int64_t partition_count() const EVENTLOG_LOCKS(mutex_);
  // Returns the topics that match a pattern of the subscription. The result can change only when
  // changes() does.
  std::vector<std::shared_ptr<TopicState>> Matching(const Subscription& subscription) const;
  int64_t changes() const { return changes_.load(); }
  // Subscribes a group member to topics. Returns the topics that the subscription lists by name.
  // Fails with NotFound (kUnknownTopic).
  absl::StatusOr<std::vector<std::shared_ptr<TopicState>>> Subscribe(
      Membership* member, const Subscription& subscription) const;

  // Makes a new topic, or a topic's added partitions, visible. First calls `prepare` under the
  // lock, so that no consumer can subscribe concurrently. If `prepare` returns false, nothing is
  // published.
  bool Publish(const std::shared_ptr<TopicState>& topic, absl::FunctionRef<bool()> prepare);
  void Remove(const TopicState& topic);
  // Replaces all topics with those that a recovery found.
  void Replace(Topics topics);
  // Removes all topics when the log closes.
  void Clear();

 private:
  void Use(TopicState* topic) const EVENTLOG_LOCKS(mutex_);

  Memberships* const memberships_;
  std::function<void(const TopicState&)> read_;  // null until ReadOnUse
  mutable Mutex mutex_;                          // not held during disk I/O
  Topics topics_ ABSL_GUARDED_BY(mutex_);
  int64_t partition_count_ ABSL_GUARDED_BY(mutex_) = 0;  // of topics_
  std::atomic<int64_t> changes_{1};  // incremented when topics are added or removed
};

absl::Status UnknownTopic(std::string_view name);

}  // namespace eventlog::inline v1::internal
