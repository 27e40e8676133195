// Tests the topology of turnover.h with a manual clock, using the same code as production.
#include <string>

#include "eventlog/status_macros.h"
#include "eventlog/testing/topology_test_driver.h"
#include "expect.h"
#include "turnover.h"

using eventlog::TopologyTestDriver;

absl::Status AClosedWindowGivesOneResult() {
  EVENTLOG_ASSIGN_OR_RETURN(auto test, TopologyTestDriver::Start(TurnoverProgram()));
  const absl::Time noon = absl::FromCivil(absl::CivilHour(2026, 5, 1, 12), absl::UTCTimeZone());
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("sales", "s1", Sale{"Rome", 500}, noon));
  EVENTLOG_RETURN_IF_ERROR(
      test.PipeInput("sales", "s2", Sale{"Rome", 700}, noon + absl::Minutes(4)));
  EVENTLOG_ASSIGN_OR_RETURN(const auto early,
                            (test.ReadRecords<std::string, std::string>("turnover")));
  EVENTLOG_RETURN_IF_ERROR(Expect(early.empty(), "an open window emits nothing"));

  EVENTLOG_RETURN_IF_ERROR(
      test.PipeInput("sales", "s3", Sale{"Oslo", 100}, noon + absl::Minutes(6)));
  EVENTLOG_ASSIGN_OR_RETURN(const auto results,
                            (test.ReadRecords<std::string, std::string>("turnover")));
  EVENTLOG_RETURN_IF_ERROR(
      Expect(results.size() == 1 && results[0].key == "Rome" && results[0].value == "12:00 1200",
             "the sale in Oslo closes the window of Rome"));

  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("sales", "s4", Sale{"Rome", 1}, noon));
  EVENTLOG_ASSIGN_OR_RETURN(const auto late, (test.ReadRecords<std::string, Sale>("late-sales")));
  return Expect(late.size() == 1 && late[0].value->cents == 1, "a late sale is kept");
}

absl::Status AQuietShopGetsItsResultToo() {
  EVENTLOG_ASSIGN_OR_RETURN(
      auto test, TopologyTestDriver::Start(
                     TurnoverProgram(), {.application_id = "test", .idle_time = absl::Minutes(1)}));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("sales", "s1", Sale{"Rome", 500}));
  EVENTLOG_RETURN_IF_ERROR(test.AdvanceWallClockTime(absl::Minutes(7)));
  EVENTLOG_ASSIGN_OR_RETURN(const auto results,
                            (test.ReadRecords<std::string, std::string>("turnover")));
  return Expect(results.size() == 1 && results[0].value == "00:00 500",
                "a window is closed without another sale");
}

int main() {
  absl::Status status = AClosedWindowGivesOneResult();
  if (status.ok()) status = AQuietShopGetsItsResultToo();
  return ExitCode(status);
}
