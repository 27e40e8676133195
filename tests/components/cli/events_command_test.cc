// The `events` commands.
#include "components/cli/tool.h"
#include "components/event_store/stores.h"
#include "eventlog/json_serde.h"
#include "eventlog/testing/manual_clock.h"

namespace eventlog::test {
namespace {

struct Placed {
  static constexpr std::string_view kType = "Placed";
  int64_t cents = 0;
  NLOHMANN_DEFINE_TYPE_INTRUSIVE(Placed, cents)
  using Serde = JsonSerde<Placed>;
};

struct StoreWithHistory {
  // The store has commits, binary names, an erasure, hidden events and the gap of a restore.
  StoreWithHistory() {
    {
      OpenStore open({.directory = root / "old"});
      Must(open.store.Append({EncodeEvent("order-1", Placed{5}),
                              {"\xff",
                               "T",
                               "\xfe",
                               {"t", "\x80"},
                               kAnyVersion,
                               3,
                               Headers({{"k", "1"}, {"k", BytesView()}}),
                               absl::FromUnixMillis(7)},
                              {"gone", "T", "SECRET"}},
                             {"first"}));
      Must(open.store.Append({}, {"empty"}));
      open.Erase({.stream = "gone"});
      Must(open.log.Backup(root / "backup"));
    }
    Must(Log::Restore(root / "backup", directory));
    const OpenStore open({.directory = directory});
    open.Add("order-2", "{}", {"t"}, "second");
    open.Add("hidden", "SECRET", {"t"}, "third");
    Must(open.store.Hide({{.stream = "hidden"}}, absl::Hours(1)));
  }

  ToolResult Run(const std::string& command, const Arguments& more = {},
                 const std::string& log = "log", const std::string& input = "") const {
    Arguments arguments = {"events", command, root / log, "events"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return RunTool(arguments, input);
  }

  const TempDir root;
  const std::string directory = root / "log";
};

TEST_CASE_METHOD(StoreWithHistory,
                 "an imported store has the same events, positions and commands") {
  const ToolResult exported = Run("export");
  CHECK_THAT(exported.out, !Catch::Contains("SECRET"));
  CHECK(Run("import", {}, "copy", exported.out).out == "3 events imported\n");
  CHECK(Run("read", {"--json"}, "copy").out == Run("read", {"--json"}).out);
  CHECK(Run("read", {"--tag", "t"}, "copy").out == Run("read", {"--tag", "t"}).out);
  CHECK(RunTool({"verify", root / "copy"}).exit_code == 0);
  CHECK_THAT(Run("import", {}, "copy", exported.out).err, Catch::Contains("is not empty"));
  const OpenStore original({.directory = directory});
  const OpenStore copy({.directory = root / "copy"});
  const std::pair<std::string, std::vector<NewEvent>> commands[] = {
      {"first", {{"order-1", "Placed"}, {"\xff", "T"}, {"gone", "T"}}},
      {"empty", {}},
      {"second", {{"order-2", "Note"}}},
      {"third", {{"hidden", "Note"}}}};
  for (const auto& [id, events] : commands) {
    CHECK(Must(copy.store.Append(events, {id})).position ==
          Must(original.store.Append(events, {id})).position);
    CHECK(absl::IsInvalidArgument(copy.store.Append({{"other", "Note"}}, {id}).status()));
  }
  CHECK(ReasonOf(copy.store.Subscribe({.after = 100}).status()) == ErrorReason::kLogTruncated);
  EventPage page;
  Must(copy.store.Read({{.stream = "order-1"}}, {}, &page));
  CHECK(page[0].data() == R"({"cents":5})");
  CHECK(Must(DecodeEvent<Placed>(page[0])).cents == 5);
  CHECK_FALSE(JsonSerde<Placed>::Deserialize(R"({"cents":"5"})").ok());
}

TEST_CASE_METHOD(StoreWithHistory, "an import rejects bad input, and can assign new positions") {
  const std::string exported = Run("export").out;
  const std::string with_id = "{\"type\":\"T\",\"command_id\":\"id\"}\n";
  const std::string large = R"({"type":"T","data":")" + std::string(600'000, 'x') + "\"}\n";
  const std::pair<std::string, std::string> cases[] = {
      {exported.substr(0, exported.rfind('{')), "the export is incomplete"},
      {"", "the input is empty"},
      {with_id + with_id, "line 2: an earlier entry has the command ID"},
      {with_id + large + large + with_id, "line 4: an earlier entry has the command ID"},
      {R"({"type":null,"typ\u0065":"T"})", "line 1: the member \"type\" appears twice"},
      {R"({"type":"T","typo":1})", "line 1: unexpected member \"typo\""},
      {R"({"stream":"s"})", "the type is empty"},
      {R"({"type":"T","position":9999999999})", "cannot follow"},
      {"{\"type\":\"T\",\"commit\":3}\n{\"type\":\"T\"}", "inside the commit"},
      {"{\"type\":\"T\",\"position\":3}\n{\"type\":\"T\",\"position\":3}", "line 2"}};
  int number = 0;
  for (const auto& [input, message] : cases) {
    const ToolResult result = Run("import", {}, std::to_string(++number), input);
    CHECK(result.exit_code == 1);
    CHECK_THAT(result.err, Catch::Contains(message));
  }
  CHECK(Run("import", {}, "filtered", R"({"type":"Kept","position":0,"commit":1})").exit_code == 0);
  CHECK_THAT(Run("read", {}, "filtered").out, Catch::Contains("Kept"));
  CHECK(Run("import", {"--renumber"}, "copy", exported).exit_code == 0);
  CHECK_THAT(Run("read", {"--backwards", "--limit", "1"}, "copy").out, Catch::StartsWith("5  "));
  const OpenStore running({.directory = root / "running", .shared = true});
  CHECK_THAT(Run("import", {}, "running", exported).err, Catch::Contains("--renumber"));
}

TEST_CASE_METHOD(StoreWithHistory, "an import keeps the version that an erasure has changed") {
  int64_t version = 0;
  {
    const OpenStore open({.directory = directory});
    open.Add("mixed", "SECRET", {"ann"});
    open.Add("mixed", "kept");
    version = Must(open.store.Hide({{.tag = "ann"}}, absl::Hours(1))).position;
    if (GENERATE(false, true)) Must(open.store.FinishErasures());
  }
  CHECK(Run("import", {}, "copy", Run("export").out).exit_code == 0);
  CHECK(Must(OpenStore({.directory = root / "copy"}).store.Version("mixed")) == version);
}

TEST_CASE_METHOD(StoreWithHistory, "an operator lists names and erases events") {
  CHECK(RunTool({"events", "list", directory}).out == "events\n");
  CHECK(LinesOf(Run("streams", {"--prefix", "order-"}).out).size() == 3);
  CHECK_THAT(Run("types", {"--limit", "1"}).err, Catch::Contains("--after Note"));
  CHECK(nlohmann::json::parse(Run("tags", {"--json"}).out)[0]["events"] == 2);
  CHECK_THAT(Run("describe").out, Catch::Contains("unfinished erasures: 1, of which 0 overdue"));
  CHECK(Run("erase", {"--stream", "order-1", "--tag", "typo"}).exit_code == 1);
  CHECK(Run("erase", {"--tag", "t", "--dry-run"}).out == "tag t: 2 events\n");
  CHECK_THAT(Run("erase", {"--tag", "t", "--within", "1h"}).out, Catch::Contains("2 hidden"));
  ManualClock long_ago;
  Must(OpenStore({.directory = directory, .clock = &long_ago})
           .store.Hide({{.tag = "t"}}, absl::Hours(1)));
  CHECK(Run("describe").exit_code == 1);
  CHECK_THAT(Run("erasures").out, Catch::Contains("overdue") && Catch::Contains("finished"));
  CHECK(Run("finish-erasures").out == "2 finished\n");
  CHECK(Run("describe").exit_code == 0);
  CHECK_THAT(Run("erase", {"--stream", "order-1"}).out, Catch::Contains("1 erased"));
  CHECK(Run("read").out.empty());
  CHECK_THAT(RunTool({"events", "erase", directory, "typo", "--tag", "t"}).err,
             Catch::Contains("it has events"));
}

}  // namespace
}  // namespace eventlog::test
