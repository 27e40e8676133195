// Alerts when a machine has been silent for ten minutes, and when it is back. Silence produces no
// record, so a wall-clock punctuation checks for it.
#include <string>

#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "eventlog/testing/topology_test_driver.h"
#include "expect.h"

using Context = eventlog::ProcessorContext<std::string, std::string>;
using IsSilent = eventlog::KeyValueStore<std::string, bool>;

// Called for each temperature.
absl::Status OnTemperature(Context& context, const std::string& machine, double /*temperature*/,
                           IsSilent& is_silent) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto was_silent, is_silent.Get(machine));
  is_silent.Put(machine, false);
  return was_silent.value_or(false) ? context.Forward(machine, "is back") : absl::OkStatus();
}

// Called once a minute.
absl::Status CheckForSilence(Context& context, IsSilent& is_silent) {
  absl::Status forwarded;
  EVENTLOG_RETURN_IF_ERROR(
      is_silent.All([&](const std::string& machine, bool was_reported, absl::Time heard) {
        if (was_reported || context.timestamp() - heard < absl::Minutes(10)) return true;
        is_silent.Put(machine, true);
        forwarded = context.Forward(machine, "is silent");
        return forwarded.ok();
      }));
  return forwarded;
}

absl::Status Run() {
  eventlog::StreamsBuilder builder;
  const auto machines = builder.AddStateStore<std::string, bool>("machines");
  builder.Stream<std::string, double>("temperatures")
      .Process<std::string, std::string>(
          OnTemperature,
          {.interval = absl::Minutes(1), .type = eventlog::PunctuationType::kWallClockTime},
          CheckForSilence, machines)
      .To("alerts");

  EVENTLOG_ASSIGN_OR_RETURN(auto test, eventlog::TopologyTestDriver::Start(builder));
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("temperatures", "m1", 20.5));
  for (int minute = 0; minute < 15; ++minute) {
    EVENTLOG_RETURN_IF_ERROR(test.AdvanceWallClockTime(absl::Minutes(1)));
  }
  EVENTLOG_RETURN_IF_ERROR(test.PipeInput("temperatures", "m1", 20.5));

  EVENTLOG_ASSIGN_OR_RETURN(const auto alerts,
                            (test.ReadRecords<std::string, std::string>("alerts")));
  return Expect(
      alerts.size() == 2 && alerts[0].value == "is silent" && alerts[1].value == "is back",
      "one alert is emitted for the silence, and one for its end");
}

int main() { return ExitCode(Run()); }
