// Tests of foreign-key joins between tables.
#include <map>
#include <optional>
#include <random>
#include <string>

#include "components/streams/driver.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;

// An order has the form "customer item". The customer "-" means no foreign key.
std::optional<Text> CustomerOf(const Text& order) {
  if (order.starts_with('-')) return std::nullopt;
  return order.substr(0, order.find(' '));
}

TEST_CASE("a foreign-key join is updated by changes to either table") {
  StreamsBuilder builder;
  const auto orders = builder.Table<Text, Text>("orders", "orders");
  const auto customers = builder.Table<Text, Text>("customers", "customers");
  orders.Join(customers, "inner", CustomerOf, Both).ToStream().To("inner");
  orders.LeftJoin(customers, "left", CustomerOf, LeftBoth).ToStream().To("left");
  auto driver = StartDriver(builder);
  const auto expect = [&](const Lines& inner, const Lines& left) {
    CHECK(ReadLines(&driver, "inner") == inner);
    CHECK(ReadLines(&driver, "left") == left);
  };
  Pipe(&driver, "orders", "1", "a tea");
  Pipe(&driver, "orders", "2", "a jam");
  expect({}, {"1=a tea+none", "2=a jam+none"});
  Pipe(&driver, "customers", "a", "Ann");
  expect({"1=a tea+Ann", "2=a jam+Ann"}, {"1=a tea+Ann", "2=a jam+Ann"});
  Pipe(&driver, "orders", "1", "b tea");
  expect({"1="}, {"1=b tea+none"});
  Pipe(&driver, "customers", "b", "Bob");
  Pipe(&driver, "orders", "1", "- tea");
  expect({"1=b tea+Bob", "1="}, {"1=b tea+Bob", "1=- tea+none"});
  Delete(&driver, "customers", "a");
  expect({"2="}, {"2=a jam+none"});
  Delete(&driver, "orders", "2");
  Pipe(&driver, "customers", "a", "Ann again");
  expect({"2="}, {"2="});
}

TEST_CASE("an error in a foreign-key joiner stops Streams, and a restart retries the same row") {
  Log log = OpenLog({.memory = true});
  REQUIRE(log.OpenTopic("orders")->Append({.key = "1", .value = "a tea"}).ok());
  for (const char* topic : {"customers", "dead"}) REQUIRE(log.OpenTopic(topic).ok());
  for (const bool is_fixed : {false, true}) {
    StreamsBuilder builder;
    const auto joined =
        builder.Table<Text, Text>("orders", "orders")
            .LeftJoin(builder.Table<Text, Text>("customers", "customers"), "joined", CustomerOf,
                      [=](const Text& order, const std::optional<Text>&) -> absl::StatusOr<Text> {
                        if (!is_fixed) return absl::InternalError("not yet");
                        return order;
                      });
    auto streams =
        Streams::Start(log, builder, {.application_id = "app", .dead_letter_topic = "dead"});
    CHECK(streams->CatchUp().ok() == is_fixed);
    CHECK(streams->Store(joined)->Get("1")->has_value() == is_fixed);
  }
}

// With random timestamps, partitions overtake each other, so only the final state is deterministic.
TEST_CASE("a foreign-key join converges to the join of the tables and leaks no state", "[once]") {
  const bool is_self_join = GENERATE(false, true);
  const bool is_inner = GENERATE(false, true);
  std::mt19937 random(GENERATE(1U, 2U, 3U, 4U, 5U));
  Log log = OpenLog({.memory = true});
  const Topic orders = *log.OpenTopic("orders", {.partitions = 3});
  const Topic customers = is_self_join ? orders : *log.OpenTopic("customers", {.partitions = 5});
  StreamsBuilder builder;
  const auto left = builder.Table<Text, Text>("orders", "orders");
  const auto right = is_self_join ? left : builder.Table<Text, Text>("customers", "customers");
  const auto joined = is_inner ? left.Join(right, "joined", CustomerOf, Both)
                               : left.LeftJoin(right, "joined", CustomerOf, LeftBoth);
  auto streams = Streams::Start(log, builder, {.application_id = "app", .num_stream_threads = 0});
  std::map<std::string_view, std::map<Text, Text>> tables;
  const auto write = [&](const Topic& topic, const Text& key, const std::optional<Text>& value) {
    REQUIRE(topic
                .Append({.key = key,
                         .value = value.has_value() ? *value : BytesView(),
                         .timestamp = At(static_cast<int64_t>(random() % 1000))})
                .ok());
    tables[topic.name()][key] = value.value_or("");
    if (!value.has_value()) tables[topic.name()].erase(key);
  };
  for (int round = 0; round < 10; ++round) {
    for (int i = 0; i < 300; ++i) {
      const Text value = (random() % 6 == 0 ? "-" : TextOf(random() % 9)) + " " + TextOf(i);
      write(random() % 3 == 0 ? customers : orders, TextOf(random() % 9),
            random() % 5 == 0 ? std::nullopt : std::optional(value));
    }
    REQUIRE(streams->CatchUp() == absl::OkStatus());
    ReadOnlyKeyValueStore<Text, Text>::Entries expected;
    for (const auto& [key, order] : tables["orders"]) {
      const auto& known = tables[customers.name()];
      const auto customer = known.find(CustomerOf(order).value_or("nobody"));
      if (customer != known.end()) expected.emplace_back(key, Both(order, customer->second));
      if (customer == known.end() && !is_inner) expected.emplace_back(key, Both(order, "none"));
    }
    REQUIRE(*streams->Store(joined)->PrefixScan("") == expected);
  }
  for (int key = 0; key < 9; ++key) write(orders, TextOf(key), std::nullopt);
  REQUIRE(streams->CatchUp() == absl::OkStatus());
  for (const char* changelog :
       {"app-joined-versions-changelog", "app-joined-subscriptions-changelog"}) {
    StreamsBuilder reader;
    const auto kept = reader.GlobalTable<Text, Text>(changelog);
    CHECK(Streams::Start(log, reader, {.application_id = "reader"})
              ->Store(kept)
              ->PrefixScan("")
              ->empty());
  }
}

}  // namespace
}  // namespace eventlog::test
