// Records that cannot be parsed go to a dead-letter topic with the reason, and processing
// continues.
#include <algorithm>
#include <string>

#include "absl/strings/numbers.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/topology_test_driver.h"
#include "expect.h"

absl::StatusOr<double> Parse(const std::string& text) {
  double value;
  if (absl::SimpleAtod(text, &value)) return value;
  return absl::InvalidArgumentError("\"" + text + "\" is not a number");
}

absl::Status Run() {
  eventlog::StreamsBuilder builder;
  builder.Stream<std::string, std::string>("readings")
      .MapValues(Parse)
      .GroupByKey()
      .Reduce("highest", [](double value, double highest) { return std::max(value, highest); })
      .ToStream()
      .To("highest");

  EVENTLOG_ASSIGN_OR_RETURN(
      auto test, eventlog::TopologyTestDriver::Start(
                     builder, {.application_id = "test", .dead_letter_topic = "unreadable"}));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("readings", "m1", "20.5"));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("readings", "m1", "warm"));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("readings", "m1", "21"));

  EVENTLOG_ASSIGN_OR_RETURN(const auto highest, (test.ReadRecords<std::string, double>("highest")));
  EVENTLOG_RETURN_IF_ERROR(
      Expect(highest.size() == 2 && highest[1].value == 21, "the valid numbers are aggregated"));
  EVENTLOG_ASSIGN_OR_RETURN(const auto letters,
                            (test.ReadRecords<std::string, std::string>("unreadable")));
  return Expect(letters.size() == 1 && letters[0].value == "warm",
                "the invalid record is dead-lettered");
}

int main() { return ExitCode(Run()); }
