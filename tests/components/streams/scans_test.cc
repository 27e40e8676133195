// Tests of store scans, both in processors and as interactive queries.
#include <atomic>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;
using Entries = ReadOnlyKeyValueStore<Text, Text>::Entries;

// Returns a short key that may contain the bytes 0x00 and 0xff.
Text RandomKey(std::mt19937* random) {
  Text key;
  for (auto size = (*random)() % 4; size > 0; --size) key += "\0ab\xff"[(*random)() % 4];
  return key;
}

TEST_CASE("table scans across all partitions match a sorted map") {
  std::mt19937 random(GENERATE(1U, 2U, 3U));
  Log log = OpenLog({.memory = true});
  const Topic in = *log.OpenTopic("in", {.partitions = 3});
  StreamsBuilder builder;
  const auto table = builder.Table<Text, Text>("in", "table");
  auto streams = Streams::Start(log, builder, {.application_id = "app", .num_stream_threads = 0});
  const auto store = *streams->Store(table);
  std::map<Text, Text> model;
  for (int step = 0; step < 300; ++step) {
    const Text key = RandomKey(&random), value = std::to_string(step);
    const bool deletes = random() % 4 == 0;
    REQUIRE(in.Append({.key = key, .value = deletes ? BytesView() : value}).ok());
    model[key] = value;
    if (deletes) model.erase(key);
    if (step < 50) continue;  // so the first scan indexes existing entries
    REQUIRE(streams->CatchUp().ok());
    const Text from = RandomKey(&random), to = RandomKey(&random);
    const std::size_t limit = random() % 12;
    const auto expected = [&](const auto& includes) {
      Entries entries;
      for (const auto& entry : model) {
        if (includes(entry.first) && entries.size() < limit) entries.emplace_back(entry);
      }
      return entries;
    };
    CHECK(*store.Range(from, to, limit) ==
          expected([&](const Text& each) { return from <= each && each <= to; }));
    CHECK(*store.Range(from, std::nullopt, limit) ==
          expected([&](const Text& each) { return from <= each; }));
    CHECK(*store.PrefixScan(from, limit) ==
          expected([&](const Text& each) { return each.starts_with(from); }));
  }
  CHECK(*store.Range(std::nullopt, std::nullopt) == Entries(model.begin(), model.end()));
}

TEST_CASE("a processor's scan sees its own changes and may modify the store while scanning") {
  using Store = KeyValueStore<Text, Text>;
  StreamsBuilder builder;
  const auto carts = builder.AddStateStore<Text, Text>("carts");
  builder.Stream<Text, Text>("in")
      .ProcessValues<Text>(
          [](FixedKeyProcessorContext<Text>& context, const Text& user, const Text& item,
             Store& store) -> absl::Status {
            store.Put(user + "/" + item, item);
            if (item != "pay") return absl::OkStatus();
            Text all;
            EVENTLOG_RETURN_IF_ERROR(
                store.PrefixScan(user + "/", [&](const Text& key, const Text& value, absl::Time) {
                  all += value + ",";
                  store.Delete(key);
                  for (int i = 0; i < 100; ++i) store.Put("0/" + key + std::to_string(i), "paid");
                  return true;
                }));
            return context.Forward(all);
          },
          carts)
      .To("out");
  auto driver = StartDriver(builder);
  for (const char* item : {"tea", "jam"}) Pipe(&driver, "in", "ann", item);
  Pipe(&driver, "in", "anna", "milk");
  Pipe(&driver, "in", "ann", "pay");
  CHECK(ReadLines(&driver, "out") == Lines{"ann=jam,pay,tea,"});
  CHECK(*driver.streams().Store(carts)->PrefixScan("ann") == Entries{{"anna/milk", "milk"}});
}

TEST_CASE("a scan does not deserialize entries that it does not return") {
  Log log = OpenLog({.memory = true});
  StreamsBuilder builder;
  const auto numbers = builder.GlobalTable<Text, int64_t>("numbers");
  const Topic topic = *log.OpenTopic("numbers");
  for (const char* key : {"a", "c"}) REQUIRE(topic.Append({.key = key, .value = "no number"}).ok());
  REQUIRE(topic.Append({.key = "b", .value = ToBytes(int64_t{1})}).ok());
  const auto store = *Streams::Start(log, builder, {.application_id = "app"})->Store(numbers);
  CHECK(store.Range("b", "b")->size() == 1);
  CHECK(store.Range("b", std::nullopt, 1)->size() == 1);
  CHECK(absl::IsInvalidArgument(store.Range("b", "c").status()));
}

template <typename Window>
Lines Shown(const absl::StatusOr<std::vector<std::pair<Window, int64_t>>>& entries) {
  REQUIRE(entries.status() == absl::OkStatus());
  Lines lines;
  for (const auto& [window, count] : *entries) {
    lines.push_back(window.key + "@" + TextOf(absl::ToUnixSeconds(window.start)) + "=" +
                    TextOf(count));
  }
  return lines;
}

TEST_CASE("window and session stores can be queried by key and time range") {
  StreamsBuilder builder;
  const auto grouped = builder.Stream<Text, Text>("in").GroupByKey();
  const auto windows =
      grouped.WindowedBy(TimeWindows{.size = absl::Seconds(10), .retention = absl::Hours(1)})
          .Count("windows");
  const auto copy = windows.ToStream().ToTable("copy");
  const auto sessions =
      grouped.WindowedBy(SessionWindows{.gap = absl::Seconds(5), .retention = absl::Hours(1)})
          .Count("sessions");
  auto driver = StartDriver(builder);
  for (const int second : {1, 2, 11, 25, 31}) {
    for (const char* key : {"ab", "a"}) Pipe(&driver, "in", key, "click", At(second));
  }
  for (const auto& table : {windows, copy}) {
    const auto store = *driver.streams().Store(table);
    CHECK(Shown(store.Fetch("a", At(10), At(20))) == Lines{"a@10=1", "a@20=1"});
    CHECK(Shown(store.Fetch("a", absl::InfinitePast(), absl::InfiniteFuture(), 1)) ==
          Lines{"a@0=2"});
    CHECK(Shown(store.FetchAll(At(1), At(20), 3)) == Lines{"a@10=1", "ab@10=1", "a@20=1"});
    CHECK(Shown(store.FetchAll(At(20), At(10))).empty());
  }
  const auto store = *driver.streams().Store(sessions);
  CHECK(Shown(store.Fetch("ab", At(2), At(11))) == Lines{"ab@1=2", "ab@11=1"});
  CHECK(Shown(store.FetchAll(At(26), At(40))) == Lines{"a@31=1", "ab@31=1"});
}

TEST_CASE("a window store keeps one value per key and time until its retention expires") {
  using Store = WindowStore<Text, int64_t>;
  StreamsBuilder builder;
  const auto seen = builder.AddWindowStore<Text, int64_t>("seen", {.retention = absl::Minutes(1)});
  builder.Stream<Text, Text>("in")
      .Process<Text, int64_t>(
          [](ProcessorContext<Text, int64_t>& context, const Text& key, const Text& value,
             Store& store) -> absl::Status {
            const absl::Time now = context.timestamp();
            EVENTLOG_ASSIGN_OR_RETURN(const auto before, store.Get(key, now));
            store.Put(key, now, before.value_or(0) + 1);
            store.Put(key, At(-1), 100);
            if (value == "undo") store.Delete(key, now);
            int64_t sum = 0;
            EVENTLOG_RETURN_IF_ERROR(store.Fetch(key, absl::InfinitePast(), now,
                                                 [&](const Text&, absl::Time, int64_t count) {
                                                   sum += count;
                                                   return true;
                                                 }));
            return context.Forward(key, sum);
          },
          seen)
      .To("out");
  auto driver = StartDriver(builder);
  for (const int second : {0, 0, 30, 70}) Pipe(&driver, "in", "a", "v", At(second));
  Pipe(&driver, "in", "a", "undo", At(70));
  Pipe(&driver, "in", "b", "v", At(71));
  CHECK(ReadLines<int64_t>(&driver, "out") == Lines{"a=1", "a=2", "a=3", "a=2", "a=1", "b=1"});
  CHECK(Shown(driver.streams().Store(seen)->FetchAll(At(0), At(99))) == Lines{"a@30=1", "b@71=1"});
}

TEST_CASE("GetAll and scans return a consistent snapshot during concurrent updates", "[once]") {
  Log log = OpenLog({.memory = true});
  const Topic in = *log.OpenTopic("homes", {.partitions = 1});
  REQUIRE(log.OpenTopic("towns", {.partitions = 8}).ok());
  StreamsBuilder builder;
  const auto people =
      builder.Table<Text, Text>("homes", "homes")
          .GroupBy([](const Text& who, const Text& town) { return std::pair(town, who); })
          .Count("people");
  people.Join(builder.Table<Text, Text>("towns", "towns"),  // forces eight partitions
              [](int64_t count, const Text&) { return count; });
  auto streams = Streams::Start(log, builder, {.application_id = "app", .num_stream_threads = 2});
  const Lines towns = {"a", "b", "c", "d", "e", "f", "g", "h"};
  REQUIRE(in.Append({.key = "ann", .value = "a"}).ok());
  REQUIRE(streams->CatchUp().ok());
  const auto store = *streams->Store(people);
  std::atomic<bool> is_done = false;
  std::atomic<int> wrong = 0;
  std::thread asking([&] {
    while (!is_done) {
      int64_t by_keys = 0, by_scan = 0;
      const auto counts = store.GetAll(towns);
      for (const auto& count : *counts) by_keys += count.value_or(0);
      const auto all = store.PrefixScan("");
      for (const auto& [town, count] : *all) by_scan += count;
      if (by_keys != 1 || by_scan != 1) ++wrong;
    }
  });
  for (std::size_t i = 0; i < 2000; ++i) {
    CHECK(in.Append({.key = "ann", .value = towns[i % towns.size()]}).ok());
    CHECK(streams->CatchUp().ok());
  }
  is_done = true;
  asking.join();
  CHECK(wrong == 0);
}

}  // namespace
}  // namespace eventlog::test
