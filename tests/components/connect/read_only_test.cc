// Tests of connectors on a read-only log, while a writer has the same log open.
#include <memory>
#include <string>
#include <vector>

#include "components/connect/systems.h"
#include "eventlog/connector.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

// A log with five records.
Log Filled(const std::string& directory) {
  Log log = *Log::Open({.directory = directory});
  const Topic topic = *log.OpenTopic("numbers");
  for (int i = 0; i < 5; ++i) REQUIRE(topic.Append({.value = std::to_string(i)}).ok());
  return log;
}

struct Pair {
  const TempDir directory;
  Log writer = Filled(directory / "log");
  Log reader = *Log::Open({.directory = directory / "log", .open_mode = OpenMode::kReadOnly});
  Target target;
};

TEST_CASE("a sink runs on a read-only log if its target stores the offsets") {
  Pair pair;
  pair.target.offsets.emplace();
  for (int i = 0; i < 2; ++i) {
    Connector sink = *Connector::Start(pair.reader, std::make_unique<TargetTask>(&pair.target),
                                       {.name = "sink", .topics = {"numbers"}});
    REQUIRE(sink.CatchUp(absl::Seconds(30)) == absl::OkStatus());
    CHECK(sink.Describe().lag == 0);
    CHECK(sink.Describe().state == ConnectorDescription::State::kRunning);
  }
  CHECK(pair.target.Values() == std::vector<std::string>{"0", "1", "2", "3", "4"});
  CHECK(pair.writer.ListGroups()->empty());
}

TEST_CASE("a sink on a read-only log fails if its target stores no offsets") {
  Pair pair;
  Connector sink = *Connector::Start(pair.reader, std::make_unique<TargetTask>(&pair.target),
                                     {.name = "sink", .topics = {"numbers"}});
  const absl::Status late = sink.CatchUp(absl::Seconds(1));
  CHECK_THAT(late.ToString(), Catch::Contains("target system does not store offsets"));
  CHECK(pair.target.rows.empty());
}

TEST_CASE("a source cannot be started on a read-only log") {
  Pair pair;
  Origin origin;
  const auto source =
      Connector::Start(pair.reader, std::make_unique<OriginTask>(&origin), {.name = "source"});
  CHECK(ReasonOf(source.status()) == ErrorReason::kReadOnly);
}

}  // namespace
}  // namespace eventlog::test
