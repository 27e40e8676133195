// Tests of global tables, which are visible to all partitions.
#include <optional>
#include <string>
#include <thread>

#include "components/streams/driver.h"
#include "core/multiprocess/processes.h"
#include "eventlog/eventlog.h"
#include "eventlog/streams.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

using Text = std::string;

// Order values have the form "product amount", and their keys are arbitrary.
struct Shop {
  StreamsBuilder builder;
  GlobalKTable<Text, Text> products = builder.GlobalTable<Text, Text>("products");
  KStream<Text, Text> orders = builder.Stream<Text, Text>("orders");

  static std::optional<Text> ProductOf(const Text& order) {
    if (order == "nothing") return std::nullopt;
    return order.substr(0, order.find(' '));
  }
};

TEST_CASE("a stream joins a global table by a derived key and keeps its own key") {
  Shop shop;
  shop.orders.Join(shop.products, Shop::ProductOf, Both).To("inner");
  shop.orders.LeftJoin(shop.products, Shop::ProductOf, LeftBoth).To("left");
  auto driver = StartDriver(shop.builder);
  Pipe(&driver, "products", "tea", "3 euros", At(100));
  REQUIRE(driver.PipeInput("products", std::nullopt, "without a key").ok());
  Pipe(&driver, "orders", "ann", "tea 2", At(1));  // older than the entry
  REQUIRE(driver.PipeInput("orders", std::nullopt, "tea 1", At(2)).ok());
  Pipe(&driver, "orders", "bob", "nothing", At(3));
  Delete(&driver, "orders", "bob", At(4));
  Delete(&driver, "products", "tea", At(101));
  Pipe(&driver, "orders", "cy", "tea 5", At(5));
  CHECK(ReadTimed(&driver, "inner") == Lines{"ann=tea 2+3 euros@1", "null=tea 1+3 euros@2"});
  CHECK(ReadTimed(&driver, "left") == Lines{"ann=tea 2+3 euros@1", "null=tea 1+3 euros@2",
                                            "bob=nothing+none@3", "cy=tea 5+none@5"});
  CHECK(*driver.log().ListTopics() == Lines{"inner", "left", "orders", "products"});
  CHECK_THAT(shop.builder.Describe(), Catch::Contains("1 for global store"));
}

TEST_CASE("a global table is fully loaded before the first record, also after a restart",
          "[once]") {
  Log log = OpenLog({.memory = true});
  const Topic products = *log.OpenTopic("products", {.partitions = 5});
  const Topic orders = *log.OpenTopic("orders", {.partitions = 2});
  const Topic out = *log.OpenTopic("out");
  Shop shop;
  shop.orders.Join(shop.products, Shop::ProductOf, Both).To("out");
  constexpr int kProducts = 25'000;  // more than one poll returns
  for (int run = 1; run <= 2; ++run) {
    REQUIRE(orders.Append({.value = "0 first"}).ok());
    REQUIRE(orders.Append({.value = std::to_string(kProducts - 1) + " last"}).ok());
    for (int i = 0; run == 1 && i < kProducts; ++i) {
      REQUIRE(products.Append({.key = std::to_string(i), .value = "there"}).ok());
    }
    auto streams = Streams::Start(log, shop.builder, {.application_id = "shop"});
    CHECK(streams->Store(shop.products)->PrefixScan("2499")->size() == 11);
    REQUIRE(streams->CatchUp() == absl::OkStatus());
    CHECK(out.GetWatermarks(0)->high_watermark == 2 * run);
    // No offsets are committed for the global table's topic, so the group shows no lag.
    const auto group = log.DescribeGroup("shop");
    REQUIRE(!group->partitions.empty());
    for (const auto& partition : group->partitions) CHECK(partition.lag == 0);
  }
}

TEST_CASE("a record sees a global table entry that was written just before it", "[once]") {
  Log log = OpenLog({.memory = true});
  const Topic products = *log.OpenTopic("products", {.partitions = 3});
  const Topic orders = *log.OpenTopic("orders", {.partitions = 2});
  const Topic out = *log.OpenTopic("out");
  Shop shop;
  const auto moved = GENERATE(false, true) ? shop.orders.Repartition("moved") : shop.orders;
  moved.Join(shop.products, Shop::ProductOf, Both).To("out");
  auto streams =
      Streams::Start(log, shop.builder, {.application_id = "shop", .num_stream_threads = 2});
  constexpr int kOrders = 20'000;
  for (int i = 0; i < kOrders; ++i) {
    const Text product = std::to_string(i);
    REQUIRE(products.Append({.key = product, .value = "new"}).ok());
    REQUIRE(orders.Append({.key = product, .value = product, .timestamp = At(1)}).ok());
  }
  REQUIRE(streams->CatchUp() == absl::OkStatus());
  CHECK(out.GetWatermarks(0)->high_watermark == kOrders);
}

TEST_CASE("a topology with only a global table keeps it up to date") {
  Log log = OpenLog({.memory = true});
  const Topic prices = *log.OpenTopic("prices", {.partitions = 2});
  StreamsBuilder builder;
  const auto table = builder.GlobalTable<Text, int64_t>("prices");
  auto streams = Streams::Start(log, builder, {.application_id = "view"});
  const auto store = *streams->Store(table);
  REQUIRE(prices.Append({.key = "tea", .value = ToBytes(int64_t{3})}).ok());
  CHECK(Eventually([&] { return *store.Get("tea") == 3; }));
  REQUIRE(prices.Append({.key = "tea", .value = nullptr}).ok());
  REQUIRE(streams->CatchUp() == absl::OkStatus());
  CHECK(*store.Get("tea") == std::nullopt);
}

TEST_CASE("a join with an undecodable global table value fails, and the error names the cause") {
  StreamsBuilder builder;
  builder.Stream<Text, Text>("orders")
      .Join(
          builder.GlobalTable<Text, int64_t>("prices"), [](const Text& order) { return order; },
          [](const Text&, int64_t price) { return price; })
      .To("out");
  auto driver = StartDriver(builder);
  Pipe(&driver, "prices", "tea", "three");
  CHECK_THAT(driver.PipeInput("orders", "ann", "tea").ToString(),
             Catch::Contains("orders-0 offset 0: cannot read a value of the global table"));
}

}  // namespace
}  // namespace eventlog::test
