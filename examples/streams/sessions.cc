// Measures the length of visits with session windows. A visit ends after half an hour without
// clicks.
#include <cstdint>
#include <string>

#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/topology_test_driver.h"
#include "expect.h"

absl::Status Run() {
  eventlog::StreamsBuilder builder;
  builder.Stream<std::string, std::string>("clicks")
      .GroupByKey()
      .WindowedBy(eventlog::SessionWindows{.gap = absl::Minutes(30)})
      .Count("visits")
      .ToStream()
      .To("visits");

  EVENTLOG_ASSIGN_OR_RETURN(auto test, eventlog::TopologyTestDriver::Start(builder));
  const absl::Time nine = absl::FromCivil(absl::CivilHour(2026, 5, 1, 9), absl::UTCTimeZone());
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("clicks", "ada", "/", nine));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("clicks", "ada", "/tea", nine + absl::Minutes(40)));
  // This click arrives out of order, and merges the two visits.
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("clicks", "ada", "/cart", nine + absl::Minutes(20)));

  EVENTLOG_ASSIGN_OR_RETURN(const auto changes,
                            (test.ReadRecords<eventlog::Session<std::string>, int64_t>("visits")));
  EVENTLOG_RETURN_IF_ERROR(Expect(
      changes.size() == 5, "the output is two visits, their tombstones, and the merged visit"));
  const auto& visit = changes.back();
  return Expect(visit.key.end - visit.key.start == absl::Minutes(40) && visit.value == 3,
                "Ada has stayed for 40 minutes and clicked three times");
}

int main() { return ExitCode(Run()); }
