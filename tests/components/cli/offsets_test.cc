#include "cli/offsets.h"

#include <string>

#include "eventlog/errors.h"
#include "support/catch.h"
#include "support/must.h"
#include "support/temp_dir.h"

namespace eventlog::cli {
namespace {

Log MakeLog(const std::string& path) {
  auto log = test::Must(Log::Open({.directory = path}));
  const auto topic = test::Must(log.OpenTopic("t", {.partitions = 2}));
  for (int i = 0; i < 5; ++i) REQUIRE(topic.Append({.value = "v", .partition = 1}).ok());
  return log;
}

TEST_CASE("LookUpOffsets resolves a position in one partition or in all", "[cli]") {
  const test::TempDir directory;
  Log log = MakeLog(directory / "log");
  const auto all = test::Must(LookUpOffsets(&log, "t", {}, {OffsetArg::Kind::kEnd}));
  REQUIRE(all.size() == 2);
  CHECK(all[0].offset == 0);
  CHECK(all[1].offset == 5);
  const auto one = test::Must(LookUpOffsets(&log, "t", 1, {OffsetArg::Kind::kOffset, 3}));
  REQUIRE(one.size() == 1);
  CHECK(one[0].partition == 1);
  CHECK(one[0].offset == 3);
  const auto nearest = test::Must(LookUpOffsets(&log, "t", {}, {OffsetArg::Kind::kOffset, 3}));
  REQUIRE(nearest.size() == 2);
  CHECK(nearest[0].offset == 0);
  CHECK(nearest[1].offset == 3);
  for (const std::optional<int32_t> partition : {std::optional(0), std::optional<int32_t>()}) {
    CHECK(ReasonOf(LookUpOffsets(&log, "t", partition, {OffsetArg::Kind::kOffset, 6}).status()) ==
          ErrorReason::kBeyondHighWatermark);
  }
  CHECK(ReasonOf(LookUpOffsets(&log, "u", {}, {}).status()) == ErrorReason::kUnknownTopic);
  CHECK(ReasonOf(LookUpOffsets(&log, "t", 2, {}).status()) == ErrorReason::kUnknownPartition);
}

}  // namespace
}  // namespace eventlog::cli
