#include "kafka/request/state_topic.h"

#include <map>
#include <string>

#include "client/handle_access.h"
#include "engine/offsets/offset_records.h"
#include "eventlog/log.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

using Values = std::map<std::string, std::string>;

Values Load(StateTopic* state) {
  Values values;
  const auto note = [&](std::string_view key, std::string_view value) {
    values[std::string(key)] = std::string(value);
    return absl::OkStatus();
  };
  REQUIRE(state->Load(note).ok());
  return values;
}

}  // namespace

TEST_CASE("a StateTopic keeps the newest value of each key across restarts", "[kafka]") {
  const test::TempDir directory;
  const LogOptions options = {.directory = directory.path()};
  {
    Log log = *Log::Open(options);
    const auto engine = internal::HandleAccess::State(log);
    StateTopic state(engine.get(), "__acls");
    CHECK(Load(&state).empty());
    REQUIRE(state.Put("a", "1").ok());
    REQUIRE(state.Put("b", "2").ok());
    REQUIRE(state.Put("a", "3").ok());
    REQUIRE(state.Remove("b").ok());
    const internal::OffsetCommits commits = {"shop", {{"orders", 0, 7}}};
    REQUIRE(state.PutWith({&commits, 1}, "c", "4").ok());
    CHECK(Load(&state) == Values{{"a", "3"}, {"c", "4"}});
  }
  Log log = *Log::Open(options);
  const auto engine = internal::HandleAccess::State(log);
  StateTopic state(engine.get(), "__acls");
  CHECK(state.HasChanged());
  CHECK(Load(&state) == Values{{"a", "3"}, {"c", "4"}});
  CHECK_FALSE(state.HasChanged());
  const auto committed = engine->offsets()->Committed("shop");
  REQUIRE(committed.size() == 1);
  CHECK(committed[0].offset == 7);
  // Simulate a replica, where another process writes the topic.
  REQUIRE(StateTopic(engine.get(), "__acls").Put("a", "5").ok());
  CHECK(state.HasChanged());
  REQUIRE(state.Put("a", "6").ok());
  CHECK_FALSE(state.HasChanged());
}

}  // namespace eventlog::kafka
