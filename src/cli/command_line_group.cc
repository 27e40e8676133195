// Options and help texts of the `group` subcommands.
#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/offset_arg.h"

namespace eventlog::inline v1::cli {
namespace {

void AddReset(CLI::App* group, Action* action) {
  static GroupResetCommand command;
  CLI::App* sub =
      AddLogCommand(group, "reset", "Set a group's committed offsets, creating the group if needed",
                    "Examples:\n"
                    "  eventlog group reset shop billing --topic orders --to beginning --dry-run\n"
                    "  eventlog group reset shop billing --topic orders --to 2026-11-21T16:08:00Z\n"
                    "  eventlog group reset shop billing --topic orders --partition 2 --to 81234",
                    RunGroupReset, &command, action);
  sub->add_option("GROUP", command.group, "Group name")->required();
  AddResetOptions(sub, &command);
}

}  // namespace

void AddResetOptions(CLI::App* app, GroupResetCommand* command) {
  app->add_option("--topic", command->topic, "Topic whose offsets to reset")
      ->required()
      ->type_name("T");
  AddPartition(app, &command->partition);
  app->add_option("--to", command->to, std::string("New position: ") + kOffsetArgHelp)
      ->required()
      ->type_name("WHERE");
  app->add_flag("--dry-run", command->dry_run, "Print the new offsets without changing anything");
  AddJsonFlag(app, &command->json);
}

void AddGroupCommands(CLI::App* app, Action* action) {
  CLI::App* group =
      AddCommandGroup(app, "group", "List, describe, reset or delete consumer groups",
                      "Examples:\n"
                      "  eventlog group describe shop billing\n"
                      "  eventlog group reset shop billing --topic orders --to beginning\n"
                      "More: eventlog group COMMAND --help");
  static GroupCommand command;
  const std::string in_use = "Works while another process has the log open.\n";
  CLI::App* list = AddLogCommand(group, "list", "List the groups that have committed offsets",
                                 in_use + "Example:\n  eventlog group list shop", RunGroupList,
                                 &command, action);
  AddJsonFlag(list, &command.json);
  CLI::App* describe = AddLogCommand(
      group, "describe", "Show the committed offsets and lag of one group or all groups",
      in_use +
          "Columns:\n"
          "  lag    number of offsets after the committed offset\n"
          "  epoch  leader epoch of the last consumed record, to detect truncation\n"
          "Members are not shown: only Log::DescribeGroup in the process that has\n"
          "the log open reports them.\n"
          "Example:\n  eventlog group describe shop billing",
      RunGroupDescribe, &command, action);
  describe->add_option("GROUP", command.group, "Group name (default: all groups)");
  AddJsonFlag(describe, &command.json);
  AddReset(group, action);
  CLI::App* remove = AddLogCommand(group, "delete", "Delete a group's committed offsets",
                                   "Example:\n  eventlog group delete shop billing", RunGroupDelete,
                                   &command, action);
  remove->add_option("GROUP", command.group, "Group name")->required();
}

}  // namespace eventlog::inline v1::cli
