// Runs work in a child process, to measure what belongs to a process: its end, its memory, its
// threads.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace eventlog::bench {

// Forks, runs `work` in the child and returns its result. Call it before there are threads. The
// child runs no destructors of the parent.
double InChild(const std::function<double()>& work);

// The same, but the child kills itself with SIGKILL at the end of its work.
void InChildThatDies(const std::function<void()>& work);

// A child process that serves something, until this object is destroyed.
class ServingChild {
 public:
  // `serve` begins to serve, and calls `wait` with the port, which never returns. Call it before
  // there are threads.
  using Wait = std::function<void(uint16_t port)>;
  explicit ServingChild(const std::function<void(const Wait& wait)>& serve);
  ~ServingChild();
  ServingChild(const ServingChild&) = delete;
  ServingChild& operator=(const ServingChild&) = delete;

  uint16_t port() const { return port_; }
  // The processor time that it has taken so far.
  double CpuSeconds() const;

 private:
  int pid_ = 0;
  uint16_t port_ = 0;
};

// A child process that works until it is done, or until this object is destroyed. Make it before
// there are threads.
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

// Another program, which runs until this object is destroyed. What it prints is thrown away.
class RunningProgram {
 public:
  // The path of the program, and its arguments.
  explicit RunningProgram(std::vector<std::string> command);
  ~RunningProgram();
  RunningProgram(const RunningProgram&) = delete;
  RunningProgram& operator=(const RunningProgram&) = delete;

 private:
  int pid_ = 0;
};

// About this process, from /proc.
int64_t ResidentBytes();
int64_t PeakResidentBytes();
int64_t OpenFiles();
int64_t Threads();

}  // namespace eventlog::bench
