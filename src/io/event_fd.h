// A descriptor that is readable from Raise until Lower, for use with WaitForAny and event loops.
#pragma once

#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

// Owns the descriptor. Not thread-safe. The descriptor is close-on-exec, but a forked child
// inherits it and shares its state with the parent.
class EventFd {
 public:
  // Creates an EventFd that is not readable yet. Fails with ResourceExhausted if there are too many
  // open files.
  static absl::StatusOr<EventFd> Create();
  EventFd(EventFd&& other) noexcept;
  EventFd& operator=(EventFd&&) = delete;
  ~EventFd();

  int fd() const { return fd_; }
  // Raise makes the descriptor readable, and Lower makes it unreadable. Neither blocks or fails,
  // provided that only this object reads and writes the descriptor.
  void Raise();
  void Lower();

 private:
  EventFd(int fd, int write_fd) : fd_(fd), write_fd_(write_fd) {}

  int fd_;
  int write_fd_;  // the same as fd_, or the other end of its pipe
};

}  // namespace eventlog::inline v1::internal
