// cli_faults COMMANDS GROUP EVERY: runs one group of the CLI commands in the file COMMANDS with one
// in EVERY of these faults: a system call fails, a file is corrupt, or the output device is full.
//
// A command must either give the same result as without the fault, or exit with 1 and a message. It
// must name an I/O error as such, and have its effect when it is run again.
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <iostream>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "fmt/format.h"
#include "support/log_files.h"
#include "support/temp_dir.h"
#include "system/cli_faults/forked_cli.h"
#include "system/cli_faults/sample_files.h"

namespace eventlog::test {
namespace {

namespace fs = std::filesystem;

// Selects the system calls that are worth failing. Most are repetitions, such as those of
// Log::Open.
class CallSites {
 public:
  // Whether the error would be returned to a call site that has not handled one yet.
  bool IsNew(const Stack& stack) const {
    return !tolerated_.contains(Innermost(stack)) &&
           std::any_of(stack.begin(), stack.end(),
                       [&](const auto& site) { return !failed_.contains(site); });
  }
  // Whether stacks[index] is the last call of a site that has tolerated an error. True once for
  // each site. An error in an earlier call may have had no effect only because the call was
  // repeated.
  bool TakeLastTolerated(const std::vector<Stack>& stacks, int64_t index) {
    const auto call = stacks.begin() + index;
    const Stack site = Innermost(*call);
    return tolerated_.contains(site) && !tested_last_.contains(site) &&
           std::none_of(call + 1, stacks.end(),
                        [&](const Stack& later) { return Innermost(later) == site; }) &&
           tested_last_.insert(site).second;
  }
  void Note(const Stack& stack, const CliRun& run) {
    if (run.exit_code == 0) {
      tolerated_.insert(Innermost(stack));
    } else {
      failed_.insert(stack.begin(), stack.end());
    }
  }

 private:
  // An error that has no effect is usually ignored or retried close to its origin.
  static Stack Innermost(Stack stack) {
    stack.resize(12);
    return stack;
  }

  std::set<Stack> tolerated_;
  std::set<Stack> tested_last_;
  std::set<std::string> failed_;
};

// Tests one line of commands.txt, on copies of the sample files.
class CommandTest {
 public:
  CommandTest(const std::string& line, const TempDir& samples, int64_t every)
      : samples_(samples), every_(every), digits_vary_(line.starts_with('~')) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(line.substr(digits_vary_ ? 1 : 0), " => ");
    command_ =
        absl::StrReplaceAll(parts.first, {{"DEAD_JOB", ReadFileText(samples / "DEAD_JOB")},
                                          {"WAITING_JOB", ReadFileText(samples / "WAITING_JOB")}});
    effect_ = parts.second;
    fs::current_path(copies_.path());
  }

  // Returns the number of violations.
  int Run(CallSites* sites) {
    CopySamples();
    const CliRun reference = RunCli(command_, {.records_stacks = true});
    expected_ = ResultOf(reference);
    if (reference.exit_code != 0) return Report("no fault", "it failed", reference), violations_;
    FillOutput(reference);
    int64_t call = 0;
    for (const Stack& stack : reference.stacks) {
      const bool is_last = sites->TakeLastTolerated(reference.stacks, call++);
      if (!is_last && !(sites->IsNew(stack) && IsSampled())) continue;
      if (!effect_.empty()) CopySamples();
      const CliRun run = RunCli(command_, {.failing_call = call});
      sites->Note(stack, run);
      CheckIoError(call, run);
    }
    CorruptFiles();
    std::cout << fmt::format("{}: {} faults", command_, faults_ / every_) << std::endl;
    return violations_;
  }

 private:
  bool IsSampled() { return ++faults_ % every_ == 0; }

  void CopySamples() const {
    for (const auto& entry : fs::directory_iterator(".")) fs::remove_all(entry);
    for (const auto word : absl::StrSplit(command_, absl::ByAnyChar(" /"))) {
      const std::string name(word);
      if (fs::exists(samples_ / name)) fs::copy(samples_ / name, name, fs::copy_options::recursive);
    }
  }

  std::string ResultOf(const CliRun& run) const {
    const CliRun shown = effect_.empty() ? run : RunCli(effect_);
    std::string text = shown.exit_code == 0 ? shown.out : shown.err;
    if (digits_vary_) std::erase_if(text, [](char c) { return std::isdigit(c) || c == ' '; });
    return text;
  }

  void Report(const std::string& fault, const std::string& problem, const CliRun& run) {
    ++violations_;
    std::cout << fmt::format(
                     "VIOLATION: {} with {}: {}; exit code {}\n{:.2000}{:.2000}\n"
                     "Expected:\n{:.2000}",
                     command_, fault, problem, run.exit_code, run.err, run.out, expected_)
              << std::endl;
  }

  // Returns true if the command has failed properly.
  bool CheckOutcome(const std::string& fault, const CliRun& run) {
    if (run.exit_code == 1 && !(run.err + run.out).empty()) return true;
    if (run.exit_code != 0 || ResultOf(run) != expected_) Report(fault, "a wrong result", run);
    return false;
  }

  void FillOutput(const CliRun& reference) {
    if (reference.out.empty()) return;
    CopySamples();
    const CliRun run = RunCli(command_, {.is_output_full = true});
    if (run.exit_code != 1 || !absl::StrContains(run.err, "No space left on device")) {
      Report("a full output device", "it was not reported", run);
    }
  }

  void CheckIoError(int64_t call, const CliRun& run) {
    const std::string fault = fmt::format("EIO in call {} ({})", call, run.failed_call);
    // A reader omits the records that it cannot prove to be durable.
    if (run.failed_call == "fdatasync" && absl::StrContains(run.err, "may be incomplete")) return;
    if (!CheckOutcome(fault, run)) return;
    if (!absl::StrContains(run.err + run.out, "Input/output error")) {
      Report(fault, "the message does not name the cause", run);
    }
    if (effect_.empty() || ResultOf(run) == expected_) return;
    const CliRun retry = RunCli(command_);
    if (ResultOf(retry) != expected_) {
      Report(fault, "a retry gave a wrong result", retry);
    }
  }

  // Changes one byte at a time, in the header, the middle and the end of each file.
  void CorruptFiles() {
    // After a crash, corruption of the last writes cannot be distinguished from a torn write. A
    // salvage accepts losses.
    if (absl::StrContains(command_, "crashed") || absl::StrContains(command_, "--salvage")) return;
    // Other commands that write would leave the corruption for the command that shows the effect.
    if (!effect_.empty() && !absl::StrContains(effect_, " new")) return;
    CopySamples();
    std::set<std::pair<std::string, std::size_t>> places;
    for (const auto& entry : fs::recursive_directory_iterator(".")) {
      if (!entry.is_regular_file() || entry.path().extension() == ".txt") continue;
      if (command_.starts_with("dump") &&
          !absl::StrContains(command_, entry.path().string().substr(2)))
        continue;
      const std::size_t size = entry.file_size();
      for (const std::size_t at : {std::size_t{20}, std::size_t{80}, size / 2, size - 1}) {
        if (at < size) places.emplace(entry.path(), at);
      }
    }
    for (const auto& [path, at] : places) {
      if (!IsSampled()) continue;
      FlipByte(path, at);
      const CliRun run = RunCli(command_);
      if (!absl::StrContains(run.out, "index to be rebuilt: " + path.substr(2))) {
        CheckOutcome(fmt::format("byte {} of {} changed", at, path), run);
      }
      effect_.empty() ? FlipByte(path, at) : CopySamples();
    }
  }

  const TempDir& samples_;
  const TempDir copies_;
  const int64_t every_;
  const bool digits_vary_;
  std::string command_;
  std::string effect_;
  std::string expected_;
  int64_t faults_ = 0;
  int violations_ = 0;
};

int RunGroup(const std::string& commands, const std::string& group, int64_t every) {
  if (access("/dev/shm", W_OK) == 0) setenv("TMPDIR", "/dev/shm", /*overwrite=*/0);
  const TempDir samples;
  fs::current_path(samples.path());
  WriteSampleFiles();
  int tests = 0, violations = 0;
  CallSites sites;
  std::string section;
  const std::vector<std::string> lines = absl::StrSplit(commands, '\n', absl::SkipEmpty());
  for (const std::string& line : lines) {
    if (line.starts_with('[')) {
      section = line;
    } else if (section == "[" + group + "]") {
      ++tests;
      violations += CommandTest(line, samples, every).Run(&sites);
    }
  }
  return tests > 0 && violations == 0 ? 0 : 1;
}

}  // namespace
}  // namespace eventlog::test

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's name
extern "C" int __wrap_main(int argc, char** argv) {
  if (argc != 4) return std::cerr << "usage: cli_faults COMMANDS GROUP EVERY\n", 2;
  return eventlog::test::RunGroup(eventlog::test::ReadFileText(argv[1]), argv[2],
                                  std::stoi(argv[3]));
}
