// Matches each order with a payment within an hour (a stream-stream join), and computes the value
// of the stock (a table-table join).
#include <cstdint>
#include <string>

#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/topology_test_driver.h"
#include "expect.h"

absl::Status Pay() {
  eventlog::StreamsBuilder builder;
  const auto orders = builder.Stream<std::string, std::string>("orders");
  const auto payments = builder.Stream<std::string, int64_t>("payments");
  orders
      .Join(payments, {.after = absl::Hours(1)}, "paid",
            [](const std::string& order, int64_t cents) {
              return order + " for " + std::to_string(cents);
            })
      .To("paid-orders");

  EVENTLOG_ASSIGN_OR_RETURN(auto test, eventlog::TopologyTestDriver::Start(builder));
  const absl::Time noon = absl::FromCivil(absl::CivilHour(2026, 5, 1, 12), absl::UTCTimeZone());
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("orders", "o1", "tea", noon));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("orders", "o2", "salt", noon));
  EVENTLOG_RETURN_IF_ERROR(
      test.PipeInput("payments", "o1", int64_t{300}, noon + absl::Minutes(30)));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("payments", "o2", int64_t{90}, noon + absl::Hours(2)));
  EVENTLOG_ASSIGN_OR_RETURN(const auto paid,
                            (test.ReadRecords<std::string, std::string>("paid-orders")));
  return Expect(paid.size() == 1 && paid[0].value == "tea for 300",
                "the second payment comes too late");
}

absl::Status Value() {
  eventlog::StreamsBuilder builder;
  const auto prices = builder.Table<std::string, int64_t>("prices", "prices");
  const auto stock = builder.Table<std::string, int32_t>("stock", "stock");
  prices.Join(stock, [](int64_t cents, int32_t pieces) { return cents * pieces; })
      .Filter([](int64_t worth) { return worth > 0; })
      .ToStream()
      .To("worth");

  EVENTLOG_ASSIGN_OR_RETURN(auto test, eventlog::TopologyTestDriver::Start(builder));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("prices", "tea", int64_t{300}));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("stock", "tea", int32_t{5}));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("stock", "tea", int32_t{0}));
  EVENTLOG_ASSIGN_OR_RETURN(const auto worth, (test.ReadRecords<std::string, int64_t>("worth")));
  return Expect(worth.size() == 2 && worth[0].value == 1500 && !worth[1].value.has_value(),
                "the tea is worth 1500, and is then deleted");
}

int main() {
  absl::Status status = Pay();
  if (status.ok()) status = Value();
  return ExitCode(status);
}
