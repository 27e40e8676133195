// Deduplicates payments: forwards each one once, however often it is repeated within a day.
#include <string>

#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/topology_test_driver.h"
#include "expect.h"

using Context = eventlog::ProcessorContext<std::string, std::string>;
using Seen = eventlog::KeyValueStore<std::string, bool>;

absl::Status Run() {
  eventlog::StreamsBuilder builder;
  const auto seen_payments =
      builder.AddStateStore<std::string, bool>("seen", {.retention = absl::Hours(24)});
  builder.Stream<std::string, std::string>("payments")
      .Process<std::string, std::string>(
          [](Context& context, const std::string& id, const std::string& payment,
             Seen& seen) -> absl::Status {
            EVENTLOG_ASSIGN_OR_RETURN(const auto before, seen.Get(id));
            if (before.has_value()) return absl::OkStatus();
            seen.Put(id, true);
            return context.Forward(id, payment);
          },
          seen_payments)
      .To("payments-once");

  EVENTLOG_ASSIGN_OR_RETURN(auto test, eventlog::TopologyTestDriver::Start(builder));
  const absl::Time noon = absl::FromCivil(absl::CivilHour(2026, 5, 1, 12), absl::UTCTimeZone());
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("payments", "p1", "10 EUR", noon));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("payments", "p1", "10 EUR", noon + absl::Hours(1)));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("payments", "p2", "7 EUR", noon + absl::Hours(2)));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("payments", "p1", "10 EUR", noon + absl::Hours(30)));

  EVENTLOG_ASSIGN_OR_RETURN(const auto once,
                            (test.ReadRecords<std::string, std::string>("payments-once")));
  return Expect(once.size() == 3, "the output is p1, p2, and p1 again after more than a day");
}

int main() { return ExitCode(Run()); }
