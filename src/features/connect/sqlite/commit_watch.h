// Waits for commits to a database in WAL mode, by any process.
#pragma once

#include <string>

#include "absl/time/time.h"
#include "io/wake_fd.h"

namespace eventlog::inline v1::sqlite {

// A write to the -wal file precedes its commit by an fsync, and the commit itself changes only
// shared memory. So after a write, Wait returns repeatedly, at growing intervals.
class CommitWatch {
 public:
  explicit CommitWatch(internal::EventFd wake);
  ~CommitWatch();
  CommitWatch(const CommitWatch&) = delete;
  CommitWatch& operator=(const CommitWatch&) = delete;

  // Watches this file instead of the previous one.
  void Watch(const std::string& wal);
  // False if the system's limit of inotify instances or watches is reached.
  bool is_watching() const { return is_watching_; }
  // Blocks until a commit may have happened, or for `timeout`. Returns false if Wakeup was called
  // before or during the wait.
  bool Wait(absl::Duration timeout);
  // Thread-safe.
  void Wakeup() { wake_.Wake(); }

 private:
  void Unwatch();

  internal::WakeFd wake_;
  int inotify_ = -1;  // stays -1 if the system's limit is reached
  bool is_watching_ = false;
  absl::Duration interval_ = absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::sqlite
