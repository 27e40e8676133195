// A restore never reuses positions.
#include "components/event_store/stores.h"
#include "eventlog/health.h"
#include "eventlog/projection.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

constexpr int64_t kLeastGap = int64_t{1} << 30;

// Checks a store that had "0" and "1" at its backup, and has lost the next two positions.
void CheckRestored(OpenStore& open) {
  const EventStore& store = open.store;
  const int64_t head = Must(store.Describe()).head;
  CHECK(head > kLeastGap);
  for (const char* data : {"x", "y", "z"}) open.Add("a", data, {"t"});
  EventPage page;
  for (const absl::Status& stale :
       {store.Subscribe({.after = 3}).status(), store.Read({}, {.after = 2}, &page),
        store.WaitFor("view", 3, absl::ZeroDuration()),
        store.Append({{.type = "T"}}, {.conditions = {{.after = 3}}}).status(),
        Aggregates<Notebook>(store).LoadAt("a", 3).status()}) {
    CHECK(ReasonOf(stale) == ErrorReason::kLogTruncated);
    CHECK(ActualOffset(stale) == 1);
  }
  CHECK(ActualOffset(store.Append({{"a", "Note", "", {}, 3}}).status()) == head + 3);
  for (const EventQuery& query : {EventQuery(), EventQuery{{.tags = {"t"}}}}) {
    for (const int64_t limit : {1, 2, 1000}) {
      CHECK(ReadAll(store, query, {.limit = limit}) == Texts{"0", "1", "x", "y", "z"});
      CHECK(ReadAll(store, query, {.limit = limit, .backwards = true}) ==
            Texts{"z", "y", "x", "1", "0"});
    }
    Must(store.Read(query, {.before = 1000}, &page));
    CHECK(page.checkpoint() == 1);
    auto subscription = Must(store.Subscribe({.query = query, .after = 1}));
    CHECK(PollOnce(&subscription) == Texts{"x", "y", "z"});
  }
  CHECK(Must(store.ListSubscriptions()).at(0).lag == 3);
  Must(store.Erase({.tag = "t"}));
  CHECK(ReadAll(store).empty());
  CHECK(ReasonOf(open.Other().Subscribe({.after = 3}).status()) == ErrorReason::kLogTruncated);
}

void AddKept(OpenStore& open) {
  for (const char* data : {"0", "1"}) open.Add("a", data, {"t"});
  Must(open.store.Subscribe({.name = "view", .after = 1}));
}

TEST_CASE("after a restore, lost positions are errors, and each copy has its own new ones",
          "[not-leader][rule:R17][not-remote]") {
  const TempDir root;
  OpenStore open({.directory = root / "log"});
  AddKept(open);
  Must(open.log.Backup(root / "backup"));
  std::vector<int64_t> heads;
  for (const std::string& copy : {root / "first", root / "second"}) {
    Must(Log::Restore(root / "backup", copy));
    heads.push_back(Must(OpenStore({.directory = copy}).store.Describe()).head);
    OpenStore restored({.directory = copy});
    CHECK(Must(restored.store.Describe()).head == heads.back());
    CheckRestored(restored);
  }
  CHECK(heads[0] != heads[1]);
}

TEST_CASE("the positions that restores have skipped are not lag", "[not-leader][not-remote]") {
  const TempDir root;
  for (int i = 0; i < 3; ++i) {
    OpenStore open({.directory = root / std::to_string(i)});
    if (i == 0) {
      open.Add("a", "applied");
      const auto ignore = [](const EventView&, WriteBatch&) { return absl::OkStatus(); };
      Projection view = Must(Projection::Start(open.store, {.name = "view", .apply = ignore}));
      Must(view.CatchUp(absl::Minutes(1)));
    }
    if (i == 2) open.Erase({.stream = "waiting"});  // rewrites the segments around the gaps
    const int64_t lag = Must(open.store.ListSubscriptions()).at(0).lag;
    const RunnerHealth health = Must(DescribeHealth(open.log)).at(0);
    CHECK(health.lag == lag);
    CHECK(health.is_stuck == (i == 2));
    CHECK(Must(open.log.DescribeGroup("view")).partitions.at(0).lag == lag);
    CHECK(Must(Must(open.log.NewConsumer({.assignment = {TopicPartition{"events", 0}}})).Lag()) ==
          lag + 1);
    for (int added = 0; added < 3 * i; ++added) open.Add(added == 1 ? "waiting" : "b", "");
    Must(open.log.Backup(root / "backup" + std::to_string(i)));
    Must(Log::Restore(root / "backup" + std::to_string(i), root / std::to_string(i + 1)));
  }
}

TEST_CASE("a restored store can be consumed, backed up and restored again",
          "[not-leader][not-remote]") {
  const TempDir root;
  Texts expected;
  for (int i = 0; i < 4; ++i) {
    const std::string number = std::to_string(i);
    OpenStore open({.directory = root / number});
    Consumer consumer = Must(open.log.NewConsumer({.group = "plain", .topics = {"events"}}));
    ConsumerRecords records;
    while (!records.caught_up()) Must(consumer.Poll(absl::ZeroDuration(), &records));
    Must(consumer.Commit());
    Must(consumer.Close());
    Must(Must(open.log.NewConsumer({.group = "plain", .topics = {"events"}}))
             .Poll(absl::ZeroDuration(), &records));
    if (i > 0) open.Add("a", expected.emplace_back(number));
    CHECK(ReadAll(open.store) == expected);
    CHECK(ReadAll(open.store, {{.stream = "a"}}) == expected);
    Must(open.log.Backup(root / "backup" + number));
    Must(Log::Restore(root / "backup" + number, root / std::to_string(i + 1)));
  }
}

}  // namespace
}  // namespace eventlog::test
