#include "system/cli_faults/forked_cli.h"

#include <execinfo.h>
#include <fcntl.h>
#include <unistd.h>

#include <vector>

#include "absl/strings/str_split.h"
#include "fmt/format.h"
#include "support/child_process.h"
#include "support/log_files.h"
#include "support/temp_dir.h"
#include "system/syscalls/system_calls.h"

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's name for the CLI's main()
extern "C" int __real_main(int argc, char** argv);

namespace eventlog::test {
namespace {

std::string CurrentStack() {
  void* frames[128];
  const int depth = backtrace(frames, std::size(frames));
  std::string text;
  for (int i = 0; i < depth; ++i) text += fmt::format("{} ", frames[i]);
  return text;
}

}  // namespace

CliRun RunCli(const std::string& command, const CliOptions& options) {
  const TempDir scratch;
  std::vector<std::string> words = absl::StrSplit("eventlog " + command, ' ', absl::SkipEmpty());
  CliRun run;
  run.exit_code = RunInChild([&] {
    const auto redirect = [](int stream, const std::string& path) {
      EVENTLOG_ASSERT(dup2(open(path.c_str(), O_RDWR | O_CREAT, 0600), stream) == stream);
    };
    redirect(STDIN_FILENO, "/dev/null");
    redirect(STDOUT_FILENO, options.is_output_full ? "/dev/full" : scratch / "out");
    redirect(STDERR_FILENO, scratch / "err");
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    alarm(60);
    std::string stacks;
    FailCall(options.failing_call, CallError::kIoError, [&] {
      if (options.records_stacks) stacks += CurrentStack() + "\n";
    });
    const int code = __real_main(static_cast<int>(words.size()), argv.data());
    const auto calls = StopFailing();
    const auto at = static_cast<std::size_t>(options.failing_call - 1);
    if (at < calls.size()) WriteFileText(scratch / "call", calls[at]);
    WriteFileText(scratch / "stacks", stacks);
    return code;
  });
  run.out = ReadFileText(scratch / "out");
  run.err = ReadFileText(scratch / "err");
  run.failed_call = ReadFileText(scratch / "call");
  for (const auto line :
       absl::StrSplit(ReadFileText(scratch / "stacks"), '\n', absl::SkipEmpty())) {
    run.stacks.push_back(absl::StrSplit(line, ' ', absl::SkipEmpty()));
  }
  return run;
}

}  // namespace eventlog::test
