#include "cli/commands.h"
#include "cli/open_log.h"
#include "cli/result.h"
#include "cli/stop.h"
#include "eventlog/status_macros.h"
#include "kafka/console/console_server.h"

namespace eventlog::inline v1::cli {

absl::StatusOr<int> RunConsole(const ConsoleCommand& command, Output* output) {
  StopOnSignals();
  const LogOptions shared = {
      .directory = command.directory, .open_mode = OpenMode::kExisting, .shared = true};
  EVENTLOG_ASSIGN_OR_RETURN(Log log,
                            command.shared ? OpenToRun(shared) : OpenToRead(command.directory));
  const Log shown = log.NewHandle();
  EVENTLOG_ASSIGN_OR_RETURN(const auto server,
                            kafka::ConsoleServer::Start(std::move(log), command.listen, command.url,
                                                        command.allow_local_users));
  EVENTLOG_RETURN_IF_ERROR(output->Append("http://" + server->address() + "/\n"));
  EVENTLOG_RETURN_IF_ERROR(WaitForStop(output, [&] { return shown.ListTopics().status(); }));
  return kExitGood;
}

}  // namespace eventlog::inline v1::cli
