#include "format/growth_history.h"

#include <string>
#include <vector>

#include "support/catch.h"

namespace eventlog::inline v1::internal {
namespace {

std::vector<Growth> Stored(const std::vector<Growth>& history) {
  CatalogTopic topic;
  SetGrowthHistory(history, &topic);
  return GrowthHistoryOf(topic);
}

// Each partition takes ten bytes.
Growth GrowthFrom(int32_t partitions) {
  return {1, partitions + 1,
          std::vector<int64_t>(static_cast<std::size_t>(partitions), 100'000'000)};
}

TEST_CASE("malformed entries of a growth history are skipped", "[format]") {
  for (const std::string entry :
       {"", "1:2", "1:2:3:4", "x:2:3", "1:x:3", "1:2:", "1:3:4,x", "1:2:3,4", "1:-2:3"}) {
    CAPTURE(entry);
    CatalogTopic topic;
    topic.configs.emplace_back(kGrowthHistoryKey, "1:2:10;" + entry + ";3:5:20,7");
    CHECK((GrowthHistoryOf(topic) == std::vector<Growth>{{1, 2, {10}}, {3, 5, {20, 7}}}));
  }
}

TEST_CASE("a growth history above 64 KiB loses its oldest entries, but never the newest",
          "[format]") {
  const std::vector<Growth> newest = {GrowthFrom(3001), GrowthFrom(3002)};
  CHECK((Stored({GrowthFrom(1), GrowthFrom(3000), newest[0], newest[1]}) == newest));
  CHECK((Stored({GrowthFrom(1), GrowthFrom(7000)}) == std::vector{GrowthFrom(7000)}));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
