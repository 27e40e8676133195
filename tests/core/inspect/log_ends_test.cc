#include "inspect/log_ends.h"

#include "eventlog/log.h"
#include "support/catch.h"
#include "support/must.h"
#include "support/temp_dir.h"

namespace eventlog::inspect {
namespace {

TEST_CASE("LogEnds returns the end offset and lag of existing partitions only", "[inspect]") {
  const test::TempDir directory;
  auto log = test::Must(Log::Open({.directory = directory / "log"}));
  const auto topic = test::Must(log.OpenTopic("t", {.partitions = 2}));
  for (int i = 0; i < 5; ++i) REQUIRE(topic.Append({.value = "v", .partition = 1}).ok());
  REQUIRE(log.Close().ok());
  const auto stored = test::Must(StoredLog::Read(FileSystem::Posix(), directory / "log"));
  LogEnds ends(&stored);
  CHECK(ends.Find({"t", 0}).value() == 0);
  CHECK(ends.Find({"t", 1}).value() == 5);
  CHECK(ends.Find({"t", 1}).value() == 5);
  CHECK_FALSE(ends.Find({"t", 2}).value().has_value());
  CHECK_FALSE(ends.Find({"elsewhere", 0}).value().has_value());
  CHECK(ends.Lag({"t", 1, 2}).value() == 3);
  CHECK(ends.Lag({"t", 1, 9}).value() == 0);
  CHECK_FALSE(ends.Lag({"elsewhere", 0, 9}).value().has_value());
}

}  // namespace
}  // namespace eventlog::inspect
