#include "io/child_process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "base/no_cancellation.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "os/posix/descriptor.h"

namespace eventlog::inline v1::internal {
namespace {

// Receives one stream of a child. Unlike with a pipe, nothing waits for a daemon that inherits it.
class CapturedStream {
 public:
  CapturedStream() = default;
  ~CapturedStream() {
    if (fd_ >= 0) CloseDescriptor(fd_);
  }
  CapturedStream(const CapturedStream&) = delete;
  CapturedStream& operator=(const CapturedStream&) = delete;

  int fd() const { return fd_; }
  std::size_t size() const {
    struct stat about = {};
    return fstat(fd_, &about) == 0 ? static_cast<std::size_t>(about.st_size) : 0;
  }
  std::string Read() const {
    std::string text(size(), '\0');
    const ssize_t bytes = pread(fd_, text.data(), text.size(), 0);
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(bytes, 0)));
    return text;
  }

 private:
  const int fd_ = NewDescriptor([] { return memfd_create("eventlog-child", MFD_CLOEXEC); });
};

absl::StatusOr<pid_t> SpawnChild(std::vector<std::string> command, int output, int errors) {
  std::vector<char*> arguments;
  arguments.reserve(command.size() + 1);
  for (std::string& word : command) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, errors, STDERR_FILENO);
  // The library's threads block all signals, which the child would inherit.
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  pid_t child = 0;
  const int error =
      posix_spawnp(&child, arguments[0], &files, &attributes, arguments.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) return absl::ErrnoToStatus(error, "cannot start " + command[0]);
  return child;
}

}  // namespace

absl::StatusOr<ChildResult> RunChild(std::vector<std::string> command, absl::Duration timeout) {
  constexpr std::size_t kMaxOutputBytes = 1 << 20;
  const NoCancellation no_cancellation;
  const CapturedStream output;
  const CapturedStream errors;
  if (output.fd() < 0 || errors.fd() < 0) return absl::ErrnoToStatus(errno, "memfd_create");
  const std::string name = command[0];
  EVENTLOG_ASSIGN_OR_RETURN(const pid_t child,
                            SpawnChild(std::move(command), output.fd(), errors.fd()));
  const absl::Duration end = Clock::System()->Monotonic() + timeout;
  int status = 0;  // stays 0 if the application reaps its children itself
  while (waitpid(child, &status, WNOHANG) == 0) {
    const bool is_late = Clock::System()->Monotonic() >= end;
    if (is_late || output.size() + errors.size() > kMaxOutputBytes) {
      kill(child, SIGKILL);
      waitpid(child, &status, 0);
      return absl::UnavailableError(
          name + (is_late ? " has not exited within " + absl::FormatDuration(timeout)
                          : " has written more than 1 MiB"));
    }
    UncancellableSleep(absl::Milliseconds(5));
  }
  return ChildResult{status != 0, output.Read(), errors.Read()};
}

}  // namespace eventlog::inline v1::internal
