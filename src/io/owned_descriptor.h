// Owns a file descriptor and closes it on destruction.
//
// A child of fork(2) closes its copy of the descriptor immediately. Otherwise a child that never
// uses the log would keep the log's files open, and deleting them would not free their disk space.
#pragma once

#include <utility>

namespace eventlog::inline v1::internal {

class OwnedDescriptor {
 public:
  // A negative `fd` means no descriptor.
  explicit OwnedDescriptor(int fd);
  OwnedDescriptor(OwnedDescriptor&& other) noexcept : OwnedDescriptor(other.Release()) {}
  OwnedDescriptor& operator=(OwnedDescriptor&&) = delete;
  ~OwnedDescriptor();

  // Returns the descriptor, or -1 in a forked child, where it has been closed.
  int get() const { return fd_; }
  // Transfers ownership of the descriptor to the caller.
  int Release();
  void Close() { const OwnedDescriptor closed(std::move(*this)); }

 private:
  struct List;
  static List* OpenDescriptors();
  static void CloseInChild();

  int fd_;
  OwnedDescriptor* previous_ = nullptr;
  OwnedDescriptor* next_ = nullptr;
};

}  // namespace eventlog::inline v1::internal
