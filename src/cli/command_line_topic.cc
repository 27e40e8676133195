// Options and help texts of the `topic` subcommands.
#include "catalog/topic_config.h"
#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/offset_arg.h"

namespace eventlog::inline v1::cli {
namespace {

void AddName(CLI::App* app, TopicCommand* command) {
  app->add_option("NAME", command->name, "Topic name")->required();
}

CLI::Option* AddPartitions(CLI::App* app, TopicCommand* command, const std::string& description) {
  return AddNumber(app, "--partitions", &command->partitions, description, CLI::Range(1, 10000))
      ->type_name("N");
}

void AddDeleteRecords(CLI::App* topic, Action* action) {
  static DeleteRecordsCommand command;
  CLI::App* sub = AddLogCommand(
      topic, "delete-records", "Permanently delete a topic's records before an offset or time",
      "Examples:\n"
      "  eventlog topic delete-records shop orders --before 2026-01-01T00:00:00Z\n"
      "  eventlog topic delete-records shop orders --partition 2 --before 81234",
      RunTopicDeleteRecords, &command, action);
  sub->add_option("NAME", command.topic, "Topic name")->required();
  AddPartition(sub, &command.partition);
  sub->add_option("--before", command.before,
                  std::string("Delete records before: ") + kOffsetArgHelp)
      ->required()
      ->type_name("WHERE");
}

}  // namespace

void AddConfigs(CLI::App* app, std::vector<std::string>* configs) {
  std::string help = "Topic config (repeatable):";
  for (const auto& [key, range] : internal::ConfigRanges()) help += "\n" + key + ": " + range;
  app->add_option("--config", *configs, help)->allow_extra_args(false)->type_name("KEY=VALUE");
}

void AddTopicCommands(CLI::App* app, Action* action) {
  CLI::App* topic = AddCommandGroup(app, "topic", "Create, alter, list, describe or delete topics",
                                    "Examples:\n"
                                    "  eventlog topic create shop orders --partitions 4\n"
                                    "  eventlog topic describe shop orders\n"
                                    "More: eventlog topic COMMAND --help");
  static TopicCommand command;
  CLI::App* create =
      AddLogCommand(topic, "create", "Create a topic, and the log if it does not exist",
                    "Examples:\n"
                    "  eventlog topic create shop orders --partitions 4\n"
                    "  eventlog topic create shop clicks --config durability=process --config "
                    "retention.ms=86400000",
                    RunTopicCreate, &command, action);
  AddName(create, &command);
  AddPartitions(create, &command, "Number of partitions (default: 1)");
  AddConfigs(create, &command.configs);
  CLI::App* alter = AddLogCommand(
      topic, "alter", "Change a topic's configs, or add partitions",
      "Existing batches and segments are not rewritten. After partitions are added, a key may\n"
      "map to a different partition.\n"
      "Examples:\n"
      "  eventlog topic alter shop orders --config retention.ms=604800000\n"
      "  eventlog topic alter shop orders --partitions 8",
      RunTopicAlter, &command, action);
  AddName(alter, &command);
  AddPartitions(alter, &command, "New total number of partitions; cannot be reduced");
  AddConfigs(alter, &command.configs);
  alter->add_flag("--force", command.force,
                  "Add partitions even to a compacted topic with records, although a replay may "
                  "then end with old values and deleted keys");
  CLI::App* list = AddLogCommand(topic, "list", "List all topics",
                                 "Works while another process has the log open.\n"
                                 "Example:\n  eventlog topic list shop",
                                 RunTopicList, &command, action);
  AddJsonFlag(list, &command.json);
  CLI::App* describe = AddLogCommand(
      topic, "describe", "Show the configs, offsets and sizes of one topic or all topics",
      "Works while another process has the log open.\n"
      "Examples:\n"
      "  eventlog topic describe shop\n"
      "  eventlog topic describe shop orders",
      RunTopicDescribe, &command, action);
  describe->add_option("NAME", command.name, "Topic name (default: all topics)");
  AddJsonFlag(describe, &command.json);
  CLI::App* remove = AddLogCommand(topic, "delete", "Delete a topic and all its records",
                                   "Example:\n  eventlog topic delete shop orders", RunTopicDelete,
                                   &command, action);
  AddName(remove, &command);
  AddDeleteRecords(topic, action);
}

}  // namespace eventlog::inline v1::cli
