// Erasures with a deadline, and the lists for operators.
#include "components/event_store/stores.h"
#include "eventlog/testing/manual_clock.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {
namespace {

bool HasText(SimulatedDisk& disk, const std::string& text) {
  return std::ranges::any_of(disk.Files(), [&](const std::string& file) {
    return disk.Contents(file).find(text) != std::string::npos;
  });
}

TEST_CASE("hidden events stay on disk until their deadline, and are then reported and removed",
          "[not-leader]") {
  using State = ErasureSummary::State;
  SimulatedDisk disk;
  ManualClock clock;
  const OpenStore open({.directory = "log", .clock = &clock, .file_system = &disk});
  open.Add("a", "SECRET", {"ann"}, "id");
  open.Add("a", "kept");
  open.Add("b", "SECRET", {"ann"});
  for (const char* format : {"1", "2"})
    Must(Aggregates<Notebook>(open.store, {1, format}).Load("a"));
  CHECK(Must(open.store.Hide({{.tag = "typo"}}, absl::Hours(48))).events == 0);
  CHECK(Must(open.store.Hide({{.tag = "ann"}, {.stream = "b"}}, absl::Hours(24))).events == 2);
  CHECK(Must(open.store.Hide({{.tag = "ann"}}, absl::Hours(72))).events == 0);
  CHECK(ReadAll(open.Other()) == Texts{"kept"});
  CHECK(Must(Aggregates<Notebook>(open.store, {1, "1"}).Load("a")).text == "kept");
  CHECK(HasText(disk, "SECRET"));
  CHECK(Must(open.store.Describe()).overdue_erasures.empty());
  CHECK(Must(open.store.Describe()).erasure_deadline == clock.Now() + absl::Hours(24));

  clock.Advance(absl::Hours(24));
  CHECK(Must(open.store.Describe()).overdue_erasures ==
        std::vector<Erasure>{{.stream = "b"}, {.tag = "ann"}});
  CHECK(Must(open.store.ListErasures())[0].state == State::kHidden);
  CHECK(Must(open.store.ListErasures())[1].state == State::kOverdue);
  Must(GENERATE(true, false) ? open.store.FinishErasures() : open.Other().Describe().status());
  CHECK_FALSE(HasText(disk, "SECRET"));
  CHECK(Must(open.store.Describe()).unfinished_erasures.empty());
  CHECK(Must(open.store.ListErasures())[3].state == State::kFinished);
  CHECK(open.Add("a", "", {}, "id") == 0);
  CHECK(
      absl::IsInvalidArgument(open.store.Hide({{.tag = "t"}}, absl::InfiniteDuration()).status()));
}

TEST_CASE("hundreds of waiting erasures hide exactly the earlier events", "[once]") {
  const OpenStore open;
  Texts expected;
  for (int i = 0; i < 300; ++i) {
    const std::string name = std::to_string(i);
    Must(open.store.Append({{name, "T", "hidden"}}));
    CHECK(Must(open.store.Hide({{.stream = name}}, absl::Hours(1))).events == 1);
    Must(open.store.Append({{name, "T", expected.emplace_back(name)}}));
  }
  CHECK(ReadAll(open.store) == expected);
  CHECK(ReadAll(open.Other()) == expected);
}

TEST_CASE("names are listed in pages, and subscriptions with their lag") {
  OpenStore open;
  for (const char* stream : {"order-3", "cart-1", "order-1", "order-2", "order-1", ""}) {
    open.Add(stream, "", {"t"});
  }
  const auto list = [&](const NameQuery& query) {
    Texts names;
    for (const NameSummary& each : Must(open.store.ListNames(query))) {
      names.push_back(each.name + " " + std::to_string(each.events) + " " +
                      std::to_string(each.last_position));
    }
    return names;
  };
  CHECK(list({.prefix = "order-", .limit = 2}) == Texts{"order-1 2 4", "order-2 1 3"});
  CHECK(list({.after = "order-2"}) == Texts{"order-3 1 0"});
  CHECK(list({NameQuery::Kind::kType}) == Texts{"Note 6 5"});
  CHECK(list({NameQuery::Kind::kTag}) == Texts{"t 6 5"});
  Must(open.store.Subscribe({.name = "view", .after = 1}));
  const auto subscriptions = Must(open.store.ListSubscriptions());
  REQUIRE(subscriptions.size() == 1);
  CHECK(subscriptions[0].lag == 4);
  CHECK(Must(ListEventStores(open.log)) == Texts{"events"});
}

}  // namespace
}  // namespace eventlog::test
