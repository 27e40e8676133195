#include "os/windows/pipe.h"

#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "io/awaited.h"
#include "os/windows/errors.h"
#include "os/windows/security.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr DWORD kMessageBytes = 64 << 10;
constexpr DWORD kHandleBytes = sizeof(uint32_t);
constexpr DWORD kPipeBufferBytes = 4 * kMessageBytes;
constexpr std::size_t kMaxReadAheadMessages = 16;

// A completion is queued unless the call fails immediately.
bool WillComplete(DWORD error) {
  return error == ERROR_SUCCESS || error == ERROR_IO_PENDING || error == ERROR_MORE_DATA;
}

// Whether a write has failed although the peer is connected. Both sides would then wait for a
// message that was never sent. A completion may report an NTSTATUS instead.
bool BreaksStream(DWORD error) {
  constexpr DWORD kStatusPipeClosing = 0xC00000B1;
  constexpr DWORD kStatusPipeBroken = 0xC000014B;
  return error != ERROR_SUCCESS && error != ERROR_NO_DATA && error != ERROR_BROKEN_PIPE &&
         error != kStatusPipeClosing && error != kStatusPipeBroken;
}

// The pool always has a thread, because none can be started while a DLL is being unloaded, when
// Close may have to wait for completions.
PTP_CALLBACK_ENVIRON CompletionPool() {
  static TP_CALLBACK_ENVIRON environment = [] {
    TP_CALLBACK_ENVIRON created;
    InitializeThreadpoolEnvironment(&created);
    if (const PTP_POOL pool = CreateThreadpool(nullptr)) {
      SetThreadpoolThreadMinimum(pool, 1);
      SetThreadpoolCallbackPool(&created, pool);
    }
    return created;
  }();
  return &environment;
}

bool HasExited(int64_t process) {
  if (process < 0) return true;
  const OwnedDescriptor handle =
      Own(OpenProcess(PROCESS_QUERY_LIMITED_INFORMATION, FALSE, static_cast<DWORD>(process)));
  if (handle.get() < 0) return GetLastError() != ERROR_ACCESS_DENIED;
  DWORD code = 0;
  return GetExitCodeProcess(ToHandle(handle), &code) && code != STILL_ACTIVE;
}

}  // namespace

// Owned by the system from the call that starts it until OnCompletion.
struct Pipe::Operation : OVERLAPPED {
  enum Kind { kConnect, kRead, kWrite };

  Operation(Kind its_kind, Pipe* its_pipe, std::size_t bytes)
      : OVERLAPPED(),
        kind(its_kind),
        pipe(its_pipe->shared_from_this()),
        buffer(std::make_unique_for_overwrite<char[]>(bytes)) {}

  const Kind kind;
  const std::shared_ptr<Pipe> pipe;
  const std::unique_ptr<char[]> buffer;
};

absl::StatusOr<std::shared_ptr<Pipe>> Pipe::Adopt(OwnedDescriptor handle, int listener_fd) {
  const PTP_IO io = handle.get() < 0 ? nullptr
                                     : CreateThreadpoolIo(ToHandle(handle), OnCompletion, nullptr,
                                                          CompletionPool());
  if (io == nullptr) return WindowsError(GetLastError(), "create", "a named pipe");
  return std::shared_ptr<Pipe>(new Pipe(handle.Release(), listener_fd, io));
}

DWORD Pipe::Begin(Operation* operation, absl::FunctionRef<BOOL()> call) {
  StartThreadpoolIo(io_);
  const DWORD error = ErrorOf(call());
  if (!WillComplete(error)) {
    CancelThreadpoolIo(io_);
    delete operation;
  }
  return error;
}

absl::StatusOr<std::shared_ptr<Pipe>> Pipe::Listen(const std::wstring& name, bool is_first,
                                                   int listener_fd) {
  OwnedDescriptor handle = Own(CreateNamedPipeW(
      name.c_str(),
      PIPE_ACCESS_DUPLEX | FILE_FLAG_OVERLAPPED | (is_first ? FILE_FLAG_FIRST_PIPE_INSTANCE : 0),
      PIPE_TYPE_MESSAGE | PIPE_READMODE_MESSAGE | PIPE_REJECT_REMOTE_CLIENTS,
      PIPE_UNLIMITED_INSTANCES, kPipeBufferBytes, kPipeBufferBytes, 0, PrivateAccess()));
  EVENTLOG_ASSIGN_OR_RETURN(std::shared_ptr<Pipe> pipe, Adopt(std::move(handle), listener_fd));
  MutexLock lock(&pipe->mutex_);
  auto* const connect = new Operation(Operation::kConnect, pipe.get(), 0);
  pipe->is_listening_ = WillComplete(
      pipe->Begin(connect, [&] { return ConnectNamedPipe(ToHandle(pipe->fd_), connect); }));
  if (!pipe->is_listening_) {  // a client has already connected, and may have disconnected
    pipe->OnConnected(GetNamedPipeClientProcessId);
  }
  return pipe;
}

absl::StatusOr<std::shared_ptr<Pipe>> Pipe::Connect(const std::wstring& name,
                                                    const std::string& path) {
  // The server must not be able to impersonate this process.
  OwnedDescriptor handle =
      Own(CreateFileW(name.c_str(), GENERIC_READ | GENERIC_WRITE, 0, nullptr, OPEN_EXISTING,
                      FILE_FLAG_OVERLAPPED | SECURITY_SQOS_PRESENT | SECURITY_ANONYMOUS, nullptr));
  const DWORD error = ErrorOf(handle);
  if (error == ERROR_PIPE_BUSY) {
    return absl::UnavailableError("too many pending connections at " + path);
  }
  const absl::Status no_listener = absl::NotFoundError("no process is listening at " + path);
  if (error == ERROR_FILE_NOT_FOUND) return no_listener;
  EVENTLOG_RETURN_IF_ERROR(WindowsError(error, "connect to", path));
  // The server's process ID may have been reused, so check the pipe's owner too.
  if (BelongsToOtherUser(ToHandle(handle))) {
    return absl::PermissionDeniedError("connect to " + path +
                                       ": the owner of the log runs as another user");
  }
  DWORD mode = PIPE_READMODE_MESSAGE;
  if (!SetNamedPipeHandleState(ToHandle(handle), &mode, nullptr, nullptr)) return no_listener;
  EVENTLOG_ASSIGN_OR_RETURN(std::shared_ptr<Pipe> pipe, Adopt(std::move(handle), -1));
  bool is_trusted = false;
  {
    MutexLock lock(&pipe->mutex_);
    pipe->OnConnected(GetNamedPipeServerProcessId);
    is_trusted = pipe->peer_process_.has_value();
  }
  if (is_trusted) return pipe;
  pipe->Close();
  if (HasExited(pipe->peer())) return no_listener;
  return absl::PermissionDeniedError(
      "connect to " + path +
      ": the owner of the log runs as another user, or only one of the two processes runs as "
      "administrator");
}

// The access list admits only this user's clients, but any user can create a pipe with the name of
// one that has ended. Nothing is read from an unverified peer.
void Pipe::OnConnected(decltype(&GetNamedPipeClientProcessId) get_peer) {
  ULONG id = 0;
  if (get_peer(ToHandle(fd_), &id)) {
    peer_ = id;
    OwnedDescriptor process =
        Own(OpenProcess(PROCESS_DUP_HANDLE | PROCESS_QUERY_LIMITED_INFORMATION, FALSE, id));
    if (process.get() >= 0 && HasSameCredentials(ToHandle(process))) {
      peer_process_.emplace(std::move(process));
    }
  }
  has_ended_ = !peer_process_.has_value();
  ReadAhead();
}

void Pipe::ReadAhead() {
  if (is_reading_ || has_ended_ || received_.size() >= kMaxReadAheadMessages) return;
  auto* const read = new Operation(Operation::kRead, this, kMessageBytes);
  is_reading_ = WillComplete(Begin(read, [&] {
    return ReadFile(ToHandle(fd_), read->buffer.get(), kMessageBytes, nullptr, read);
  }));
  has_ended_ = !is_reading_;
}

void CALLBACK Pipe::OnCompletion(PTP_CALLBACK_INSTANCE /*instance*/, void* /*context*/,
                                 void* overlapped, ULONG error, ULONG_PTR bytes, PTP_IO /*io*/) {
  const std::unique_ptr<Operation> operation(
      static_cast<Operation*>(static_cast<OVERLAPPED*>(overlapped)));
  Pipe& pipe = *operation->pipe;
  pipe.Complete(*operation, error, static_cast<DWORD>(bytes));
  Notify(operation->kind == Operation::kConnect ? pipe.listener_fd_ : pipe.fd_);
}

void Pipe::Complete(const Operation& operation, DWORD error, DWORD bytes) {
  MutexLock lock(&mutex_);
  if (operation.kind == Operation::kWrite) {
    if (blocked_write_ == &operation) blocked_write_ = nullptr;
    if (BreaksStream(error)) has_ended_ = true;
  } else if (operation.kind == Operation::kConnect) {
    is_listening_ = false;
    if (!is_closed_) OnConnected(GetNamedPipeClientProcessId);
  } else if (error != ERROR_SUCCESS || bytes <= kHandleBytes) {
    has_ended_ = true;
  } else {
    const char* const message = operation.buffer.get();
    const auto handle = static_cast<int>(LoadLe<uint32_t>(message));
    received_.push_back({std::string(message + kHandleBytes, bytes - kHandleBytes),
                         OwnedDescriptor(handle > 0 ? handle : -1)});
    is_reading_ = false;
    ReadAhead();
  }
}

bool Pipe::is_listening() const {
  MutexLock lock(&mutex_);
  return is_listening_;
}

int64_t Pipe::peer() const {
  MutexLock lock(&mutex_);
  return peer_;
}

std::optional<std::size_t> Pipe::Send(std::string_view bytes, int descriptor) {
  MutexLock lock(&mutex_);
  if (has_ended_) return std::nullopt;
  if (blocked_write_ != nullptr || bytes.empty()) return 0;
  HANDLE passed = nullptr;
  if (descriptor >= 0 &&
      !DuplicateHandle(GetCurrentProcess(), ToHandle(descriptor), ToHandle(*peer_process_), &passed,
                       0, FALSE, DUPLICATE_SAME_ACCESS)) {
    passed = nullptr;
    bytes = {};  // ends the connection for the peer too
    has_ended_ = true;
  }
  bytes = bytes.substr(0, kMessageBytes - kHandleBytes);
  const auto message_bytes = static_cast<DWORD>(kHandleBytes + bytes.size());
  auto* const write = new Operation(Operation::kWrite, this, message_bytes);
  StoreLe<uint32_t>(write->buffer.get(), HandleToULong(passed));
  bytes.copy(write->buffer.get() + kHandleBytes, bytes.size());
  const DWORD error = Begin(write, [&] {
    return WriteFile(ToHandle(fd_), write->buffer.get(), message_bytes, nullptr, write);
  });
  if (error == ERROR_IO_PENDING) blocked_write_ = write;
  if (WillComplete(error)) return has_ended_ ? std::nullopt : std::optional(bytes.size());
  if (passed != nullptr) {
    DuplicateHandle(ToHandle(*peer_process_), passed, nullptr, nullptr, 0, FALSE,
                    DUPLICATE_CLOSE_SOURCE);
  }
  if (BreaksStream(error)) has_ended_ = true;
  return std::nullopt;
}

std::optional<std::size_t> Pipe::Receive(absl::Span<char> bytes,
                                         std::optional<OwnedDescriptor>* descriptor) {
  MutexLock lock(&mutex_);
  if (received_.empty()) return has_ended_ ? std::nullopt : std::optional<std::size_t>(0);
  Message& message = received_.front();
  if (descriptor != nullptr && message.descriptor.get() >= 0) {
    descriptor->emplace(std::move(message.descriptor));
  }
  const std::size_t copied = message.bytes.copy(bytes.data(), bytes.size(), taken_bytes_);
  taken_bytes_ += copied;
  if (taken_bytes_ == message.bytes.size()) {
    received_.pop_front();
    taken_bytes_ = 0;
    ReadAhead();
  }
  return copied;
}

bool Pipe::IsReady(int events) {
  MutexLock lock(&mutex_);
  return has_ended_ || ((events & Awaited::kRead) != 0 && !received_.empty()) ||
         ((events & Awaited::kWrite) != 0 && blocked_write_ == nullptr);
}

// Cancels the operations in progress, including a write for which the pipe has no room, and waits
// for their completions, because the library may be unloaded afterwards. The peer can still read
// what the pipe has buffered, which DisconnectNamedPipe would discard.
void Pipe::Close() {
  {
    MutexLock lock(&mutex_);
    is_closed_ = has_ended_ = true;
    CancelIoEx(ToHandle(fd_), nullptr);
  }
  WaitForThreadpoolIoCallbacks(io_, /*fCancelPendingCallbacks=*/FALSE);
  CloseHandle(ToHandle(fd_));
  CloseThreadpoolIo(io_);
}

}  // namespace eventlog::inline v1::internal
