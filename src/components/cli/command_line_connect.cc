// Options and help texts of connect, connector and outbox.
#include "cli/command_line.h"
#include "cli/commands.h"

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
}

void AddConnectorRedrive(CLI::App* app, Action* action) {
  static QueueRedriveCommand command = {.is_connector = true};
  const std::string example = "Example:\n  eventlog connector redrive shop shipping";
  CLI::App* sub = AddLogCommand(
      AddCommandGroup(app, "connector", "Redrive the dead letters of a connector", example),
      "redrive", "Retry the dead letters of a connector",
      "A sink receives its dead letters again as soon as it runs, and no other consumer does. The\n"
      "dead letters of a source are appended to their topics. If one cannot be moved, it is\n"
      "reported and kept, and the exit code is 1.\n" +
          example,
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
  AddConnectorRedrive(app, action);
  AddOutboxSchema(app, action);
}

}  // namespace eventlog::inline v1::cli
