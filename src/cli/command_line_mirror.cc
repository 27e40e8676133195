// Options and help texts of mirror and hand-over, which copy or migrate a log to a Kafka cluster.
#include "cli/command_line.h"
#include "cli/commands.h"

namespace eventlog::inline v1::cli {
namespace {

CLI::Option* AddCluster(CLI::App* app, MirrorCommand* command) {
  KafkaMirrorOptions& options = command->options;
  CLI::Option* const to =
      app->add_option("--to", options.kafka.bootstrap_servers, "Bootstrap servers of the cluster")
          ->check(NotEmpty())
          ->type_name("HOST:PORT,...");
  app->add_option("--topic", options.topics,
                  "Topic to copy; * matches any characters (repeatable; default: all)")
      ->allow_extra_args(false)
      ->type_name("NAME");
  app->add_option("--name", options.name,
                  "Name that identifies this mirror in the cluster (default: the directory name)")
      ->type_name("NAME");
  app->add_option(
         "--replication-factor", options.replication_factor,
         "Replication factor of the topics that are created (default: the cluster's default)")
      ->type_name("N");
  app->add_option("--user", options.kafka.user, "User name for authentication over TLS")
      ->type_name("NAME");
  app->add_option("--password-file", options.kafka.password_file,
                  "File whose only line is the user's password")
      ->type_name("FILE");
  app->add_option("--tls-ca", options.kafka.tls.ca_file,
                  "CA certificate for verifying the brokers; enables TLS")
      ->type_name("FILE");
  app->add_option("--tls-certificate", options.kafka.tls.certificate_file,
                  "Client certificate to present to the brokers")
      ->type_name("FILE");
  app->add_option("--tls-key", options.kafka.tls.private_key_file,
                  "Private key of --tls-certificate")
      ->type_name("FILE");
  app->add_option("--kafka-config", command->configs,
                  "librdkafka property, such as sasl.mechanisms=SCRAM-SHA-512")
      ->allow_extra_args(false)
      ->type_name("KEY=VALUE");
  app->add_flag(
      "--dry-run", command->dry_run,
      "Only list the problems that would prevent copying, and exit with 1 if there are any");
  AddNoProgress(app, &command->progress);
  return to;
}

}  // namespace

void AddMirror(CLI::App* app, Action* action) {
  static MirrorCommand command;
  CLI::App* sub = AddLogCommand(
      app, "mirror", "Continuously copy a log to an Apache Kafka cluster",
      "Works while another process has the log open, and does not affect that process. Each\n"
      "record is copied exactly once and in order, and the next run resumes where this one\n"
      "stopped. Runs until Ctrl-C.\n"
      "Examples:\n"
      "  eventlog mirror shop --to kafka.example:9092 --dry-run\n"
      "  eventlog mirror shop --to kafka.example:9092 --group billing\n"
      "  eventlog mirror shop --to kafka.example:9092 --until end",
      RunMirror, &command, action);
  AddCluster(sub, &command)->required();
  sub->add_option("--group", command.options.groups,
                  "Consumer group whose offsets to copy; * selects all groups (repeatable)")
      ->allow_extra_args(false)
      ->type_name("NAME");
  AddWord(sub, "--until", &command.until_end, "Exit once the records that exist now are copied",
          {{"end", true}});
}

void AddHandOver(CLI::App* app, Action* action) {
  static HandOverCommand command;
  MirrorCommand& mirror = command.mirror;
  CLI::App* sub = AddCommand(
      app, "hand-over", "Permanently migrate a log to an Apache Kafka cluster",
      "First copies the log as `mirror` does. The final step requires that no other process has\n"
      "the log open: it copies the remaining records, commits the group offsets in the cluster,\n"
      "and leaves the log read-only. It fails if it would strand jobs, connectors, event stores\n"
      "or open transactions; --dry-run lists them.\n"
      "Examples:\n"
      "  eventlog hand-over shop --to kafka.example:9092\n"
      "  eventlog hand-over shop --cancel",
      RunHandOver, &command, action);
  sub->add_option("DIR", mirror.directory, "Log directory")->required();
  CLI::Option* const to = AddCluster(sub, &mirror);
  sub->add_option("--group", mirror.options.groups,
                  "Consumer group whose offsets to migrate (repeatable; default: all)")
      ->allow_extra_args(false)
      ->type_name("NAME");
  AddNumber(sub, "--timeout", &command.timeout_seconds,
            "Seconds to wait for the cluster in the final step (default: 600)",
            CLI::Range(1.0, 86400.0))
      ->type_name("S");
  sub->add_flag("--cancel", command.cancel,
                "Cancel an incomplete hand-over and make the log writable again")
      ->excludes(to);
}

}  // namespace eventlog::inline v1::cli
