// Options and help texts of the `queue` subcommands.
#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/offset_arg.h"

namespace eventlog::inline v1::cli {
namespace {

void AddQueueReset(CLI::App* queue, Action* action) {
  static GroupResetCommand command;
  CLI::App* sub =
      AddLogCommand(queue, "reset", "Move a queue to an offset, to redeliver or skip records",
                    "All records from the --to position on are delivered, even if they were\n"
                    "already processed. Earlier records are skipped.\n"
                    "Examples:\n"
                    "  eventlog queue reset shop mailer --topic orders --to beginning --dry-run\n"
                    "  eventlog queue reset shop mailer --topic orders --to end",
                    RunQueueReset, &command, action);
  sub->add_option("QUEUE", command.group, "Queue (share group) name")->required();
  AddResetOptions(sub, &command);
}

void AddRedrive(CLI::App* queue, Action* action) {
  static QueueRedriveCommand command;
  CLI::App* sub = AddLogCommand(
      queue, "redrive", "Append a queue's dead letters to their original topics again",
      "Each dead letter becomes a new record at the end of its original partition, so every\n"
      "consumer of the topic receives it. The dead letters are then deleted. If one cannot be\n"
      "appended, for example because its topic was deleted, it is reported and kept, and the\n"
      "exit code is 1.\n"
      "Example:\n  eventlog queue redrive shop mailer",
      RunQueueRedrive, &command, action);
  sub->add_option("QUEUE", command.queue, "Queue (share group) name")->required();
  sub->add_option("--from", command.from, "Dead-letter topic (default: QUEUE.dead-letters)")
      ->type_name("T");
}

}  // namespace

void AddQueueCommands(CLI::App* app, Action* action) {
  CLI::App* queue =
      AddCommandGroup(app, "queue", "List, describe or reset work queues, or redrive dead letters",
                      "Examples:\n"
                      "  eventlog queue describe shop mailer\n"
                      "  eventlog queue redrive shop mailer\n"
                      "More: eventlog queue COMMAND --help");
  static QueueCommand command;
  const std::string in_use = "Works while another process has the log open.\n";
  CLI::App* list = AddLogCommand(queue, "list", "List the queues that have been used",
                                 in_use + "Example:\n  eventlog queue list shop", RunQueueList,
                                 &command, action);
  AddJsonFlag(list, &command.json);
  CLI::App* describe =
      AddLogCommand(queue, "describe", "Show the backlog of one queue or all queues",
                    in_use +
                        "Columns:\n"
                        "  waiting  records that have never been delivered\n"
                        "  held     records that a worker holds, or held when its process exited\n"
                        "  failed   records that will be retried\n"
                        "Example:\n  eventlog queue describe shop mailer",
                    RunQueueDescribe, &command, action);
  describe->add_option("QUEUE", command.queue, "Queue (share group) name (default: all queues)");
  AddJsonFlag(describe, &command.json);
  AddQueueReset(queue, action);
  AddRedrive(queue, action);
}

}  // namespace eventlog::inline v1::cli
