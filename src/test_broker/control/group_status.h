// Describes a group in the same terms for the classic, consumer and share protocols.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/engine.h"
#include "eventlog/record.h"
#include "kafka/groups/groups.h"
#include "kafka/request/exchange.h"

namespace eventlog::inline v1::kafka {

struct GroupStatus {
  struct Member {
    std::string id = {};
    std::optional<ClientIdentity> client = {};  // nullopt for an in-process consumer
    std::vector<TopicPartition> partitions = {};
  };
  std::vector<Member> members = {};
  std::set<std::string> topics = {};  // the topics that members subscribe to or are assigned
  bool is_stable = false;             // no rebalance is in progress
  bool is_share_group = false;
};

// Returns a status without members if there is no such group. Call it on the event loop thread.
GroupStatus StatusOfGroup(internal::Engine* engine, Groups* groups, const std::string& name);

}  // namespace eventlog::inline v1::kafka
