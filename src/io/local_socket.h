// Unix sockets between the processes that share a log. No call here waits, except for WaitForAny. A
// forked child closes them all, so it cannot hide the end of its parent from the other side.
#pragma once

#include <poll.h>
#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

// One thread at a time.
class LocalSocket {
 public:
  struct Peer {
    pid_t process = 0;  // 0: it is in a namespace that this process cannot see
    uid_t user = 0;
  };

  explicit LocalSocket(OwnedDescriptor fd) : fd_(std::move(fd)) {}

  int fd() const { return fd_.get(); }
  // The process at the other end.
  Peer peer() const;
  // For a listening socket that poll(2) has found readable. ResourceExhausted: no descriptor is
  // left. Another error: the connection has gone again.
  absl::StatusOr<LocalSocket> Accept();
  // Both return how many bytes they have moved, which may be none. nullopt: the connection has
  // ended. `descriptor` goes with the first byte, unless it is -1.
  std::optional<std::size_t> Send(std::string_view bytes, int descriptor = -1);
  // Sets *descriptor when one comes. Null: such descriptors are closed.
  std::optional<std::size_t> Receive(absl::Span<char> bytes,
                                     std::optional<OwnedDescriptor>* descriptor = nullptr);

 private:
  OwnedDescriptor fd_;
};

// The name of a socket in a directory. Thread-safe.
class SocketPlace {
 public:
  // InvalidArgument (kInvalidOption): the path is too long for a socket, and there is no /proc to
  // shorten it. Other errors as FileSystem::List of its directory.
  static absl::StatusOr<SocketPlace> Find(const std::string& path);

  // Replaces what has the name. FailedPrecondition
  // (kNotOnThisFileSystem), ResourceExhausted.
  absl::StatusOr<LocalSocket> Listen() const;
  // NotFound: nobody listens. Unavailable: too many connections wait there. PermissionDenied,
  // ResourceExhausted.
  absl::StatusOr<LocalSocket> Connect() const;
  void Remove() const;
  // The user whose socket has the name now. nullopt: there is none.
  std::optional<uid_t> user() const;

 private:
  SocketPlace(OwnedDescriptor directory, std::string path, std::string address)
      : directory_(std::move(directory)), path_(std::move(path)), address_(std::move(address)) {}
  const char* name() const { return path_.c_str() + path_.rfind('/') + 1; }

  OwnedDescriptor directory_;
  std::string path_;
  std::string address_;  // the path, or a shorter one to the same place
};

// Waits until one of the descriptors is ready, a signal comes, or for `timeout`. Sets all
// `revents`.
void WaitForAny(absl::Span<pollfd> descriptors, absl::Duration timeout);

}  // namespace eventlog::inline v1::internal
