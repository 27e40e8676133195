// Serves a log over Kafka's protocol, as long as it is wanted or as long as a command runs.
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/clock.h"
#include "cli/commands.h"
#include "cli/connectors.h"
#include "cli/open_log.h"
#include "cli/output.h"
#include "cli/result.h"
#include "cli/stop.h"
#include "eventlog/errors.h"
#include "eventlog/kafka_server.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"
#include "eventlog/testing/test_broker.h"
#include "fmt/format.h"
#include "kafka/topics/topic_texts.h"
#include "text/text_decoder.h"

namespace eventlog::inline v1::cli {
namespace {

// Variables in the environment of a command.
constexpr const char* kServers = "KAFKA_BOOTSTRAP_SERVERS";
constexpr const char* kTestBroker = "EVENTLOG_TEST_BROKER";  // which a test suite may empty

// The lines of a file that are not empty.
absl::StatusOr<std::vector<std::string>> ReadLines(const std::string& file) {
  std::ifstream input(file, std::ios::binary);
  int error = input ? 0 : errno;
  if (std::error_code ignored; std::filesystem::is_directory(file, ignored)) error = EISDIR;
  if (error != 0) {
    return absl::NotFoundError(
        fmt::format("cannot read {}: {}", file, std::generic_category().message(error)));
  }
  std::string text(std::istreambuf_iterator<char>(input), {});
  EVENTLOG_RETURN_IF_ERROR(text::TextDecoder().Decode(/*all=*/true, 0, &text));
  std::istringstream stream(text);
  std::vector<std::string> lines;
  for (std::string line; std::getline(stream, line);) {
    if (line.ends_with('\r')) line.pop_back();
    if (!line.empty()) lines.push_back(std::move(line));
  }
  return lines;
}

// Reads who can log in, with which password.
absl::StatusOr<std::map<std::string, std::string>> ReadUsers(const std::string& file) {
  std::map<std::string, std::string> passwords;
  if (file.empty()) return passwords;
  EVENTLOG_ASSIGN_OR_RETURN(const std::vector<std::string> lines, ReadLines(file));
  for (const std::string& line : lines) {
    const std::size_t colon = line.find(':');
    const bool is_good = colon != std::string::npos && colon > 0 && colon + 1 < line.size();
    if (!is_good || !passwords.emplace(line.substr(0, colon), line.substr(colon + 1)).second) {
      return absl::InvalidArgumentError(
          fmt::format("{}: user {} has no NAME:PASSWORD of its own", file, passwords.size() + 1));
    }
  }
  if (passwords.empty()) return absl::InvalidArgumentError(file + " names no users");
  return passwords;
}

// Reads the tokens of topics that take events over HTTP. `texts` have a topic each, and behind a
// colon the file with its token.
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
      return absl::InvalidArgumentError(file + " has no single line with a token");
    }
    *token = lines.front();
  }
  return tokens;
}

// Sets where clients connect: each --listen with its --advertise.
absl::Status SetListeners(const ServeCommand& command, KafkaServerOptions* options) {
  if (command.advertise.size() > command.listen.size()) {
    return absl::InvalidArgumentError("--advertise " + command.advertise.back() +
                                      " has no --listen of its own");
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

// What the system takes in place of a list of texts, which must outlive it.
std::vector<char*> PointersTo(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

// Starts the command, which gets SIGPIPE as if a shell had started it: this process ignores it.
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

// Runs the command until it ends, and returns its exit code, or 128 and the number of the signal
// that has ended it, as a shell does. It is asked to stop when this process is, unless Ctrl-C has
// reached both: a second signal would cut off what the command does at its end.
absl::StatusOr<int> RunToEnd(const std::vector<std::string>& command, const std::string& address,
                             const std::vector<std::string>& variables) {
  std::vector<std::string> environment;
  environment.reserve(variables.size());
  for (const std::string& name : variables) environment.push_back(name + "=" + address);
  for (char** other = environ; *other != nullptr; ++other) {
    const std::string_view name = std::string_view(*other).substr(0, std::strcspn(*other, "="));
    if (std::find(variables.begin(), variables.end(), name) == variables.end()) {
      environment.emplace_back(*other);
    }
  }
  EVENTLOG_ASSIGN_OR_RETURN(const pid_t child, Start(command, environment));
  int ended = 0;
  // A wait without end could miss a signal that comes just before it.
  for (bool told = false; waitpid(child, &ended, WNOHANG) == 0;) {
    const bool is_elsewhere = getpgid(child) != getpgrp();  // it has left this job
    const bool must_tell = StopRequestedHere() || (StopRequested() && is_elsewhere);
    if (must_tell && !std::exchange(told, true)) kill(child, SIGTERM);
    absl::SleepFor(absl::Milliseconds(10));
  }
  return WIFEXITED(ended) ? WEXITSTATUS(ended) : 128 + WTERMSIG(ended);
}

// Why the server can do nothing any more. A log whose disk has failed for a moment goes on, because
// nobody else can reopen it.
absl::Status KeepGoing(Log* log) {
  const absl::Status state = log->CheckWritable();
  if (ReasonOf(state) == ErrorReason::kReadOnly) return absl::OkStatus();
  if (ReasonOf(state) != ErrorReason::kPoisoned) return state;
  EVENTLOG_RETURN_IF_ERROR(log->Reopen());
  Note("the log was recovered and goes on");
  return absl::OkStatus();
}

// Until the command ends, or without one until nobody wants the server any more or `look` returns
// an error. The command finds the address in these variables.
absl::StatusOr<int> Serve(const std::string& address, const std::vector<std::string>& command,
                          Output* output, absl::FunctionRef<absl::Status()> look,
                          const std::vector<std::string>& variables = {kServers}) {
  if (!command.empty()) return RunToEnd(command, address, variables);
  EVENTLOG_RETURN_IF_ERROR(output->Append(address + "\n"));
  EVENTLOG_RETURN_IF_ERROR(WaitForStop(output, look));
  return kExitGood;
}

}  // namespace

absl::StatusOr<int> RunServe(const ServeCommand& command, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto passwords, ReadUsers(command.users_file));
  pipeline::Pipeline pipeline;
  if (!command.pipeline_file.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(pipeline, pipeline::ReadPipeline(command.pipeline_file));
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
                                .console_url = command.console_url};
  EVENTLOG_RETURN_IF_ERROR(SetListeners(command, &options));
  EVENTLOG_ASSIGN_OR_RETURN(const auto topics, kafka::ParseTopics(command.topics));
  StopOnSignals();
  std::vector<std::string> words = command.others;
  words.insert(words.end(), command.words.begin(), command.words.end());
  if (command.memory && command.read_only) {
    return absl::InvalidArgumentError("--read-only is for a directory, not for --memory");
  }
  if (!command.pipeline_file.empty() && (command.memory || command.read_only)) {
    return absl::InvalidArgumentError("--connect is for a directory that this program writes");
  }
  if (command.memory) {
    if (!command.first.empty()) words.insert(words.begin(), command.first);
    EVENTLOG_ASSIGN_OR_RETURN(const auto broker,
                              TestBroker::Start(options, topics, command.brokers));
    const auto go_on = [] { return absl::OkStatus(); };
    return Serve(broker->address(), words, output, go_on, {kServers, kTestBroker});
  }
  if (command.first.empty()) {
    return absl::InvalidArgumentError("serve needs a directory or --memory");
  }
  if (command.brokers != 1) {
    return absl::InvalidArgumentError("--brokers is for tests, with --memory");
  }
  const auto tell = [](const LogEvent& event) {
    if (event.kind == LogEvent::Kind::kPoisoned || event.kind == LogEvent::Kind::kStorageError) {
      Note(std::string(event.message));
    }
  };
  const OpenMode mode = command.read_only ? OpenMode::kReadOnly : OpenMode::kCreateIfMissing;
  EVENTLOG_ASSIGN_OR_RETURN(
      Log log,
      OpenLog({.directory = command.first, .open_mode = mode, .observer = tell}, Beside::kNobody));
  for (const auto& [name, topic] : topics) {
    EVENTLOG_RETURN_IF_ERROR(log.OpenTopic(name, topic).status());
  }
  EVENTLOG_ASSIGN_OR_RETURN(KafkaServer server, KafkaServer::Start(log, options));
  EVENTLOG_ASSIGN_OR_RETURN(Connectors connectors, Connectors::Start(pipeline, log));
  const auto look = [&] {
    connectors.TellChanges();
    return KeepGoing(&log);
  };
  EVENTLOG_ASSIGN_OR_RETURN(const int exit_code, Serve(server.address(), words, output, look));
  connectors = Connectors();
  server = KafkaServer();
  EVENTLOG_RETURN_IF_ERROR(log.Close());
  return exit_code;
}

}  // namespace eventlog::inline v1::cli
