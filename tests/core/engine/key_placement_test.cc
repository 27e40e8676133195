#include "engine/keys/key_placement.h"

#include <string>

#include "client/handle_access.h"
#include "engine/topics/topic_state.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

TEST_CASE("sampling finds displaced keys in a topic without a growth history", "[engine]") {
  Log log = OpenLog({.memory = true});
  const Topic topic =
      *log.CreateTopic("t", {.partitions = 2, .cleanup_policy = CleanupPolicy::kCompact});
  // All keys are in partition 0 if the topic had one partition when they were written.
  const bool has_grown = GENERATE(false, true);
  for (int i = 0; i < 20; ++i) {
    const std::string key = std::to_string(i);
    REQUIRE(topic.Append({.key = key, .partition = has_grown ? 0 : kAnyPartition}).ok());
  }
  internal::KeyPlacement* const placement = internal::HandleAccess::State(topic)->key_placement();
  CHECK(placement->MayHaveDisplacedKeys(/*count=*/2, /*max_former_count=*/1) == has_grown);
}

}  // namespace
}  // namespace eventlog::test
