// Runs the program of turnover.h on a log in a directory.
//
//   windowed_sums DIRECTORY
#include <iostream>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "expect.h"
#include "turnover.h"

absl::Status Run(const std::string& directory) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  for (const char* topic : {"sales", "late-sales", "turnover"}) {
    EVENTLOG_RETURN_IF_ERROR(log.OpenTopic(topic, {.partitions = 4}));
  }
  // Idle shops get results too: after a minute without sales, stream time follows the clock.
  EVENTLOG_ASSIGN_OR_RETURN(
      auto streams,
      eventlog::Streams::Start(log, TurnoverProgram(),
                               {.application_id = "turnover", .idle_time = absl::Minutes(1)}));

  EVENTLOG_ASSIGN_OR_RETURN(const auto sales, log.OpenTopic("sales"));
  EVENTLOG_RETURN_IF_ERROR(sales.Append({.value = eventlog::ToBytes(Sale{"Rome", 500})}));
  EVENTLOG_RETURN_IF_ERROR(streams.CatchUp());
  std::cout << "The result of Rome comes in some minutes, in this process or in the next one.\n";
  return streams.Close();
}

int main(int argc, char** argv) {
  return argc == 2 ? ExitCode(Run(argv[1])) : ExitCode(absl::InvalidArgumentError("DIRECTORY"));
}
