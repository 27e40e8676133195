#include "cli/manual.h"

#include <functional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "cli/result.h"

namespace eventlog::inline v1::cli {
namespace {

// Returns the visible subcommands. In CLI11, hidden commands have an empty group name.
std::vector<const CLI::App*> CommandsOf(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* sub) { return !sub->get_group().empty(); });
}

// Returns the options except --help, which every command has.
std::vector<const CLI::Option*> OptionsOf(const CLI::App& app) {
  return app.get_options([&](const CLI::Option* option) { return option != app.get_help_ptr(); });
}

// Calls `visit` for each leaf command with its full name, such as "eventlog topic list".
void ForEachCommand(const CLI::App& app, const std::string& name,
                    const std::function<void(const CLI::App&, const std::string&)>& visit) {
  const std::vector<const CLI::App*> commands = CommandsOf(app);
  if (commands.empty()) visit(app, name);
  for (const CLI::App* sub : commands) {
    ForEachCommand(*sub, absl::StrCat(name, " ", sub->get_name()), visit);
  }
}

// Escapes `text` so that roff prints it literally. `line_end` terminates every line but the last.
std::string Roff(const std::string& text, const std::string& line_end = "\n") {
  return "\\&" + absl::StrReplaceAll(text, {{"\\", "\\e"},
                                            {"-", "\\-"},
                                            {"'", "\\(aq"},
                                            {"`", "\\(ga"},
                                            {"^", "\\(ha"},
                                            {"~", "\\(ti"},
                                            {"\n", line_end + "\\&"}});
}

// Returns `text` as a preformatted roff block.
std::string RoffLines(const std::string& text) {
  return absl::StrCat(".PP\n.nf\n", Roff(text), "\n.fi\n");
}

// Returns what follows the option's name, such as " N (required)".
std::string ValueOf(const CLI::Option& option) {
  if (option.get_positional()) return "";
  return absl::StrCat(option.get_type_size() == 0 ? "" : " " + option.get_type_name(),
                      option.get_required() ? " (required)" : "");
}

std::string UsageOf(const CLI::App& command, const std::string& name) {
  // The label and the line breaks around the usage depend on the version of CLI11.
  std::string usage = CLI::Formatter().make_usage(&command, name);
  usage.erase(0, usage.find(name));
  absl::StripTrailingAsciiWhitespace(&usage);
  return usage;
}

std::string RoffOption(const CLI::Option& option) {
  return absl::StrCat(".TP\n\\fB", Roff(option.get_name(false, true)), "\\fR",
                      Roff(ValueOf(option)), "\n", Roff(option.get_description(), "\n.br\n"), "\n");
}

std::string RoffCommand(const CLI::App& command, const std::string& name) {
  std::string text = absl::StrCat(".SS\n", Roff(UsageOf(command, name)), "\n",
                                  Roff(command.get_description()), ".\n");
  for (const CLI::Option* option : OptionsOf(command)) text += RoffOption(*option);
  return text + RoffLines(command.get_footer());
}

std::string MarkdownLines(const std::string& text) {
  return absl::StrCat("\n```text\n", text, "\n```\n");
}

std::string MarkdownCommand(const CLI::App& command, const std::string& name) {
  std::string lines = UsageOf(command, name) + "\n";
  for (const CLI::Option* option : OptionsOf(command)) {
    absl::StrAppend(&lines, "\n", option->get_name(false, true), ValueOf(*option), "\n    ",
                    absl::StrReplaceAll(option->get_description(), {{"\n", "\n    "}}));
  }
  return absl::StrCat("\n## ", name, "\n\n", command.get_description(), ".\n",
                      MarkdownLines(absl::StrCat(lines, "\n\n", command.get_footer())));
}

// Returns one entry of the bash script's completion table. It maps the partial command line
// `before` to the `words` that can follow it.
std::string Row(const std::string& before, const std::vector<std::string>& words) {
  if (words.empty()) return "";
  std::string row = absl::StrCat("    ['", before, "']='");
  for (const std::string& word : words) absl::StrAppend(&row, row.ends_with('\'') ? "" : " ", word);
  return row + "'\n";
}

std::string RowsOf(const CLI::App& app, const std::string& name) {
  std::string rows;
  std::vector<std::string> names;
  for (const CLI::App* sub : CommandsOf(app)) {
    names.push_back(sub->get_name());
    rows += RowsOf(*sub, absl::StrCat(name, " ", sub->get_name()));
  }
  std::vector<std::string> options = {"--help"};
  for (const CLI::Option* option : OptionsOf(app)) {
    if (!option->nonpositional()) continue;
    options.push_back(option->get_name());
    const std::string type = option->get_type_name();
    if (type.find('|') == std::string::npos) continue;
    rows +=
        Row(absl::StrCat(name, " ", option->get_name()), {absl::StrReplaceAll(type, {{"|", " "}})});
  }
  return Row(name, names) + Row(name + " -", options) + rows;
}

}  // namespace

std::string ManualPage(const CLI::App& app) {
  const std::string description = app.get_description();
  std::string page =
      absl::StrCat(".TH EVENTLOG 1 \"\" \"", app.version(), "\"\n.SH NAME\neventlog \\- ",
                   Roff(description.substr(0, description.find('.'))), "\n.SH SYNOPSIS\n",
                   "\\fBeventlog\\fR COMMAND [OPTIONS] ...\n.SH DESCRIPTION\n", Roff(description),
                   "\n", RoffLines(app.get_footer()), ".SH COMMANDS\n");
  ForEachCommand(app, "eventlog", [&](const CLI::App& command, const std::string& name) {
    page += RoffCommand(command, name);
  });
  return page;
}

std::string MarkdownPage(const CLI::App& app) {
  std::string page = absl::StrCat("# CLI\n\nThis page is generated from the CLI's `--help`.\n\n",
                                  app.get_description(), "\n", MarkdownLines(app.get_footer()));
  ForEachCommand(app, "eventlog", [&](const CLI::App& command, const std::string& name) {
    page += MarkdownCommand(command, name);
  });
  return page;
}

std::string BashCompletion(const CLI::App& app) {
  return absl::StrCat(R"(# Completes the command line of eventlog in bash.
_eventlog() {
  local -A after=(
)",
                      RowsOf(app, "eventlog"), R"(  )
  local command=eventlog word=${COMP_WORDS[COMP_CWORD]} before
  for before in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    [[ $before != -- ]] || return 0  # a child command follows
    [[ $before == -* || -z ${after[$command $before -]} ]] || command+=" $before"
  done
  local words=${after[$command $before]-${after[$command]}}
  [[ $word != -* ]] || words=${after[$command -]}
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
}
complete -o default -F _eventlog eventlog
)");
}

void AddGenerate(CLI::App* app, Action* action) {
  static std::string page;
  CLI::App* sub = app->add_subcommand("generate", "Print the manual or the bash completion script");
  sub->group("");
  sub->add_option("PAGE", page)->required()->check(CLI::IsMember({"man", "markdown", "bash"}));
  sub->callback([=] {
    *action = [=](Output* output) -> absl::StatusOr<int> {
      const auto generate = page == "man"    ? ManualPage
                            : page == "bash" ? BashCompletion
                                             : MarkdownPage;
      const absl::Status printed = output->Append(generate(*app));
      if (!printed.ok()) return printed;
      return kExitGood;
    };
  });
}

}  // namespace eventlog::inline v1::cli
