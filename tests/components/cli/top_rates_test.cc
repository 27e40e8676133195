#include "cli/top_rates.h"

#include "support/catch.h"

namespace eventlog::cli {
namespace {

// Returns the counts of a single-partition topic with no deleted records.
LogCounts::Topic TopicWith(const std::string& name, int64_t records) {
  return {.name = name, .partitions = 1, .records = records, .appended = records};
}

LogCounts At(int seconds) { return {.time = absl::Seconds(seconds)}; }

// Returns a sample in which a group has consumed `done` of the `end` records of the topic `orders`.
LogCounts GroupAt(int seconds, int64_t done, int64_t end) {
  LogCounts sample = At(seconds);
  sample.groups["billing"][{"orders", 0}] = {done, end - done};
  return sample;
}

LogRates::Group RatesOf(const std::vector<LogCounts>& samples) {
  RateTracker recent;
  for (const LogCounts& sample : samples) recent.Add(sample);
  const LogRates rates = recent.Rates();
  REQUIRE(rates.groups.size() == 1);
  return rates.groups[0];
}

TEST_CASE("top sorts topics by append rate and then by name", "[cli]") {
  RateTracker recent;
  LogCounts before = At(100);
  before.topics = {
      {"1", TopicWith("a", 10)}, {"2", TopicWith("b", 1000)}, {"3", TopicWith("cut", 50)}};
  LogCounts now = At(104);
  now.topics = {{"1", TopicWith("a", 10)},
                {"2", TopicWith("b", 1006)},
                {"3", TopicWith("cut", 40)},
                {"4", TopicWith("new", 12)}};
  now.topics["1"].records = 3;  // the other records were deleted
  recent.Add(before);
  recent.Add(now);
  const LogRates rates = recent.Rates();
  REQUIRE(rates.topics.size() == 4);
  CHECK(rates.topics[0].name == "new");
  CHECK(rates.topics[0].appended_per_second == 3);
  CHECK(rates.topics[1].name == "b");
  CHECK(rates.topics[1].appended_per_second == 1.5);
  CHECK(rates.topics[2].name == "a");
  CHECK(rates.topics[2].appended_per_second == 0);
  CHECK(rates.topics[2].records == 3);
  CHECK(rates.topics[3].name == "cut");
  CHECK(rates.topics[3].appended_per_second == 0);
}

TEST_CASE("top averages rates over the last ten seconds", "[cli]") {
  RateTracker recent;
  const auto rate_at = [&recent](int seconds, int64_t records) {
    LogCounts sample = At(seconds);
    sample.topics["1"] = TopicWith("t", records);
    recent.Add(sample);
    return recent.Rates().topics[0].appended_per_second;
  };
  recent.Add(At(0));
  CHECK(rate_at(1, 100) == 100);
  for (int i = 2; i < 10; ++i) CHECK(rate_at(i, 100) == 100.0 / i);
  CHECK(rate_at(10, 100) == 10);
  CHECK(rate_at(11, 100) == 0);
  CHECK(rate_at(60, 198) == 2);  // over the 49 seconds since the previous sample
}

TEST_CASE("top estimates the catch-up time from the consume rate minus the append rate", "[cli]") {
  // The group consumes 50 records per second while 30 per second are appended.
  const LogRates::Group faster = RatesOf({GroupAt(0, 0, 10'000), GroupAt(2, 100, 10'060)});
  CHECK(faster.behind == 9'960);
  CHECK(faster.done_per_second == 50);
  CHECK(faster.left == absl::Seconds(9'960 / 20));
  CHECK(RatesOf({GroupAt(0, 0, 10'000), GroupAt(2, 100, 10'200)}).left == std::nullopt);
  CHECK(RatesOf({GroupAt(0, 7, 8), GroupAt(2, 7, 8)}).left == std::nullopt);
  CHECK(RatesOf({GroupAt(0, 8, 8), GroupAt(2, 8, 8)}).left == absl::ZeroDuration());
}

TEST_CASE("top shows a group as caught up even though its lag grows between periodic commits",
          "[cli]") {
  // The group commits every five seconds, and 100 records are appended per second.
  std::vector<LogCounts> samples;
  for (int i = 0; i < 30; ++i) {
    samples.push_back(GroupAt(i, i / 5 * 500, i * 100));
    if (i > 5) CHECK(RatesOf(samples).left == absl::ZeroDuration());
  }
}

TEST_CASE("top measures the rate of a new group from its first sample", "[cli]") {
  CHECK(RatesOf({At(0), GroupAt(2, 0, 1000)}).done_per_second == 0);
  const LogRates::Group begun = RatesOf({At(0), GroupAt(2, 0, 1000), GroupAt(4, 80, 1000)});
  CHECK(begun.done_per_second == 40);
  CHECK(begun.left == absl::Seconds(23));
  const LogRates::Group reset = RatesOf({GroupAt(0, 1000, 1000), GroupAt(1, 0, 1000)});
  CHECK(reset.done_per_second == 0);
  CHECK(reset.left == std::nullopt);
}

TEST_CASE("top sorts groups by descending lag", "[cli]") {
  RateTracker recent;
  LogCounts sample = At(0);
  sample.groups["a"][{"orders", 0}] = {0, 5};
  sample.groups["b"][{"orders", 0}] = {0, 5};
  sample.groups["c"] = {{{"orders", 0}, {1, 4}}, {{"orders", 1}, {0, 2}}};
  recent.Add(sample);
  sample.time = absl::Seconds(1);
  recent.Add(sample);
  std::string names;
  for (const LogRates::Group& group : recent.Rates().groups) names += group.name;
  CHECK(names == "cab");
}

}  // namespace
}  // namespace eventlog::cli
