// Entry point of the CLI: parses the command line, runs the command and reports its result.
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/command_line.h"
#include "cli/manual.h"
#include "cli/result.h"
#ifdef EVENTLOG_HAS_KAFKA
#include "eventlog/kafka_server.h"
#endif

namespace eventlog::inline v1::cli {
namespace {

int Report(const absl::Status& status) {
  const int code = ExitCodeOf(status);
  if (code != kExitGood) Note(Describe(status));
  return code;
}

#ifdef EVENTLOG_HAS_KAFKA
// Removes and returns the arguments after -- in a `serve` command line. They must bypass CLI11,
// which would parse an argument that contains [ and ] as a list.
std::vector<std::string> TakeServedCommand(int* argc, char** argv) {
  char** const end = argv + *argc;
  char** const dashes = std::find(argv, end, std::string_view("--"));
  if (dashes == end || std::string_view(argv[1]) != "serve") return {};
  *argc = static_cast<int>(dashes - argv);
  return {dashes + 1, end};
}
#endif

// Returns the arguments in reverse order, as CLI11 expects. "--group=" is split into the option and
// an empty value, because CLI11 would otherwise use the next argument as its value.
std::vector<std::string> ArgumentsOf(int argc, char** argv) {
  std::vector<std::string> arguments;
  for (int i = argc - 1; i > 0; --i) {
    const std::string_view word(argv[i]);
    const bool is_empty = word.starts_with("--") && word.find('=') == word.size() - 1;
    if (is_empty) arguments.emplace_back();
    arguments.emplace_back(word.substr(0, word.size() - (is_empty ? 1 : 0)));
    if (std::string_view(argv[1]) == "queue") arguments.back() = ProtectJobId(arguments.back());
  }
  return arguments;
}

// Newer versions of CLI11 reflow the help by default, which would split the example commands.
void KeepLineBreaks([[maybe_unused]] auto* formatter) {
  if constexpr (requires { formatter->enable_footer_formatting(false); }) {
    formatter->enable_description_formatting(false);
    formatter->enable_footer_formatting(false);
  }
}

int Main(int argc, char** argv) {
  signal(SIGPIPE, SIG_IGN);
  CLI::App app(
      "Inspect, write and read an eventlog directory.\n"
      "Read-only commands work while another process has the log open. Commands that modify\n"
      "the log open it in shared mode, except recover and serve without --shared.");
  app.name("eventlog");
  KeepLineBreaks(app.get_formatter().get());
  app.set_version_flag("--version", "eventlog " EVENTLOG_VERSION);
  app.footer(
      "Exit codes: 0 success, 1 failure or corruption, 2 usage error, 3 a fenced backup.\n"
      "Examples:\n"
      "  printf 'a\\nb\\n' | eventlog produce shop lines && eventlog consume shop lines\n"
      "  eventlog stats shop\n"
      "More: eventlog COMMAND --help");
  app.require_subcommand(1);
  Action action;
  AddTopicCommands(&app, &action);
  AddProduce(&app, &action);
  AddConsume(&app, &action);
  AddGroupCommands(&app, &action);
  AddQueueCommands(&app, &action);
  AddEventsCommands(&app, &action);
  AddReplicaCommands(&app, &action);
  AddStats(&app, &action);
  AddHealth(&app, &action);
  AddTop(&app, &action);
  AddVerify(&app, &action);
  AddDump(&app, &action);
  AddBackupCommands(&app, &action);
  AddMirror(&app, &action);
  AddHandOver(&app, &action);
  AddRecover(&app, &action);
  AddMaintain(&app, &action);
  AddBench(&app, &action);
#ifdef EVENTLOG_HAS_KAFKA
  AddConnectorCommands(&app, &action);
  AddConsole(&app, &action);
  AddServe(&app, TakeServedCommand(&argc, argv), &action);
  // Register Kafka's compression codecs, so that every command can read batches that Kafka clients
  // have compressed.
  AddKafkaCodecs();
#endif
  AddGenerate(&app, &action);
  // Detect an unknown command here, because CLI11 would only report that a subcommand is required.
  const auto is_asked_for = [&](const CLI::App* command) { return command->check_name(argv[1]); };
  const std::vector<const CLI::App*> commands = std::as_const(app).get_subcommands(nullptr);
  if (argc > 1 && argv[1][0] != '-' &&
      std::none_of(commands.begin(), commands.end(), is_asked_for)) {
    Note(std::string("unknown command ") + argv[1] + "; run eventlog --help to list the commands");
    return kExitUsage;
  }
  try {
    app.parse(ArgumentsOf(argc, argv));
  } catch (const CLI::ParseError& error) {
    std::ostringstream text;
    const bool good = app.exit(error, text, text) == 0;
    Output output(good ? STDOUT_FILENO : STDERR_FILENO);
    output.Append(text.str()).IgnoreError();  // Flush returns the same error
    const absl::Status printed = output.Flush();
    return good ? Report(printed) : kExitUsage;
  }
  Output output(STDOUT_FILENO);
  const absl::StatusOr<int> result = action(&output);
  const absl::Status flushed = output.Flush();
  if (!result.ok()) return Report(result.status());
  if (!flushed.ok() && *result == kExitGood) return Report(flushed);
  return *result;
}

}  // namespace
}  // namespace eventlog::inline v1::cli

// Only an allocation failure can throw here, which terminates the process.
// NOLINTNEXTLINE(bugprone-exception-escape)
int main(int argc, char** argv) { return eventlog::cli::Main(argc, argv); }
