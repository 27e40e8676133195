// Defines the CLI's commands, options and help texts. Each function registers commands with `app`.
// Parsing sets *action to the command that the user selected.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "cli/output.h"

namespace eventlog::inline v1::cli {

using Action = std::function<absl::StatusOr<int>(Output*)>;

void AddTopicCommands(CLI::App* app, Action* action);
void AddGroupCommands(CLI::App* app, Action* action);
void AddEventsCommands(CLI::App* app, Action* action);
void AddQueueCommands(CLI::App* app, Action* action);
// A job ID may begin with a dash, which CLI11 would parse as an option. If `word` is such an ID,
// returns it with a prefix that the `queue` commands remove again. Returns other words unchanged.
std::string ProtectJobId(std::string_view word);
void AddReplicaCommands(CLI::App* app, Action* action);
void AddProduce(CLI::App* app, Action* action);
void AddConsume(CLI::App* app, Action* action);
void AddStats(CLI::App* app, Action* action);
void AddHealth(CLI::App* app, Action* action);
void AddTop(CLI::App* app, Action* action);
void AddVerify(CLI::App* app, Action* action);
void AddDump(CLI::App* app, Action* action);
void AddBackupCommands(CLI::App* app, Action* action);
void AddRecover(CLI::App* app, Action* action);
void AddMirror(CLI::App* app, Action* action);
void AddHandOver(CLI::App* app, Action* action);
void AddMaintain(CLI::App* app, Action* action);
void AddBench(CLI::App* app, Action* action);
void AddConnectorCommands(CLI::App* app, Action* action);
void AddConsole(CLI::App* app, Action* action);
// Registers `serve`. `words` are the arguments after --, which form the command that it runs as a
// child process.
void AddServe(CLI::App* app, std::vector<std::string> words, Action* action);

// Returns a validator that rejects an empty option value, such as an unset shell variable. An empty
// value would otherwise be treated as if the option had been omitted.
inline CLI::Validator NotEmpty() {
  return CLI::Validator(
      [](const std::string& text) {
        return std::string(text.empty() ? "the value must not be empty" : "");
      },
      "");
}

// Adds a command that only groups subcommands.
inline CLI::App* AddCommandGroup(CLI::App* app, const std::string& name,
                                 const std::string& description, const std::string& footer) {
  CLI::App* group = app->add_subcommand(name, description);
  group->footer(footer);
  group->require_subcommand(1);
  return group;
}

// Adds a CLI command that calls `run` with *command. The parser stores the option values in
// *command, which must have static storage duration.
template <typename Command>
CLI::App* AddCommand(CLI::App* app, const std::string& name, const std::string& description,
                     const std::string& footer, absl::StatusOr<int> (*run)(const Command&, Output*),
                     Command* command, Action* action) {
  CLI::App* sub = app->add_subcommand(name, description);
  sub->footer(footer);
  sub->callback([=] { *action = [=](Output* output) { return run(*command, output); }; });
  return sub;
}

// Adds a command whose first argument is the directory of a log.
template <typename Command>
CLI::App* AddLogCommand(CLI::App* app, const std::string& name, const std::string& description,
                        const std::string& footer,
                        absl::StatusOr<int> (*run)(const Command&, Output*), Command* command,
                        Action* action) {
  CLI::App* sub = AddCommand(app, name, description, footer, run, command, action);
  sub->add_option("DIR", command->directory, "Log directory")->required();
  return sub;
}

// --- options shared by several commands

// Validates that a number is not negative. CLI::NonNegativeNumber is not used, because its error
// message prints a 300-digit upper bound. The empty description keeps the range out of the help.
inline const CLI::Validator kNotNegative =
    CLI::Range(std::numeric_limits<int64_t>::max()).description("");

// Adds an option that takes a decimal number. Strips leading zeros, because CLI11 would otherwise
// parse 010 as octal and reject 08.
template <typename Number>
CLI::Option* AddNumber(CLI::App* app, const std::string& name, Number* number,
                       const std::string& description, const CLI::Validator& range) {
  const auto without_zeros = [](const std::string& text) {
    const std::size_t first = text.find_first_not_of('0');
    const bool digits = text.find_first_not_of("0123456789") == std::string::npos;
    return digits && first != std::string::npos ? text.substr(first) : text;
  };
  return app->add_option(name, *number, description)->transform(without_zeros)->check(range);
}

inline void AddPartition(CLI::App* app, std::optional<int32_t>* partition) {
  AddNumber(app, "--partition", partition, "Use only this partition (default: all)", kNotNegative)
      ->type_name("P");
}

inline void AddAllowLocalUsers(CLI::App* app, bool* allow) {
  app->add_flag("--allow-local-users", *allow,
                "Let every user of this machine connect to a loopback address without a login "
                "(default: only the log's user and root)");
}

inline CLI::Option* AddMaxRecordSize(CLI::App* app, int64_t* bytes) {
  return app
      ->add_option("--max-record-size", *bytes,
                   "Size of the largest record that the log accepts, up to 16MiB (default: 1MiB)")
      ->transform(CLI::AsSizeValue(/*kb_is_1000=*/true).description(""))
      ->type_name("SIZE");
}

inline void AddJsonFlag(CLI::App* app, bool* json) {
  app->add_flag("--json", *json, "Print the output as JSON");
}

// Adds the options shared by `group reset` and `queue reset`.
void AddResetOptions(CLI::App* app, GroupResetCommand* command);

inline void AddNoProgress(CLI::App* app, bool* progress) {
  app->add_flag_callback("--no-progress", [=] { *progress = false; }, "Do not show a progress bar");
}

// Adds --config, which sets topic configs.
void AddConfigs(CLI::App* app, std::vector<std::string>* configs);

// Adds an enum option that accepts the names in `words`. The help lists only these names; by
// default, CLI11 would also show the numeric value of each. `Value` is Enum or an optional Enum.
template <typename Value, typename Enum = Value>
CLI::Option* AddWord(CLI::App* app, const std::string& name, Value* value,
                     const std::string& description,
                     const std::vector<std::pair<std::string, Enum>>& words) {
  std::string names;
  for (const auto& [word, meaning] : words) names += (names.empty() ? "" : "|") + word;
  const CLI::CheckedTransformer known(words);
  const auto check = [known, names](std::string& text) {
    return known(text).empty() ? std::string() : text + " is invalid: expected one of " + names;
  };
  return app->add_option(name, *value, description)
      ->transform(CLI::Validator(check, ""))
      ->type_name(names);
}

}  // namespace eventlog::inline v1::cli
