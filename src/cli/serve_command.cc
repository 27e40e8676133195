// The `serve` command: serves a log over the Kafka protocol until it is stopped or its child
// command exits.
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "base/error.h"
#include "cli/commands.h"
#include "cli/connectors.h"
#include "cli/open_log.h"
#include "cli/output.h"
#include "cli/peer_transport.h"
#include "cli/result.h"
#include "cli/served_replica.h"
#include "cli/small_file.h"
#include "cli/stop.h"
#include "eventlog/errors.h"
#include "eventlog/kafka_server.h"
#include "eventlog/log.h"
#include "eventlog/remote.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/test_broker.h"
#include "fmt/format.h"
#include "kafka/topics/argument_texts.h"

namespace eventlog::inline v1::cli {
namespace {

// Environment variables that are set for the child command.
constexpr const char* kServers = "KAFKA_BOOTSTRAP_SERVERS";
// The address of an in-memory broker whose data tests may delete. Set only with --memory.
constexpr const char* kTestBroker = "EVENTLOG_TEST_BROKER";
// The URL of that broker's Schema Registry. A preset value is kept only if kKeep names it.
constexpr const char* kRegistryUrl = "KAFKA_SCHEMA_REGISTRY_URL";
constexpr const char* kKeep = "EVENTLOG_KEEP_VARIABLES";
using Variables = std::map<std::string, std::string>;

// Returns the non-empty lines of a file.
absl::StatusOr<std::vector<std::string>> ReadLines(const std::string& file) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string contents, ReadSmallFile(file));
  std::istringstream stream(contents);
  std::vector<std::string> lines;
  for (std::string line; std::getline(stream, line);) {
    if (line.ends_with('\r')) line.pop_back();
    if (!line.empty()) lines.push_back(std::move(line));
  }
  return lines;
}

// Reads the --users file into a map from user name to password.
absl::StatusOr<std::map<std::string, std::string>> ReadUsers(const std::string& file) {
  std::map<std::string, std::string> passwords;
  if (file.empty()) return passwords;
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ReadLines(file));
  for (const std::string& line : lines) {
    const std::size_t colon = line.find(':');
    const bool is_good = colon != std::string::npos && colon > 0 && colon + 1 < line.size();
    if (!is_good || !passwords.emplace(line.substr(0, colon), line.substr(colon + 1)).second) {
      return absl::InvalidArgumentError(
          fmt::format("{}: entry {} must have the form NAME:PASSWORD, with a unique name", file,
                      passwords.size() + 1));
    }
  }
  if (passwords.empty())
    return absl::InvalidArgumentError(file + " contains no NAME:PASSWORD lines");
  return passwords;
}

// Returns the access token of each topic that accepts records over HTTP. Each entry of `texts` is
// "TOPIC:TOKEN_FILE", or "TOPIC" for a topic without a token.
absl::StatusOr<std::map<std::string, std::string>> ReadTokens(
    const std::vector<std::string>& texts) {
  std::map<std::string, std::string> tokens;
  for (const std::string& text : texts) {
    const std::size_t colon = text.find(':');
    std::string* const token = &tokens[text.substr(0, colon)];
    if (colon == std::string::npos) continue;
    const std::string file = text.substr(colon + 1);
    EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ReadLines(file));
    if (lines.size() != 1) {
      return absl::InvalidArgumentError(file + " must contain exactly one line, with the token");
    }
    *token = lines.front();
  }
  return tokens;
}

// Sets the listeners, pairing each --listen with its --advertise.
absl::Status SetListeners(const ServeCommand& command, KafkaServerOptions* options) {
  if (command.advertise.size() > command.listen.size()) {
    return absl::InvalidArgumentError("--advertise " + command.advertise.back() +
                                      " has no matching --listen");
  }
  for (std::size_t i = 0; i < command.listen.size(); ++i) {
    const std::string advertised = i < command.advertise.size() ? command.advertise[i] : "";
    if (i == 0) {
      options->listen = command.listen[i];
      options->advertised_address = advertised;
    } else {
      options->more_listeners.push_back({command.listen[i], advertised});
    }
  }
  return absl::OkStatus();
}

// Returns a null-terminated argv-style array of pointers into `texts`, which must outlive it.
std::vector<char*> PointersTo(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

// Spawns the child command. Restores the default SIGPIPE action for it, because this process
// ignores SIGPIPE.
absl::StatusOr<pid_t> Start(const std::vector<std::string>& command,
                            const std::vector<std::string>& environment) {
  sigset_t defaults;
  sigemptyset(&defaults);
  sigaddset(&defaults, SIGPIPE);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigdefault(&attributes, &defaults);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  pid_t child = 0;
  const int failed = posix_spawnp(&child, command[0].c_str(), nullptr, &attributes,
                                  PointersTo(command).data(), PointersTo(environment).data());
  posix_spawnattr_destroy(&attributes);
  if (failed == 0) return child;
  return absl::NotFoundError(
      fmt::format("cannot run {}: {}", command[0], std::generic_category().message(failed)));
}

// Runs the child command to completion. Returns its exit code, or 128 plus the signal number, like
// a shell. If this process receives SIGINT or SIGTERM, sends SIGTERM to the child. The exception is
// a Ctrl-C that the terminal also delivered to the child, because a second signal would interrupt
// the child's cleanup.
absl::StatusOr<int> RunToEnd(const std::vector<std::string>& command, const Variables& variables) {
  std::vector<std::string> environment;
  environment.reserve(variables.size());
  for (const auto& [name, value] : variables) environment.push_back(name + "=" + value);
  for (char** other = environ; *other != nullptr; ++other) {
    const std::string name(*other, std::strcspn(*other, "="));
    if (!variables.contains(name)) environment.emplace_back(*other);
  }
  EVENTLOG_ASSIGN_OR_RETURN(const pid_t child, Start(command, environment));
  int ended = 0;
  // Poll for the child's exit. A blocking waitpid would not notice a SIGINT or SIGTERM that arrived
  // just before the call.
  for (bool signaled = false; waitpid(child, &ended, WNOHANG) == 0;) {
    const bool is_elsewhere = getpgid(child) != getpgrp();  // the child left our process group
    const bool must_signal = StopRequestedHere() || (StopRequested() && is_elsewhere);
    if (must_signal && !std::exchange(signaled, true)) kill(child, SIGTERM);
    absl::SleepFor(absl::Milliseconds(10));
  }
  return WIFEXITED(ended) ? WEXITSTATUS(ended) : 128 + WTERMSIG(ended);
}

absl::StatusOr<Log> OpenServedLog(const ServeCommand& command) {
  if (command.shared) return OpenToOwn(command.first, command.max_record_bytes);
  const OpenMode mode = command.read_only ? OpenMode::kReadOnly : OpenMode::kCreateIfMissing;
  absl::StatusOr<Log> log = OpenToRun({.directory = command.first,
                                       .open_mode = mode,
                                       .max_record_bytes = command.max_record_bytes});
  if (ReasonOf(log.status()) != ErrorReason::kLocked) return log;
  return internal::Annotate(log.status(),
                            "serve needs exclusive access; pass --shared to share the log with a "
                            "Python or other shared-mode process");
}

// Waits while the owner of a shared log does not step down. Returns nullopt if a signal ends the
// wait.
absl::StatusOr<std::optional<KafkaServer>> StartServer(
    Log* log, const KafkaServerOptions& options, absl::FunctionRef<absl::Status()> health_check) {
  for (std::string noted; !StopRequested(); absl::SleepFor(absl::Milliseconds(100))) {
    absl::StatusOr<KafkaServer> server = KafkaServer::Start(*log, options);
    if (server.ok()) return std::optional(*std::move(server));
    if (ReasonOf(server.status()) != ErrorReason::kNotLeader) return server.status();
    const std::string why(server.status().message());
    if (std::exchange(noted, why) != why) Note("waiting: " + why);
    EVENTLOG_RETURN_IF_ERROR(health_check());
  }
  return std::nullopt;
}

// Empty without --remote.
struct RemoteListener {
  std::unique_ptr<Transport> transport;
  LogServer server;
};

absl::StatusOr<RemoteListener> StartRemote(const ServeCommand& command, const Log& log) {
  RemoteListener listener;
  if (command.remote.empty()) return listener;
  EVENTLOG_ASSIGN_OR_RETURN(
      listener.transport,
      OpenPeerTransport(command, {"--remote", command.remote, "--remote-ca", command.remote_ca}));
  EVENTLOG_ASSIGN_OR_RETURN(listener.server,
                            LogServer::Start(log, {listener.transport.get(), command.remote,
                                                   command.remote_password_file}));
  return listener;
}

// Blocks while the server runs. If `command` is given, runs it with the address and the other
// `variables` in its environment, and waits until it exits. Otherwise prints `address`, and waits
// for a stop signal, a closed output pipe or an error from `health_check`.
absl::StatusOr<int> Serve(const std::string& address, const std::vector<std::string>& command,
                          Output* output, absl::FunctionRef<absl::Status()> health_check,
                          Variables variables = {}) {
  variables[kServers] = address;
  if (!command.empty()) return RunToEnd(command, variables);
  EVENTLOG_RETURN_IF_ERROR(output->Append(address + "\n"));
  EVENTLOG_RETURN_IF_ERROR(WaitForStop(output, health_check));
  return kExitGood;
}

absl::StatusOr<int> ServeDirectory(const ServeCommand& command, const KafkaServerOptions& options,
                                   const std::map<std::string, TopicOptions>& topics,
                                   const pipeline::Pipeline& pipeline,
                                   const std::vector<std::string>& words, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, OpenServedLog(command));
  for (const auto& [name, topic] : topics) {
    EVENTLOG_RETURN_IF_ERROR(log.OpenTopic(name, topic).status());
  }
  Connectors connectors;
  const auto health_check = [&] {
    connectors.ReportChanges();
    return ReopenIfPoisoned(&log);
  };
  if (command.shared) {
    EVENTLOG_ASSIGN_OR_RETURN(connectors, Connectors::Start(pipeline, log));
  }
  EVENTLOG_ASSIGN_OR_RETURN(auto server, StartServer(&log, options, health_check));
  if (!server.has_value()) return kExitGood;
  if (!command.shared) {
    EVENTLOG_ASSIGN_OR_RETURN(connectors, Connectors::Start(pipeline, log));
  }
  EVENTLOG_ASSIGN_OR_RETURN(RemoteListener remote, StartRemote(command, log));
  EVENTLOG_ASSIGN_OR_RETURN(const int exit_code,
                            Serve(server->address(), words, output, health_check));
  remote.server.Close();
  connectors = Connectors();
  server->Close();
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return exit_code;
}

absl::StatusOr<int> ServeReplica(const ServeCommand& command, const KafkaServerOptions& options,
                                 const std::map<std::string, TopicOptions>& topics,
                                 const pipeline::Pipeline& pipeline,
                                 const std::vector<std::string>& words, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto replica, ServedReplica::Open(command, topics));
  EVENTLOG_ASSIGN_OR_RETURN(KafkaServer server, KafkaServer::Start(replica->log(), options));
  EVENTLOG_ASSIGN_OR_RETURN(Connectors connectors, Connectors::Start(pipeline, replica->log()));
  const auto health_check = [&] {
    connectors.ReportChanges();
    return replica->Maintain();
  };
  EVENTLOG_ASSIGN_OR_RETURN(RemoteListener remote, StartRemote(command, replica->log()));
  EVENTLOG_ASSIGN_OR_RETURN(const int exit_code,
                            Serve(server.address(), words, output, health_check));
  remote.server.Close();
  connectors = Connectors();
  replica->HandOver();
  server.Close();
  EVENTLOG_RETURN_IF_ERROR(replica->log().Close());
  return exit_code;
}

absl::StatusOr<int> ServeMemory(const ServeCommand& command, const KafkaServerOptions& options,
                                const std::map<std::string, TopicOptions>& topics,
                                const std::vector<std::string>& words, Output* output) {
  BrokerSetup setup = {.acls = command.acls};
  EVENTLOG_ASSIGN_OR_RETURN(setup.settings, kafka::ParseSettings(command.settings));
  EVENTLOG_ASSIGN_OR_RETURN(setup.users, kafka::ParseUsers(command.test_users));
  EVENTLOG_ASSIGN_OR_RETURN(const auto broker,
                            TestBroker::Start(options, topics, command.brokers, setup));
  const auto no_check = [] { return absl::OkStatus(); };
  Variables variables = {{kTestBroker, broker->address()}};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  const char* const kept = std::getenv(kKeep);
  if (kept == nullptr || !std::string_view(kept).contains(kRegistryUrl)) {
    variables[kRegistryUrl] = "http://" + broker->address();
  }
  return Serve(broker->address(), words, output, no_check, variables);
}

}  // namespace

absl::StatusOr<int> RunServe(const ServeCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto passwords, ReadUsers(command.users_file));
  pipeline::Pipeline pipeline;
  if (!command.pipeline_file.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(pipeline, ReadPipeline(command.pipeline_file));
  }
  std::vector<std::string> http = command.http_topics;
  for (const auto& [topic, token_file] : pipeline.http_topics) {
    http.push_back(token_file.empty() ? topic : topic + ":" + token_file);
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto http_topics, ReadTokens(http));
  if (command.check) {
    EVENTLOG_ASSIGN_OR_RETURN(const bool is_fine, CheckConnectors(pipeline, output));
    return is_fine ? kExitGood : kExitFailed;
  }
  KafkaServerOptions options = {.tls = command.tls,
                                .insecure_plaintext = command.insecure_plaintext,
                                .num_partitions = command.num_partitions,
                                .security = {passwords, command.super_users},
                                .console = command.console,
                                .http_topics = http_topics,
                                .console_url = command.console_url,
                                .auto_create_topics = !command.no_auto_create_topics,
                                .allow_local_users = command.allow_local_users,
                                .max_memory_bytes = command.max_memory_bytes};
  EVENTLOG_RETURN_IF_ERROR(SetListeners(command, &options));
  EVENTLOG_ASSIGN_OR_RETURN(const auto topics, kafka::ParseTopics(command.topics));
  StopOnSignals();
  std::vector<std::string> words = command.others;
  words.insert(words.end(), command.words.begin(), command.words.end());
  if (command.memory && command.read_only) {
    return absl::InvalidArgumentError("--read-only cannot be combined with --memory");
  }
  if (command.shared && (command.memory || command.read_only)) {
    return absl::InvalidArgumentError("--shared cannot be combined with --memory or --read-only");
  }
  if (!command.pipeline_file.empty() && (command.memory || command.read_only)) {
    return absl::InvalidArgumentError("--connect cannot be combined with --memory or --read-only");
  }
  if (command.memory) {
    if (!command.first.empty()) words.insert(words.begin(), command.first);
    return ServeMemory(command, options, topics, words, output);
  }
  if (command.first.empty()) {
    return absl::InvalidArgumentError("serve requires a directory or --memory");
  }
  if (command.brokers != 1) return absl::InvalidArgumentError("--brokers requires --memory");
  const auto serve = command.replica_set.empty() ? ServeDirectory : ServeReplica;
  return serve(command, options, topics, pipeline, words, output);
}

}  // namespace eventlog::inline v1::cli
