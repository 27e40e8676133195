// Options and help texts of connect, connector and outbox.
#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/health_command.h"

namespace eventlog::inline v1::cli {
namespace {

void AddConnect(CLI::App* app, Action* action) {
  static ConnectCommand command;
  CLI::App* sub = AddLogCommand(
      app, "connect", "Run the connectors of a pipeline file",
      "Runs until SIGINT or SIGTERM. Shares the log with Python applications and other processes\n"
      "in shared mode. If one of them already runs a connector, this one waits as a standby.\n"
      "Example:\n  eventlog connect shop pipeline.toml",
      RunConnect, &command, action);
  sub->add_option("FILE", command.pipeline_file, "Pipeline file in TOML")->required();
  sub->add_flag("--check", command.check,
                "Test each connector's external system, report problems, and exit");
  sub->add_option("--metrics", command.metrics, "Serve Prometheus metrics at this address")
      ->check(NotEmpty())
      ->type_name("ADDRESS:PORT");
  AddMaxRecordSize(sub, &command.max_record_bytes);
  AddAllowLocalUsers(sub, &command.allow_local_users);
}

void AddConnectorAdopt(CLI::App* connector, Action* action) {
  static RunnerCommand command;
  CLI::App* sub = AddLogCommand(
      connector, "adopt", "Move the table of an outbox, an inbox or a view to this log",
      "Use it if NAME rejects its table, because that belongs to another log or has lost\n"
      "its position. NAME then continues at the position that this log stores, or from\n"
      "the start, and the other log is rejected instead. It must have been started once.\n"
      "Example:\n  eventlog connector adopt shop billing",
      RunConnectorAdopt, &command, action);
  sub->add_option("NAME", command.name, "Name, as `eventlog health` lists it")
      ->required()
      ->check(NotEmpty());
}

void AddConnectorRedrive(CLI::App* connector, Action* action) {
  static QueueRedriveCommand command = {.is_connector = true};
  CLI::App* sub = AddLogCommand(
      connector, "redrive", "Retry the dead letters of a connector",
      "A sink receives its dead letters again as soon as it runs, and no other consumer does. The\n"
      "dead letters of a source are appended to their topics. If one cannot be moved, it is\n"
      "reported and kept, and the exit code is 1.\n"
      "Example:\n  eventlog connector redrive shop shipping",
      RunQueueRedrive, &command, action);
  sub->add_option("NAME", command.queue, "Connector name")->required();
  sub->add_option("--from", command.from, "Dead-letter topic (default: NAME.dead-letters)")
      ->type_name("T");
}

void AddOutboxSchema(CLI::App* app, Action* action) {
  static OutboxSchemaCommand command;
  const std::string example = "Example:\n  eventlog outbox schema postgres | psql shop";
  CLI::App* sub = AddCommand(
      AddCommandGroup(app, "outbox", "Print the schema of an outbox table", example), "schema",
      "Print the SQL that creates an outbox table", example, RunOutboxSchema, &command, action);
  AddWord(sub, "DATABASE", &command.is_postgres, "Kind of database",
          {{"sqlite", false}, {"postgres", true}})
      ->required();
  sub->add_option("--table", command.table, "Table name in PostgreSQL (default: eventlog_outbox)")
      ->type_name("NAME");
}

}  // namespace

void AddConnectorCommands(CLI::App* app, Action* action) {
  AddConnect(app, action);
  CLI::App* connector =
      AddCommandGroup(app, "connector", "Redrive a connector's dead letters, or adopt its table",
                      "`eventlog health` shows the state of the connectors.\n"
                      "Examples:\n"
                      "  eventlog connector redrive shop shipping\n"
                      "  eventlog connector adopt shop billing");
  AddConnectorRedrive(connector, action);
  AddConnectorAdopt(connector, action);
  AddOutboxSchema(app, action);
}

}  // namespace eventlog::inline v1::cli
