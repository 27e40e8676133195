// One end of a named pipe, with the non-blocking behavior of a socket. Reads and writes complete on
// a thread pool. Each message of the pipe starts with a 32-bit handle that is valid in
// the receiver, or with 0. A message without further bytes ends the connection.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/mutex.h"
#include "os/windows/waitable.h"
#include "os/windows/win32.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Close must be called, because operations in progress keep the object alive.
class Pipe final : public Waitable, public std::enable_shared_from_this<Pipe> {
 public:
  // Creates an instance of the pipe that waits for a client, and then notifies `listener_fd`. With
  // `is_first`, fails if the name exists.
  static absl::StatusOr<std::shared_ptr<Pipe>> Listen(const std::wstring& name, bool is_first,
                                                      int listener_fd);
  // Fails like SocketEndpoint::Connect. `path` is for error messages.
  static absl::StatusOr<std::shared_ptr<Pipe>> Connect(const std::wstring& name,
                                                       const std::string& path);

  int fd() const { return fd_; }
  bool is_listening() const;
  // The ID of the process at the other end, or -1.
  int64_t peer() const;

  // Like the methods of LocalSocket.
  std::optional<std::size_t> Send(std::string_view bytes, int descriptor);
  std::optional<std::size_t> Receive(absl::Span<char> bytes,
                                     std::optional<OwnedDescriptor>* descriptor);

  bool IsReady(int events) override;
  void Close() override;

 private:
  struct Operation;
  struct Message {
    std::string bytes;
    OwnedDescriptor descriptor;
  };

  Pipe(int fd, int listener_fd, PTP_IO io) : fd_(fd), listener_fd_(listener_fd), io_(io) {}
  static absl::StatusOr<std::shared_ptr<Pipe>> Adopt(OwnedDescriptor handle, int listener_fd);
  // Starts an operation with `call`, and returns its error. If the operation fails immediately, no
  // completion follows.
  DWORD Begin(Operation* operation, absl::FunctionRef<BOOL()> call);
  static void CALLBACK OnCompletion(PTP_CALLBACK_INSTANCE instance, void* context, void* overlapped,
                                    ULONG error, ULONG_PTR bytes, PTP_IO io);
  void Complete(const Operation& operation, DWORD error, DWORD bytes);
  void OnConnected(decltype(&GetNamedPipeClientProcessId) get_peer)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ReadAhead() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const int fd_;
  const int listener_fd_;
  const PTP_IO io_;
  mutable Mutex mutex_;
  bool is_listening_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_reading_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_ended_ ABSL_GUARDED_BY(mutex_) = false;  // no further message will be read
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  const Operation* blocked_write_ ABSL_GUARDED_BY(mutex_) = nullptr;  // waits for room in the pipe
  int64_t peer_ ABSL_GUARDED_BY(mutex_) = -1;
  std::optional<OwnedDescriptor> peer_process_ ABSL_GUARDED_BY(mutex_);
  std::deque<Message> received_ ABSL_GUARDED_BY(mutex_);
  std::size_t taken_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // of the first message
};

}  // namespace eventlog::inline v1::internal
