// Helpers that run the built CLI as a child process.
#pragma once

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/assert.h"
#include "support/log_files.h"
#include "support/paths.h"
#include "support/temp_dir.h"

namespace eventlog::test {

using Arguments = std::vector<std::string>;

inline std::vector<std::string> LinesOf(const std::string& text) {
  std::vector<std::string> lines;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    lines.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  return lines;
}

// Starts the CLI with the given file descriptors as its standard streams, and returns its process
// ID. A descriptor of -1 leaves that stream closed.
inline pid_t StartTool(const Arguments& arguments, int in, int out, int err) {
  std::string tool = BuiltPath("bin/eventlog");
  std::vector<char*> words = {tool.data()};
  for (const std::string& argument : arguments) words.push_back(const_cast<char*>(argument.data()));
  words.push_back(nullptr);
  const pid_t child = fork();
  EVENTLOG_ASSERT(child >= 0);
  if (child == 0) {
    const auto put = [](int fd, int at) { return fd < 0 ? close(at) : dup2(fd, at); };
    if (put(in, 0) < 0 || put(out, 1) < 0 || put(err, 2) < 0) _exit(126);
    execv(words[0], words.data());
    _exit(127);
  }
  return child;
}

// Waits for the child to exit. Returns its exit code, or the negated number of the signal that
// killed it.
inline int WaitFor(pid_t child) {
  int status = 0;
  EVENTLOG_ASSERT(waitpid(child, &status, 0) == child);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

inline int OpenForTool(const std::string& path, int flags) {
  const int fd = open(path.c_str(), flags | O_CLOEXEC, 0600);
  EVENTLOG_ASSERT(fd >= 0);
  return fd;
}

struct ToolResult {
  int exit_code = 0;
  std::string out = {};
  std::string err = {};
};

// Runs the CLI to completion with `input` as its standard input.
inline ToolResult RunTool(const Arguments& arguments, std::string_view input = "") {
  const TempDir scratch;
  WriteFileText(scratch / "in", input);
  const int in = OpenForTool(scratch / "in", O_RDONLY);
  const int out = OpenForTool(scratch / "out", O_WRONLY | O_CREAT);
  const int err = OpenForTool(scratch / "err", O_WRONLY | O_CREAT);
  ToolResult result;
  result.exit_code = WaitFor(StartTool(arguments, in, out, err));
  close(in);
  close(out);
  close(err);
  result.out = ReadFileText(scratch / "out");
  result.err = ReadFileText(scratch / "err");
  return result;
}

// Runs the CLI with a terminal as `stream` (standard output or standard error) and /dev/null as the
// other streams. The terminal ends lines with \r\n.
inline ToolResult RunToolOnTerminal(const Arguments& arguments, int stream) {
  const int ours = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
  EVENTLOG_ASSERT(ours >= 0 && grantpt(ours) == 0 && unlockpt(ours) == 0);
  const int theirs = OpenForTool(ptsname(ours), O_RDWR | O_NOCTTY);
  const int null = OpenForTool("/dev/null", O_RDWR);
  const bool is_out = stream == STDOUT_FILENO;
  const pid_t tool = StartTool(arguments, null, is_out ? theirs : null, is_out ? null : theirs);
  close(theirs);
  close(null);
  ToolResult result;
  char chunk[4096];
  for (ssize_t got; (got = read(ours, chunk, sizeof chunk)) > 0;) {
    (is_out ? result.out : result.err).append(chunk, static_cast<std::size_t>(got));
  }
  close(ours);
  result.exit_code = WaitFor(tool);
  return result;
}

}  // namespace eventlog::test
