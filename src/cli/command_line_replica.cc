// Options and help texts of the `replica` subcommands.
#include "cli/command_line.h"
#include "cli/commands.h"

namespace eventlog::inline v1::cli {

void AddReplicaCommands(CLI::App* app, Action* action) {
  CLI::App* replica = AddCommandGroup(app, "replica", "Inspect a replica",
                                      "Example:\n  eventlog replica status shop");
  static ReplicaStatusCommand command;
  CLI::App* status = AddLogCommand(
      replica, "status", "Show a replica's role, leader and replication lag",
      "A running replica updates its status every few seconds. A stale status means that its\n"
      "process has exited.\n"
      "Example:\n  eventlog replica status shop --json",
      RunReplicaStatus, &command, action);
  AddJsonFlag(status, &command.json);
}

}  // namespace eventlog::inline v1::cli
