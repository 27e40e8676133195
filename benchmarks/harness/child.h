// Runs work in a child process, to measure per-process properties: crashes, memory and threads.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace eventlog::bench {

// Forks, runs `work` in the child and returns its result. Call it before starting any threads. The
// child does not run the parent's destructors.
double InChild(const std::function<double()>& work);

// Like InChild, but the child kills itself with SIGKILL after its work.
void InChildThatDies(const std::function<void()>& work);

// Forks, and calls the function that `prepare` returns `calls` times in the child. Returns the mean
// number of system calls that the calling thread makes per call.
double SystemCallsPerCall(const std::function<std::function<void()>()>& prepare, int calls);

// Returns the CPU time that all threads of the process have used so far.
double CpuSecondsOf(int pid);

// A child process that runs a server until this object is destroyed.
class ServingChild {
 public:
  // `serve` starts the server and calls `wait` with its port; `wait` never returns. Call this
  // before starting any threads.
  using Wait = std::function<void(uint16_t port)>;
  explicit ServingChild(const std::function<void(const Wait& wait)>& serve);
  ~ServingChild();
  ServingChild(const ServingChild&) = delete;
  ServingChild& operator=(const ServingChild&) = delete;

  uint16_t port() const { return port_; }
  // Returns the CPU time that the child has used so far.
  double CpuSeconds() const { return CpuSecondsOf(pid_); }

 private:
  int pid_ = 0;
  uint16_t port_ = 0;
};

// A child process that runs until its work is done or this object is destroyed. Create it before
// starting any threads.
class WorkingChild {
 public:
  explicit WorkingChild(const std::function<void()>& work);
  ~WorkingChild();
  WorkingChild(const WorkingChild&) = delete;
  WorkingChild& operator=(const WorkingChild&) = delete;

  int pid() const { return pid_; }

 private:
  const int pid_;
};

// Runs an external program, which must succeed, and discards its output. `command` is its path, or
// a name to look up in PATH, and its arguments.
void RunProgram(std::vector<std::string> command);

// An external program that runs until this object is destroyed. Its output is discarded.
class RunningProgram {
 public:
  // `command` is as for RunProgram.
  explicit RunningProgram(std::vector<std::string> command);
  ~RunningProgram();
  RunningProgram(const RunningProgram&) = delete;
  RunningProgram& operator=(const RunningProgram&) = delete;

  int pid() const { return pid_; }

 private:
  int pid_ = 0;
};

// Statistics of this process, from /proc.
int64_t ResidentBytes();
int64_t PeakResidentBytes();
int64_t OpenFiles();
int64_t Threads();

}  // namespace eventlog::bench
