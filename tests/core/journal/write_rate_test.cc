#include "engine/maintenance/write_rate.h"

#include "support/catch.h"

namespace eventlog::internal {
namespace {

constexpr int64_t kRoom = 32 << 20;
constexpr int64_t kSecondNs = 1'000'000'000;

TEST_CASE("WriteRate admits a quarter of the space at once, and never all of it", "[journal]") {
  const WriteRate rate(kRoom, kSecondNs);
  CHECK(rate.DueNs(kRoom / 4) == 0);
  CHECK(rate.DueNs(kRoom / 4 + 4096) > 0);
  CHECK(rate.DueNs(kRoom - 1) == std::nullopt);  // not for centuries
  CHECK(rate.DueNs(kRoom) == std::nullopt);
  CHECK(WriteRate(0, kSecondNs).DueNs(0) == std::nullopt);
}

TEST_CASE("WriteRate admits two thirds of the space in the expected time", "[journal]") {
  const WriteRate rate(kRoom, kSecondNs);
  CHECK(rate.DueNs(kRoom * 65 / 100) < kSecondNs);
  CHECK(rate.DueNs(kRoom * 68 / 100) > kSecondNs);
}

TEST_CASE("WriteRate delays a block briefly even if a checkpoint takes ten times as long",
          "[journal]") {
  const WriteRate rate(kRoom, kSecondNs);
  int64_t longest_ns = 0;
  for (int64_t bytes = 0; *rate.DueNs(bytes) < 10 * kSecondNs; bytes += 4096) {
    longest_ns = std::max(longest_ns, *rate.DueNs(bytes + 4096) - *rate.DueNs(bytes));
  }
  CHECK(longest_ns > 0);
  CHECK(longest_ns < kSecondNs / 40);
}

}  // namespace
}  // namespace eventlog::internal
