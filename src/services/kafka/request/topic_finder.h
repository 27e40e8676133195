// Finds topics by the names and ids that clients use.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "engine/topics/topic_state.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/wire.h"

namespace eventlog::inline v1::kafka {

// Checks the leader epoch that a client sent: kFencedLeaderEpoch if it is older than the current
// one, kUnknownLeaderEpoch if it is newer. A negative epoch skips the check.
inline ErrorCode CheckLeaderEpoch(const internal::Partition& partition, int32_t known) {
  const int32_t epoch = partition.leader_epoch();
  if (known < 0 || known == epoch) return ErrorCode::kNone;
  return known < epoch ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch;
}

// Thread-safe.
class TopicFinder {
 public:
  // `keeps_ids` enables KeepId and KeepIds, for a test broker.
  explicit TopicFinder(internal::Engine* engine, bool keeps_ids = false)
      : engine_(engine), keeps_ids_(keeps_ids) {}

  // The result of a lookup: a topic or an error code.
  struct Found {
    std::shared_ptr<internal::TopicState> topic = {};
    ErrorCode error_code = ErrorCode::kNone;

    // Returns kNone if the topic was found and has this partition, otherwise the error code.
    ErrorCode Check(int32_t partition) const;
  };
  // Returns all topics that clients see, including the internal topics that Kafka also has.
  std::vector<std::string> Names() const;
  Found ByName(std::string_view name) const;
  Found ById(const Uuid& id) EVENTLOG_LOCKS(ids_mutex_);
  // Whether the topic is internal. Clients cannot modify internal topics.
  static bool IsInternal(const internal::TopicState& topic);
  // Returns `found`, or kInvalidTopic if it is internal. For requests that modify records.
  static Found ToChange(Found found);
  // For messages that identify a topic by name in old versions and by id in new ones.
  template <typename Topic>
  Found Find(const Topic& topic) EVENTLOG_LOCKS(ids_mutex_) {
    return topic.name.empty() ? ById(topic.topic_id) : ByName(topic.name);
  }
  // Returns the name of the topic that an element of a message identifies. Returns nullopt for an
  // unknown id, and if the element identifies nothing.
  template <typename Element>
  std::optional<std::string> NameOf(const Element& element) EVENTLOG_LOCKS(ids_mutex_) {
    std::optional<std::string> name;
    if constexpr (std::is_same_v<Element, std::string>) return element;
    if constexpr (requires { element.topic_name; }) return element.topic_name;
    if constexpr (requires { element.name; }) name = element.name;
    if (name.has_value() && !name->empty()) return name;
    if constexpr (requires { element.topic_id; }) {
      if (const auto topic = ById(element.topic_id).topic) return *topic->name();
    }
    return std::nullopt;
  }

  // Returns the topic's Kafka id. A topic that is deleted and recreated has a different id.
  Uuid IdOf(const internal::TopicState& topic) const EVENTLOG_LOCKS(ids_mutex_);
  // Makes the next topic with this name, or with each name, inherit the id that clients have seen.
  // Some clients never follow a name to a new id.
  void KeepId(const std::string& name) EVENTLOG_LOCKS(ids_mutex_);
  void KeepIds() EVENTLOG_LOCKS(ids_mutex_);

 private:
  struct ShownId {
    Uuid id = {};
    Uuid stored_id = {};  // that of the topic in the log
    bool is_inherited_next = false;
  };

  internal::Engine* const engine_;
  const bool keeps_ids_;
  mutable internal::Mutex ids_mutex_;
  mutable std::map<std::string, ShownId> ids_ ABSL_GUARDED_BY(ids_mutex_);  // by name
  internal::Mutex mutex_;
  std::map<std::string, std::weak_ptr<internal::TopicState>> by_id_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka
