// Runs this program again as a child process, with other arguments and connected by two pipes.
#pragma once

#include <sys/types.h>

#include <cstdio>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

// Movable. The destructor kills the child if it still runs.
class Child {
 public:
  static absl::StatusOr<Child> Start(const std::vector<std::string>& arguments);

  Child(Child&& other) noexcept;
  Child& operator=(Child&&) = delete;
  ~Child();

  // Returns the child's next output line, without the newline. OutOfRange after the last line.
  absl::StatusOr<std::string> ReadLine();
  // Lets the child continue after it has printed a line.
  void Answer();
  // Sends SIGKILL, like the kernel's OOM killer. The child cannot handle it.
  void Kill();
  // Waits for the child to exit. Returns OK if it exited normally with status 0.
  absl::Status Wait();

 private:
  Child() = default;

  pid_t pid_ = -1;  // −1: the child has exited
  std::FILE* from_ = nullptr;
  std::FILE* to_ = nullptr;
};

// Called by the child: sends a line to the parent and waits for its reply.
void ReportToParent(const std::string& line);
