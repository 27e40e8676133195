// Holds the group commit of a shared log's owner.
#pragma once

#include <string>

#include "client/handle_access.h"
#include "engine/engine.h"
#include "engine/topics/topic_manager.h"

namespace eventlog::test {

// Blocks the commit once it has begun an atomic write to the topic, as a slow fsync would.
class BlockedCommits {
 public:
  BlockedCommits(const Log& owner, const std::string& topic)
      : scope_(internal::HandleAccess::State(owner)->topic_manager()->unpublished(), {topic}) {}

 private:
  const internal::UnpublishedTopics::Scope scope_;
};

}  // namespace eventlog::test
