// The topics that are open. Whoever needs to find one, or to do something for each partition, needs
// this and not the Engine.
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

// Thread-safe. The groups are told of each change under the same lock, so they see what this has.
class OpenTopics {
 public:
  using Topics = std::map<std::string, std::shared_ptr<TopicState>, std::less<>>;

  explicit OpenTopics(Memberships* memberships) : memberships_(memberships) {}

  // For a log that is only read: calls `read` before Find or ById returns a topic for the first
  // time. Topics from the other functions may lack their records then. Call it before any of those.
  void ReadOnUse(std::function<void(const TopicState&)> read) { read_ = std::move(read); }

  // NotFound (kUnknownTopic).
  absl::StatusOr<std::shared_ptr<TopicState>> Find(std::string_view name) const;
  // NotFound also if it has another id, unless that is 0: the one that was meant is deleted.
  absl::StatusOr<std::shared_ptr<TopicState>> Find(std::string_view name, int32_t id) const;
  // Null when there is none.
  std::shared_ptr<TopicState> ById(int32_t id) const;
  Topics all() const;
  // Without the log's own.
  std::vector<std::string> Names() const;
  // Of all topics, by the topic's id and the partition's number, as checkpoints list them.
  std::vector<std::shared_ptr<Partition>> Partitions() const;
  // Those that match a pattern of the subscription, and when there may be others.
  std::vector<std::shared_ptr<TopicState>> Matching(const Subscription& subscription) const;
  int64_t changes() const { return changes_.load(); }
  // Lets a member of a group follow topics. Returns those that the subscription names. NotFound
  // (kUnknownTopic).
  absl::StatusOr<std::vector<std::shared_ptr<TopicState>>> Subscribe(
      Membership* member, const Subscription& subscription) const;

  // Shows a topic that is new or has more partitions. First calls `prepare`, while nobody can
  // subscribe; if it returns false, nothing is shown.
  bool Show(const std::shared_ptr<TopicState>& topic, absl::FunctionRef<bool()> prepare);
  void Remove(const TopicState& topic);
  // What a recovery has found.
  void Replace(Topics topics);
  // When the log closes.
  void Clear();

 private:
  void Use(TopicState* topic) const ABSL_LOCKS_EXCLUDED(mutex_);

  Memberships* const memberships_;
  std::function<void(const TopicState&)> read_;  // null unless the log is only read
  mutable Mutex mutex_;                          // not held during disk I/O
  Topics topics_ ABSL_GUARDED_BY(mutex_);
  std::atomic<int64_t> changes_{1};  // rises when topics come and go
};

absl::Status UnknownTopic(std::string_view name);

}  // namespace eventlog::inline v1::internal
