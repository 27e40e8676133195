// Cash registers send their sales when they are online, each shop to its own topic. The program
// looks up the prices, routes each sale to its country's topic, and computes daily totals per shop.
#include <cstdint>
#include <string>

#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/topology_test_driver.h"
#include "expect.h"

struct Sale {
  std::string product;
  std::string country;
  int64_t sold_at = 0;  // seconds since 1970
  int64_t cents = 0;    // filled in by the join
};
template <>
struct eventlog::Serde<Sale>
    : eventlog::MembersSerde<&Sale::product, &Sale::country, &Sale::sold_at, &Sale::cents> {};

constexpr int64_t kDay = 86'400;
constexpr int64_t kMonday = 20'605 * kDay;  // 2026-06-01

absl::Status Run() {
  eventlog::StreamsBuilder builder;
  const auto prices = builder.GlobalTable<std::string, int64_t>("prices");  // by product
  const auto sales =
      builder
          .Stream<std::string, Sale>(  // by shop
              "till.*", [](const Sale& sale) { return absl::FromUnixSeconds(sale.sold_at); })
          .Join(
              prices, [](const Sale& sale) { return sale.product; },
              [](Sale sale, int64_t price) {
                sale.cents = price;
                return sale;
              });
  sales.To([](const Sale& sale) { return "sales." + sale.country; });
  const auto days =
      sales.GroupByKey()
          .WindowedBy(eventlog::TimeWindows{.size = absl::Hours(24), .grace = absl::Hours(7 * 24)})
          .Aggregate("days", int64_t{0},
                     [](const Sale& sale, int64_t sum) { return sum + sale.cents; });

  EVENTLOG_ASSIGN_OR_RETURN(auto test, eventlog::TopologyTestDriver::Start(builder));
  // Topics that are chosen per record must already exist.
  for (const char* topic : {"sales.it", "sales.no"}) {
    EVENTLOG_RETURN_IF_ERROR(test.log().OpenTopic(topic));
  }
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("prices", "tea/green", int64_t{300}));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("prices", "tea/black", int64_t{250}));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("prices", "jam", int64_t{400}));
  const absl::Time friday = absl::FromUnixSeconds(kMonday + 4 * kDay);  // when they are sent
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("till.1", "Rome", Sale{"jam", "it", kMonday}, friday));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("till.2", "Oslo", Sale{"jam", "no", kMonday}, friday));
  EVENTLOG_RETURN_IF_ERROR(
      test.PipeInput("till.1", "Rome", Sale{"tea/green", "it", kMonday + kDay}, friday));

  EVENTLOG_ASSIGN_OR_RETURN(const auto italy, test.ReadRecords("sales.it"));
  EVENTLOG_RETURN_IF_ERROR(Expect(italy.size() == 2, "two sales were in Italy"));
  EVENTLOG_ASSIGN_OR_RETURN(const auto catalog, test.streams().Store(prices));
  EVENTLOG_ASSIGN_OR_RETURN(const auto teas, catalog.PrefixScan("tea/"));
  EVENTLOG_RETURN_IF_ERROR(Expect(teas.size() == 2, "there are two teas"));
  EVENTLOG_ASSIGN_OR_RETURN(const auto turnover, test.streams().Store(days));
  EVENTLOG_ASSIGN_OR_RETURN(const auto week,
                            turnover.Fetch("Rome", absl::FromUnixSeconds(kMonday), friday));
  return Expect(week.size() == 2 && week[0].second == 400 && week[1].second == 300,
                "Rome has sales on Monday and on Tuesday");
}

int main() { return ExitCode(Run()); }
