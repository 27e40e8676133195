// An eventfd that is readable from Raise until Lower, for use with epoll(7) and event loops.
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
  explicit EventFd(int fd) : fd_(fd) {}

  int fd_;
};

}  // namespace eventlog::inline v1::internal
