#include "segment/key_summary.h"

#include <map>
#include <random>

#include "core/format/fixtures.h"
#include "core/segment/segment_fixture.h"
#include "io/durable_file.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using Ages = std::vector<std::size_t>;

TEST_CASE("a key summary lookup finds entries that overflowed from their hash page into the next",
          "[segment]") {
  std::mt19937_64 random(3);
  const std::size_t most_segments_of_key = GENERATE(1u, 63u, 2000u);
  std::map<uint64_t, Ages> model = {{0, {0}}, {UINT64_MAX << 16, {0, 1}}};
  while (model.size() < 200) {
    Ages& ages = model[random() >> 16 << 16];
    for (std::size_t age = random() % most_segments_of_key; age < most_segments_of_key; ++age) {
      ages.push_back(age);
    }
  }
  std::vector<uint64_t> entries;
  for (const auto& [hash, ages] : model) {
    for (const std::size_t age : ages) entries.push_back(hash + age);
  }
  SegmentFixture fixture;
  const std::string bytes =
      internal::EncodeKeySummary(std::vector<uint64_t>(2000), entries, fixture.seed);
  REQUIRE(internal::ReplaceFile(&fixture.memory, "/p/s", bytes).ok());
  const auto summary = internal::KeySummary::Open(&fixture.files, "/p/s", fixture.seed);
  REQUIRE(summary.ok());
  const auto find = [&](uint64_t hash) {
    Ages ages;
    const absl::Status found = (*summary)->Find({hash, 0}, [&](std::size_t age) {
      ages.push_back(age);
      return true;
    });
    REQUIRE(found.ok());
    return ages;
  };
  for (const auto& [hash, ages] : model) REQUIRE((find(hash + 0xFFFF) == ages));
  for (int i = 0; i < 200; ++i) {
    fixture.disk.ResetCounts();
    REQUIRE(find(random()).empty());
    REQUIRE(fixture.disk.Count("ReadAt") <= 20);  // out of up to 4,000 pages
  }
}

}  // namespace
}  // namespace eventlog::test
