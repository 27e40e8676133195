// Generates the man page, the reference page and the bash completion script from the command-line
// definition, so that they always match --help.
#pragma once

#include <string>

#include "cli/command_line.h"

namespace eventlog::inline v1::cli {

// Returns the man page in roff format.
std::string ManualPage(const CLI::App& app);

// Returns docs/reference/cli.md.
std::string MarkdownPage(const CLI::App& app);

// Returns a bash script that completes commands, options and option values such as `--mode skip`.
// Other arguments are completed as file names.
std::string BashCompletion(const CLI::App& app);

// Adds the hidden command `generate`, which prints one of these. `./dev release` and `./dev docs`
// run it.
void AddGenerate(CLI::App* app, Action* action);

}  // namespace eventlog::inline v1::cli
