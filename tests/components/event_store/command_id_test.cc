// Repeated commands, and other commands with the same ID. [promise:event-conditions]
#include "components/event_store/stores.h"

namespace eventlog::test {
namespace {

bool IsReuseOf(int64_t position, const absl::StatusOr<CommitResult>& result) {
  return absl::IsInvalidArgument(result.status()) && ActualOffset(result.status()) == position;
}

TEST_CASE("an append with a known ID is a duplicate only if the commit has its events") {
  const OpenStore open;
  Must(open.store.Append({{"a", "Debited", "noon"}, {"", "Seen", "", {"x", "y"}}}, {"id"}));
  CHECK(Must(open.store.Append({{"a", "Debited", "later"}, {"", "Seen", "", {"y", "x"}}}, {"id"}))
            .is_duplicate);
  for (const std::vector<NewEvent>& other :
       std::vector<std::vector<NewEvent>>{{{"b", "Debited"}, {"", "Seen", "", {"x", "y"}}},
                                          {{"a", "Credited"}},
                                          {{"a", "Debited"}, {"a", "Debited"}},
                                          {{"", "Seen", "", {"x", "z"}}}}) {
    CHECK(IsReuseOf(1, open.store.Append(other, {"id"})));
  }
  Must(open.store.Append({}, {"empty"}));
  CHECK(IsReuseOf(2, open.store.Append({{"a", "Debited"}}, {"empty"})));
  CHECK(Must(open.store.Describe()).head == 2);
}

TEST_CASE("a repeated command may decide differently after its own events, but another may not") {
  const OpenStore open;
  const auto toggle = [&](const std::string& stream, const std::string& id) {
    return open.store.Execute(id, [&](Command& command) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto last, command.Last({{.stream = stream}}));
      command.Append({stream, last.has_value() && last->type() == "On" ? "Off" : "On"});
      return absl::OkStatus();
    });
  };
  const auto switch_off = [&](Command& command) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto last, command.Last({{.stream = "a"}}));
    if (!last.has_value()) return absl::FailedPreconditionError("it is off");
    command.Append({"a", "Off"});
    return absl::OkStatus();
  };
  Must(toggle("a", "id"));
  CHECK(Must(toggle("a", "id")).is_duplicate);
  CHECK(IsReuseOf(0, toggle("b", "id")));
  CHECK(IsReuseOf(0, open.store.Execute("id", switch_off)));
  CHECK(Must(open.store.Describe()).head == 0);
}

TEST_CASE("a command whose ID another one takes while it runs fails") {
  const OpenStore open;
  CHECK(IsReuseOf(0, open.store.Execute("id", [&](Command& command) {
    open.Add("a", "", {}, "id");
    command.Append({"b", "Note"});
    return absl::OkStatus();
  })));
}

TEST_CASE("a command that only writes records is not a repetition of one with events") {
  OpenStore open;
  const Topic mails = Must(open.log.OpenTopic("mails"));
  open.Add("a", "", {}, "id");
  CHECK(IsReuseOf(0, open.store.Execute("id", [&](Command& command) {
    command.batch().Append(mails, {.value = "welcome"});
    return absl::OkStatus();
  })));
}

TEST_CASE("a rejected command of another aggregate is not reported as a duplicate") {
  const OpenStore open;
  const Aggregates<Notebook> notebooks(open.store);
  const auto reject = [](const Notebook&) { return absl::FailedPreconditionError("no"); };
  open.Add("a", "", {}, "id");
  CHECK(Must(notebooks.Execute("a", "id", reject)).is_duplicate);
  CHECK(IsReuseOf(0, notebooks.Execute("b", "id", reject)));
}

TEST_CASE("a command whose events are erased is still told from another one") {
  const OpenStore open;
  const std::vector<NewEvent> events = {{"a", "T"}, {"b", "T"}};
  Must(open.store.Append(events, {"id"}));
  open.Erase({.stream = GENERATE("a", "b")});
  CHECK(Must(open.store.Append(events, {"id"})).position == 1);
  CHECK(IsReuseOf(1, open.store.Append({{"c", "T"}}, {"id"})));
  CHECK(ReadAll(open.store).size() == 1);
}

}  // namespace
}  // namespace eventlog::test
