#include "harness/child.h"

#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

#include "harness/measure.h"

namespace eventlog::bench {
namespace {

pid_t Fork(const std::function<void()>& work) {
  malloc_trim(
      0);  // otherwise the child could use freed memory of the parent, which is not measured
  const pid_t child = fork();
  Check(child >= 0, "cannot fork");
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    work();
    _exit(0);
  }
  return child;
}

// Waits for the child and returns its status.
int Forked(const std::function<void()>& work) {
  const pid_t child = Fork(work);
  int status = 0;
  Check(waitpid(child, &status, 0) == child, "waitpid failed");
  return status;
}

pid_t Spawn(std::vector<std::string> command) {
  std::vector<char*> arguments;
  for (std::string& argument : command) arguments.push_back(argument.data());
  arguments.push_back(nullptr);
  const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
  const pid_t child = Fork([&] {
    dup2(nowhere, STDOUT_FILENO);
    execvp(arguments[0], arguments.data());
    _exit(127);
  });
  close(nowhere);
  return child;
}

int64_t EntriesOf(const char* directory) {
  const std::filesystem::directory_iterator entries(directory);
  return std::distance(begin(entries), end(entries));
}

}  // namespace

double InChild(const std::function<double()>& work) {
  int ends[2];
  Check(pipe(ends) == 0, "cannot create a pipe");
  const int status = Forked([&] {
    const double result = work();
    Check(write(ends[1], &result, sizeof result) == sizeof result,
          "cannot send the result to the parent");
  });
  Check(status == 0, "a child process failed");
  double result = 0;
  Check(read(ends[0], &result, sizeof result) == sizeof result,
        "a child process returned no result");
  close(ends[0]);
  close(ends[1]);
  return result;
}

void InChildThatDies(const std::function<void()>& work) {
  const int status = Forked([&] {
    work();
    kill(getpid(), SIGKILL);
  });
  Check(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL,
        "a child process was not killed by SIGKILL as expected");
}

double SystemCallsPerCall(const std::function<std::function<void()>()>& prepare, int calls) {
  const pid_t child = Fork([&] {
    const std::function<void()> call = prepare();
    const pid_t self = getpid();
    Check(ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) == 0, "cannot trace a child process");
    tgkill(self, self, SIGSTOP);
    for (int i = 0; i < calls; ++i) call();
    tgkill(self, self, SIGSTOP);
  });
  const auto next_stop = [child] {
    int status = 0;
    Check(waitpid(child, &status, 0) == child && WIFSTOPPED(status), "a child process failed");
    return WSTOPSIG(status);
  };
  next_stop();
  int stops = 0;  // one on entry to each system call, and one on exit
  while (ptrace(PTRACE_SYSCALL, child, nullptr, nullptr) == 0 && next_stop() == SIGTRAP) ++stops;
  kill(child, SIGKILL);
  waitpid(child, nullptr, 0);
  Check(stops >= 2, "cannot trace the system calls of a child process");
  return static_cast<double>(stops / 2 - 1) / calls;  // excluding the second tgkill
}

double CpuSecondsOf(int pid) {
  clockid_t clock = 0;
  timespec time = {};
  Check(clock_getcpuclockid(pid, &clock) == 0 && clock_gettime(clock, &time) == 0,
        "cannot read the CPU clock of a process");
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

ServingChild::ServingChild(const std::function<void(const Wait& wait)>& serve) {
  int ends[2];
  Check(pipe(ends) == 0, "cannot create a pipe");
  pid_ = Fork([&] {
    serve([&](uint16_t port) {
      Check(write(ends[1], &port, sizeof port) == sizeof port,
            "cannot send the port to the parent");
      while (true) pause();
    });
  });
  close(ends[1]);
  Check(read(ends[0], &port_, sizeof port_) == sizeof port_,
        "a child process did not start its server");
  close(ends[0]);
}

ServingChild::~ServingChild() {
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

WorkingChild::WorkingChild(const std::function<void()>& work) : pid_(Fork(work)) {}

WorkingChild::~WorkingChild() {
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

void RunProgram(std::vector<std::string> command) {
  const std::string failure = command[0] + " failed";
  int status = 0;
  Check(waitpid(Spawn(std::move(command)), &status, 0) > 0 && status == 0, failure.c_str());
}

RunningProgram::RunningProgram(std::vector<std::string> command)
    : pid_(Spawn(std::move(command))) {}

// The program must have run the whole time, or the concurrent measurement is invalid.
RunningProgram::~RunningProgram() {
  Check(waitpid(pid_, nullptr, WNOHANG) == 0, "a program exited early");
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

int64_t ResidentBytes() {
  std::ifstream statm("/proc/self/statm");
  int64_t all = 0;
  int64_t resident = 0;
  statm >> all >> resident;
  Check(static_cast<bool>(statm), "cannot read /proc/self/statm");
  return resident * sysconf(_SC_PAGESIZE);
}

int64_t PeakResidentBytes() {
  rusage usage;
  Check(getrusage(RUSAGE_SELF, &usage) == 0, "getrusage failed");
  return int64_t{usage.ru_maxrss} << 10;
}

int64_t OpenFiles() { return EntriesOf("/proc/self/fd") - 1; }  // excluding the listing's own

int64_t Threads() { return EntriesOf("/proc/self/task"); }

}  // namespace eventlog::bench
