// Options and help texts of serve and console, the commands that run a server.
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "cli/command_line.h"
#include "cli/commands.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr const char* kProxyUrl = "Public URL of the web console, if it is behind a reverse proxy";

// Runs `serve`, and replaces the KafkaServerOptions field names in its error message with the
// corresponding flags. Only whole words are replaced, so file names are unaffected.
absl::StatusOr<int> ServeWithFlags(const ServeCommand& command, Output* output) {
  constexpr std::pair<std::string_view, std::string_view> kFlags[] = {
      {"advertised_address", "--advertise"},
      {"ca_file", "--tls-ca"},
      {"certificate_file", "--tls-certificate"},
      {"console_url", "--console-url"},
      {"insecure_plaintext", "--insecure-plaintext"},
      {"max_memory_bytes", "--max-memory"},
      {"num_partitions", "--num-partitions"},
      {"private_key_file", "--tls-key"},
      {"tls", "--tls-certificate"}};
  const absl::StatusOr<int> served = RunServe(command, output);
  if (ReasonOf(served.status()) != ErrorReason::kInvalidOption) return served;
  std::vector<std::string> words = absl::StrSplit(served.status().message(), ' ');
  for (std::string& word : words) {
    const std::size_t length = word.find_last_not_of(",:;") + 1;
    for (const auto& [option, flag] : kFlags) {
      if (std::string_view(word).substr(0, length) == option) word.replace(0, length, flag);
    }
  }
  return internal::MakeError(ErrorReason::kInvalidOption, absl::StrJoin(words, " "));
}

void AddSecurityOptions(CLI::App* sub, ServeCommand* command) {
  sub->add_option("--users", command->users_file,
                  "Require authentication, with the users in this file: one NAME:PASSWORD per line")
      ->check(NotEmpty())
      ->type_name("FILE");
  sub->add_option("--super-user", command->super_users,
                  "User with all permissions; other users are limited by ACLs")
      ->allow_extra_args(false)
      ->type_name("NAME");
  sub->add_option("--tls-certificate", command->tls.certificate_file,
                  "Server certificate; clients need a certificate too, unless they use a password")
      ->type_name("FILE");
  sub->add_option("--tls-key", command->tls.private_key_file, "Private key of --tls-certificate")
      ->type_name("FILE");
  sub->add_option("--tls-ca", command->tls.ca_file, "CA certificate for verifying clients")
      ->type_name("FILE");
  sub->add_flag(
      "--insecure-plaintext", command->insecure_plaintext,
      "Allow a non-local address without TLS; anyone who can connect can read and write the log");
  AddAllowLocalUsers(sub, &command->allow_local_users);
}

void AddTestOptions(CLI::App* sub, ServeCommand* command) {
  sub->add_option("--brokers", command->brokers,
                  "With --memory: number of brokers that clients see (default: 1)")
      ->type_name("N");
  const auto add = [sub](const char* name, auto* values, const char* type, const char* help) {
    sub->add_option(name, *values, help)
        ->allow_extra_args(false)
        ->type_name(type)
        ->needs("--memory");
  };
  add("--config", &command->settings, "NAME=VALUE", "Kafka broker setting (repeatable)");
  add("--user", &command->test_users, "NAME:PASSWORD",
      "SASL user of a test; the local control API needs no login (repeatable)");
  add("--acl", &command->acls, "RULE", "ACL such as 'allow ann Read topic orders' (repeatable)");
}

void AddRemoteOptions(CLI::App* sub, ServeCommand* command) {
  CLI::Option* const remote =
      sub->add_option("--remote", command->remote,
                      "Also serve the library's API at this address, with full access")
          ->check(NotEmpty())
          ->type_name("ADDRESS:PORT")
          ->excludes("--memory", "--read-only");
  sub->add_option("--remote-ca", command->remote_ca,
                  "CA certificate for verifying the clients of --remote")
      ->type_name("FILE")
      ->needs(remote);
  sub->add_option("--remote-password-file", command->remote_password_file,
                  "File with a password that the clients of --remote must present")
      ->type_name("FILE")
      ->needs(remote);
}

void AddReplicaOptions(CLI::App* sub, ServeCommand* command) {
  CLI::Option* const set =
      sub->add_option("--replica-set", command->replica_set,
                      "Replicate the log with the servers that have this name and coordinator")
          ->type_name("NAME")
          ->excludes("--memory", "--shared", "--read-only");
  const auto add = [&](const char* name, std::string* value, const char* type, const char* help) {
    return sub->add_option(name, *value, help)->check(NotEmpty())->type_name(type)->needs(set);
  };
  set->check(NotEmpty());
  set->needs(add("--coordinator", &command->coordinator, "URL",
                 "Where the replicas elect their leader: postgresql://USER@HOST/DATABASE, or etcd "
                 "endpoints separated by commas, with etcdctl's environment variables for TLS and "
                 "the login"));
  set->needs(add("--replica-listen", &command->replica_listen, "ADDRESS:PORT",
                 "Address on which other replicas reach this one"));
  add("--replica-advertise", &command->replica_advertise, "HOST:PORT",
      "Address to advertise to other replicas (default: --replica-listen)");
  add("--replica-ca", &command->replica_ca, "FILE",
      "CA certificate for verifying replicas, which present their --tls-certificate");
}

}  // namespace

void AddConsole(CLI::App* app, Action* action) {
  static ConsoleCommand command;
  CLI::App* sub = AddLogCommand(
      app, "console", "Browse a log's records and group offsets in a web browser",
      "Prints the console's URL and runs until Ctrl-C. Works while another process has the log\n"
      "open. Without --shared, this console is read-only.\n"
      "Examples:\n"
      "  eventlog console shop\n"
      "  eventlog console shop --listen 127.0.0.1:8080",
      RunConsole, &command, action);
  sub->add_option(
         "--listen", command.listen,
         "Local address to listen on; other machines cannot connect (default: the same port for "
         "the same log, if it is free)")
      ->type_name("ADDRESS:PORT");
  sub->add_option("--console-url", command.url, kProxyUrl)->type_name("URL");
  AddAllowLocalUsers(sub, &command.allow_local_users);
  sub->add_flag(
      "--shared", command.shared,
      "Open the log in shared mode, so that the console can reset groups and cancel jobs");
}

void AddServe(CLI::App* app, std::vector<std::string> words, Action* action) {
  static ServeCommand command;
  command.words = std::move(words);
  CLI::App* sub = AddCommand(
      app, "serve", "Serve a log to Kafka clients",
      "Prints the address to use as bootstrap.servers, and runs until SIGINT or SIGTERM, or until\n"
      "the reader of its standard output exits. If a COMMAND is given, runs it with the address\n"
      "in KAFKA_BOOTSTRAP_SERVERS, stops when it exits, and returns its exit code.\n"
      "Needs exclusive access to DIR, unless --shared or --read-only is given.\n"
      "Examples:\n"
      "  eventlog serve shop --listen 127.0.0.1:9092\n"
      "  eventlog serve --memory --topic orders:4 -- pytest tests",
      ServeWithFlags, &command, action);
  sub->add_option("DIR", command.first, "Log directory (omit with --memory)");
  sub->add_option("COMMAND", command.others, "Command to run against this broker, given after --");
  sub->add_flag("--memory", command.memory, "Serve an in-memory log that is discarded on exit");
  sub->add_flag("--shared", command.shared,
                "Share the log with Python and other shared-mode processes; if one of them is the "
                "owner, it becomes a guest");
  sub->add_flag("--read-only", command.read_only,
                "Serve the log read-only, while another process may write to it");
  sub->add_flag("--console", command.console,
                "Serve the web console at http://ADDRESS:PORT/ (always on with --memory)");
  sub->add_option("--console-url", command.console_url, kProxyUrl)->type_name("URL");
  sub->add_option("--topic", command.topics, "Topic to create (repeatable)")
      ->allow_extra_args(false)
      ->type_name("NAME:PARTITIONS");
  sub->add_option("--http-topic", command.http_topics,
                  "Topic that accepts JSON records at POST http://ADDRESS:PORT/topics/NAME; with "
                  "FILE, requests must present the token in that file")
      ->allow_extra_args(false)
      ->type_name("NAME[:FILE]");
  CLI::Option* const connect = sub->add_option("--connect", command.pipeline_file,
                                               "Also run the connectors in this pipeline file")
                                   ->check(NotEmpty())
                                   ->type_name("FILE.toml");
  sub->add_flag("--check", command.check,
                "With --connect: test each connector's external system, report problems, and exit")
      ->needs(connect);
  AddTestOptions(sub, &command);
  sub->add_option("--max-memory", command.max_memory_bytes,
                  "With --memory: size at which the log rejects more records (default: 1GiB)")
      ->transform(CLI::AsSizeValue(/*kb_is_1000=*/true).description(""))
      ->type_name("SIZE");
  AddMaxRecordSize(sub, &command.max_record_bytes)->excludes("--memory");
  sub->add_option("--num-partitions", command.num_partitions,
                  "Partition count of automatically created topics (default: 1)")
      ->type_name("N");
  sub->add_flag("--no-auto-create-topics", command.no_auto_create_topics,
                "Do not create a missing topic when a Kafka client uses it");
  sub->add_option("--listen", command.listen,
                  "Address to listen on (repeatable; default: any free port on localhost)")
      ->allow_extra_args(false)
      ->envname("EVENTLOG_LISTEN")
      ->type_name("ADDRESS:PORT");
  sub->add_option("--advertise", command.advertise,
                  "Address to advertise to clients, one per --listen in the same order (default: "
                  "the address that the client first connected to)")
      ->allow_extra_args(false)
      ->type_name("HOST:PORT");
  AddSecurityOptions(sub, &command);
  AddRemoteOptions(sub, &command);
  AddReplicaOptions(sub, &command);
}

}  // namespace eventlog::inline v1::cli
