// Options and help texts of the `events` subcommands.
#include "cli/command_line.h"
#include "cli/events_command.h"

namespace eventlog::inline v1::cli {
namespace {

template <typename Command>
CLI::App* AddEventsCommand(CLI::App* events, const std::string& name,
                           const std::string& description, const std::string& footer,
                           absl::StatusOr<int> (*run)(const Command&, Output*), Command* command,
                           Action* action) {
  CLI::App* sub = AddLogCommand(events, name, description, footer, run, command, action);
  sub->add_option("STORE", command->store, "Event store name")->required();
  return sub;
}

template <NameQuery::Kind kKind>
void AddEventNames(CLI::App* events, const std::string& name, Action* action) {
  static EventNamesCommand command = {{}, {.kind = kKind}};
  CLI::App* sub = AddEventsCommand(
      events, name, "List the " + name + ", with their numbers of events",
      "Reads the whole store.\nExample:\n  eventlog events " + name + " shop orders", RunEventNames,
      &command, action);
  sub->add_option("--prefix", command.query.prefix, "List only names that begin with this text")
      ->type_name("TEXT");
  sub->add_option("--after", command.query.after, "Continue the list after this name")
      ->type_name("NAME");
  AddNumber(sub, "--limit", &command.query.limit, "Maximum number of names (default: 1000)",
            CLI::Range(1, 1'000'000'000).description(""))
      ->type_name("N");
  AddJsonFlag(sub, &command.json);
}

// Adds an option that may be repeated, with one value each time.
void AddRepeatedName(CLI::App* app, const std::string& option, std::vector<std::string>* names,
                     const std::string& description) {
  app->add_option(option, *names, description)
      ->allow_extra_args(false)
      ->check(NotEmpty())
      ->type_name("NAME");
}

void AddEventsRead(CLI::App* events, Action* action) {
  static EventsReadCommand command;
  CLI::App* sub = AddEventsCommand(
      events, "read", "Print the events of a stream or a query, through the index",
      "Each line has the position, time, stream, type, tags and data.\n"
      "Examples:\n"
      "  eventlog events read shop orders --stream order-7\n"
      "  eventlog events read shop orders --tag customer:7 --type Paid --backwards --limit 5",
      RunEventsRead, &command, action);
  sub->add_option("--stream", command.filter.stream, "Print only events of this stream")
      ->check(NotEmpty())
      ->type_name("NAME");
  AddRepeatedName(sub, "--tag", &command.filter.tags, "Print only events with all of these tags");
  AddRepeatedName(sub, "--type", &command.filter.types, "Print only events of one of these types");
  AddNumber(sub, "--after", &command.range.after, "Print only higher positions", kNotNegative)
      ->type_name("P");
  AddNumber(sub, "--before", &command.range.before, "Print only lower positions", kNotNegative)
      ->type_name("P");
  AddNumber(sub, "--limit", &command.range.limit, "Maximum number of events", kNotNegative)
      ->type_name("N");
  sub->add_flag("--backwards", command.range.backwards, "Print the newest events first");
  sub->add_flag("--json", command.json, "Print one JSON object per event, as `export` does");
}

void AddEventsErase(CLI::App* events, Action* action) {
  static EventsEraseCommand command;
  CLI::App* sub =
      AddEventsCommand(events, "erase", "Erase the events of streams or tags for good",
                       "If a name matches no event, nothing is erased.\n"
                       "Examples:\n"
                       "  eventlog events erase shop orders --tag customer:7 --dry-run\n"
                       "  eventlog events erase shop orders --tag customer:7 --within 7d",
                       RunEventsErase, &command, action);
  AddRepeatedName(sub, "--stream", &command.streams, "Erase this stream; can be repeated");
  AddRepeatedName(sub, "--tag", &command.tags, "Erase the events with this tag; can be repeated");
  sub->add_option("--within", command.within,
                  "Hide the events; the application removes them within this time")
      ->check(NotEmpty())
      ->type_name("DURATION");
  sub->add_flag("--dry-run", command.dry_run, "Only count the events");
}

void AddEventsRebuild(CLI::App* events, Action* action) {
  static EventsRebuildCommand command;
  CLI::App* sub = AddEventsCommand(
      events, "rebuild", "Make the application empty a view and apply all events again",
      "Example:\n  eventlog events rebuild shop orders sales", RunEventsRebuild, &command, action);
  sub->add_option("VIEW", command.view, "Projection name")->required();
  AddNumber(sub, "--to-version", &command.version,
            "The version to build after a rollback (default: the highest)",
            CLI::Range(1, INT32_MAX).description(""))
      ->type_name("N");
}

void AddEventsImport(CLI::App* events, Action* action) {
  static EventsImportCommand command;
  CLI::App* sub = AddEventsCommand(
      events, "import", "Fill a new or empty event store from an export",
      "Example:\n  eventlog events export shop orders | eventlog events import copy orders",
      RunEventsImport, &command, action);
  sub->add_option("FILE", command.file, "The export (default: standard input)");
  sub->add_flag("--renumber", command.renumber,
                "Assign new positions, so that a filter can add or reorder events");
  AddConfigs(sub, &command.configs);
}

}  // namespace

void AddEventsCommands(CLI::App* app, Action* action) {
  CLI::App* events =
      AddCommandGroup(app, "events", "Inspect, erase, export or import the events of event stores",
                      "Examples:\n"
                      "  eventlog events describe shop orders\n"
                      "  eventlog events read shop orders --stream order-7\n"
                      "More: eventlog events COMMAND --help");
  static EventsCommand command;
  const auto add = [&](const std::string& name, const std::string& description,
                       const std::string& note, auto run) {
    return AddEventsCommand(events, name, description,
                            note + "Example:\n  eventlog events " + name + " shop orders", run,
                            &command, action);
  };
  AddJsonFlag(
      AddLogCommand(events, "list", "List the event stores",
                    "Example:\n  eventlog events list shop", RunEventsList, &command, action),
      &command.json);
  AddJsonFlag(
      add("describe", "Show the head, unfinished erasures and the health of projections",
          "Exits with 1 if an erasure is overdue or a projection is stuck.\n", RunEventsDescribe),
      &command.json);
  AddEventNames<NameQuery::Kind::kStream>(events, "streams", action);
  AddEventNames<NameQuery::Kind::kType>(events, "types", action);
  AddEventNames<NameQuery::Kind::kTag>(events, "tags", action);
  AddEventsRead(events, action);
  AddEventsErase(events, action);
  AddJsonFlag(add("erasures", "List all erasures, with their deadlines", "", RunEventsErasures),
              &command.json);
  add("finish-erasures", "Remove all hidden events from the files", "", RunEventsFinishErasures);
  AddEventsRebuild(events, action);
  add("export", "Print the store as JSON lines, without hidden events", "", RunEventsExport);
  AddEventsImport(events, action);
}

}  // namespace eventlog::inline v1::cli
