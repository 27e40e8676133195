// Unix sockets between the processes that share a log. All functions are
// non-blocking. A forked child closes its inherited sockets; otherwise the peer would not see EOF
// when the parent exits.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "io/awaited.h"
#include "io/directory_handle.h"
#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

// Not thread-safe.
class LocalSocket {
 public:
  struct Peer {
    int64_t process = 0;  // 0: its PID namespace is not visible from here; -1: unknown
    UserId user = 0;
  };

  explicit LocalSocket(OwnedDescriptor fd) : fd_(std::move(fd)) {}

  int fd() const { return fd_.get(); }
  // The process at the other end.
  Peer peer() const;
  // Accepts a connection after WaitForAny has reported the listening socket as readable. Fails with
  // ResourceExhausted if the process is out of descriptors or memory. After an error, the socket
  // may still be readable.
  absl::StatusOr<LocalSocket> Accept();
  // Send and Receive return the number of bytes transferred, possibly 0, or nullopt if the
  // connection is closed. Any permanent error closes it for both sides. Unless `descriptor` is -1,
  // Send passes that file descriptor to the peer with the first byte.
  std::optional<std::size_t> Send(std::string_view bytes, int descriptor = -1);
  // If the peer passed a file descriptor with the bytes, stores it in *descriptor. If `descriptor`
  // is null, the passed descriptor is closed.
  std::optional<std::size_t> Receive(absl::Span<char> bytes,
                                     std::optional<OwnedDescriptor>* descriptor = nullptr);

 private:
  OwnedDescriptor fd_;
};

// The path of a Unix socket. Thread-safe.
class SocketEndpoint {
 public:
  // Returns the endpoint for `path`. Fails with InvalidArgument (kInvalidOption) if the path is too
  // long for a socket address and /proc, which provides a shorter alias, is not mounted. Otherwise
  // fails like FileSystem::List of the path's directory.
  static absl::StatusOr<SocketEndpoint> Find(const std::string& path);

  // Listens at the path, replacing any existing file. Fails with FailedPrecondition
  // (kNotOnThisFileSystem) if the file system does not support Unix sockets, or with
  // ResourceExhausted.
  absl::StatusOr<LocalSocket> Listen() const;
  // Connects to the socket. Fails with NotFound if no process is listening, and with Unavailable if
  // the listen backlog is full. May also fail with PermissionDenied or ResourceExhausted.
  absl::StatusOr<LocalSocket> Connect() const;
  void Remove() const { directory_.Remove(path_); }
  // Describes the socket file. Fails with NotFound if it does not exist.
  absl::StatusOr<DirectoryHandle::Entry> file() const { return directory_.Find(path_); }
  const DirectoryHandle& directory() const { return directory_; }
  // No other call may be in progress or follow.
  void Close() { directory_.Close(); }

 private:
  SocketEndpoint(DirectoryHandle directory, std::string path)
      : directory_(std::move(directory)), path_(std::move(path)) {}

  DirectoryHandle directory_;
  std::string path_;
};

}  // namespace eventlog::inline v1::internal
