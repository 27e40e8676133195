// Runs the commands in docs/tutorial-cli.md and compares their output with the output shown in
// that document.
#include <stdlib.h>

#include <regex>
#include <string>
#include <vector>

#include "components/cli/tool.h"
#include "support/catch.h"
#include "support/paths.h"

namespace eventlog::test {
namespace {

struct Step {
  std::string command = {};
  std::string output = {};
};

// Parses the document's ```console blocks into "$ command" lines and the output that follows each.
std::vector<Step> ReadTranscript(const std::string& path) {
  std::vector<Step> steps;
  bool in_console = false;
  for (const std::string& line : LinesOf(ReadFileText(path))) {
    if (line.starts_with("```")) {
      in_console = line == "```console";
    } else if (in_console && line.starts_with("$ ")) {
      steps.push_back({line.substr(2)});
    } else if (in_console) {
      REQUIRE_FALSE(steps.empty());
      steps.back().output += line + "\n";
    }
  }
  return steps;
}

// Masks what differs between runs: times, IDs, process IDs, sizes and column widths.
std::string Normalized(std::string text, const std::string& home = "/home/you") {
  for (std::size_t at; (at = text.find(home + "/")) != std::string::npos;) {
    text.replace(at, home.size() + 1, "HOME ");
  }
  const std::pair<const char*, const char*> replacements[] = {
      {"[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z", "TIME"},
      {"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}", "UUID"},
      {"\\b1[0-9]{12}\\b", "MILLISECONDS"},
      {"process [0-9]+", "process PID"},
      {"[0-9.]+ (KiB|MiB|bytes)\\b", "SIZE"},
      {" +", " "},
  };
  for (const auto& [pattern, replacement] : replacements) {
    text = std::regex_replace(text, std::regex(pattern), replacement);
  }
  return text;
}

// Runs all steps in one shell, as a user would, and returns the output of each. The script prints a
// separator line after each command.
std::vector<std::string> RunInOneShell(const std::vector<Step>& steps, const TempDir& directory) {
  constexpr char kBetween[] = "--- next ---\n";
  std::string script =
      "PATH='" + BuiltPath("bin") + "':$PATH\ncd '" + directory.path() + "' || exit 1\nexec 2>&1\n";
  for (const Step& step : steps) script += step.command + "\nprintf '%s' '" + kBetween + "'\n";
  WriteFileText(directory / "script", script);
  const std::string command =
      "sh '" + directory / "script" + "' > '" + directory / "output" + "' < /dev/null";
  REQUIRE(system(command.c_str()) == 0);
  std::vector<std::string> outputs;
  std::string left = ReadFileText(directory / "output");
  for (std::size_t at; (at = left.find(kBetween)) != std::string::npos;) {
    outputs.push_back(left.substr(0, at));
    left.erase(0, at + sizeof kBetween - 1);
  }
  CHECK(left.empty());
  return outputs;
}

TEST_CASE("the commands in tutorial-cli.md print the documented output", "[cli]") {
  const std::vector<Step> steps = ReadTranscript(SourcePath("docs/tutorial-cli.md"));
  REQUIRE(steps.size() > 15);
  const TempDir directory;
  const std::vector<std::string> outputs = RunInOneShell(steps, directory);
  REQUIRE(outputs.size() == steps.size());
  for (std::size_t i = 0; i < steps.size(); ++i) {
    INFO("$ " << steps[i].command << "\n" << outputs[i]);
    CHECK(Normalized(outputs[i], directory.path()) == Normalized(steps[i].output));
  }
}

}  // namespace
}  // namespace eventlog::test
