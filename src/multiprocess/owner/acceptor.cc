#include "multiprocess/owner/acceptor.h"

#include <utility>

#include "base/no_cancellation.h"
#include "base/process.h"
#include "fmt/format.h"
#include "io/liveness_mark.h"
#include "multiprocess/owner/descriptor_reserve.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

bool HasHungUp(const Channel& channel) {
  Awaited events = {channel.connection().fd(), Awaited::kHangup};
  WaitForAny({&events, 1}, absl::ZeroDuration());
  return events.is_ready;
}

absl::Status CheckGuestUser(UserId user) {
  // The kernel reports this for a user that this process's user namespace does not map.
  constexpr UserId kOverflowUser = 65534;
  if (user == CurrentUser() || user == kRootUser) return absl::OkStatus();
  if (user != kOverflowUser) {
    return absl::PermissionDeniedError(
        fmt::format("the log belongs to user {}, not to user {}", CurrentUser(), user));
  }
  return absl::PermissionDeniedError(
      "it does not know the user of this process, probably because it runs in a user namespace "
      "such as a rootless container; run this process there, or as the user that owns the log");
}

}  // namespace

Acceptor::Acceptor(const AcceptorOptions& options, EventFd stop)
    : options_(options), stop_(std::move(stop)) {}

absl::StatusOr<std::unique_ptr<Acceptor>> Acceptor::Open(const AcceptorOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(EventFd stop, EventFd::Create());
  EVENTLOG_ASSIGN_OR_RETURN(EventFd spare, EventFd::Create());
  std::unique_ptr<Acceptor> acceptor(new Acceptor(options, std::move(stop)));
  acceptor->spare_.emplace(std::move(spare));
  EVENTLOG_RETURN_IF_ERROR(acceptor->Listen());
  EVENTLOG_RETURN_IF_ERROR(
      acceptor->thread_.Start("eventlog-accept", [open = acceptor.get()] { open->Run(); }));
  return acceptor;
}

Acceptor::~Acceptor() {
  StopThread();
  options_.place->Remove();
}

absl::Status Acceptor::Listen() {
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket listener, options_.place->Listen());
  listener_.emplace(std::move(listener));
  const auto file = options_.place->file();
  socket_file_ = file.ok() ? std::optional(file->identity) : std::nullopt;
  return absl::OkStatus();
}

// After an error, the next check retries.
void Acceptor::ListenAgainIfReplaced() {
  const auto file = options_.place->file();
  if (file.ok() ? file->identity == socket_file_ : !absl::IsNotFound(file.status())) return;
  // If the directory has moved, the socket's path may now belong to another log.
  if (!options_.place->directory().HasMoved()) Listen().IgnoreError();
}

// The liveness mark belongs to the thread, so another thread takes over. If that cannot be started,
// new guests wait in the listen backlog.
void Acceptor::NoteClosing() {
  StopThread();
  TakeConnections();
  options_.wake = nullptr;
  options_.memory = nullptr;
  thread_.Start("eventlog-accept", [this] { Run(); }).IgnoreError();
}

void Acceptor::StopThread() {
  if (!thread_.joinable()) return;
  stop_.Raise();
  thread_.Join();
  stop_.Lower();
}

std::list<Channel> Acceptor::TakeConnections() {
  MutexLock lock(&mutex_);
  return std::exchange(connections_, {});
}

void Acceptor::Run() {
  std::optional<LivenessMark> mark;
  if (options_.memory != nullptr && options_.memory->changes() != nullptr) {
    ChangeTable* const table = options_.memory->changes().get();
    mark.emplace(table->owner_thread(), table->robust_list());
  }
  for (;;) {
    Awaited events[] = {{stop_.fd()}, {listener_->fd()}};
    WaitForAny(events, options_.check_interval);
    if (events[0].is_ready) return;
    if (events[1].is_ready) {
      AcceptOne();
    } else {
      ListenAgainIfReplaced();
    }
  }
}

void Acceptor::AcceptOne() {
  {
    // Drop connections that the peer has closed. Otherwise the connections of liveness probes
    // would accumulate while the server is busy.
    MutexLock lock(&mutex_);
    connections_.remove_if(HasHungUp);
  }
  auto accepted = listener_->Accept();
  accepted.ok() ? Admit(*std::move(accepted)) : Reject(accepted.status());
}

void Acceptor::Admit(LocalSocket socket) {
  absl::Status allowed = CheckGuestUser(socket.peer().user);
  if (allowed.ok()) allowed = CheckFreeDescriptors(kReserveForFiles);
  if (absl::IsResourceExhausted(allowed)) NoteShortage();
  Channel channel(std::move(socket));
  const bool offers_table = allowed.ok() && options_.memory != nullptr;
  channel.Send(Greeting{.owner = options_.owner, .refusal = allowed},
               offers_table ? options_.memory->changes_descriptor() : -1);
  if (!allowed.ok()) return;
  {
    MutexLock lock(&mutex_);
    connections_.push_back(std::move(channel));
  }
  if (options_.wake != nullptr) options_.wake->Set();
}

// Called if a connection could not be accepted. The usual cause is the descriptor limit.
void Acceptor::Reject(const absl::Status& why) {
  if (absl::IsResourceExhausted(why)) {
    spare_.reset();
    NoteShortage();
  }
  absl::StatusOr<LocalSocket> accepted =
      spare_.has_value() ? absl::StatusOr<LocalSocket>(why) : listener_->Accept();
  if (accepted.ok()) {
    Channel(*std::move(accepted)).Send(Greeting{.owner = options_.owner, .refusal = why});
  } else {
    UncancellableSleep(absl::Milliseconds(10));  // the listener may still be readable
  }
  if (spare_.has_value()) return;
  if (auto spare = EventFd::Create(); spare.ok()) spare_.emplace(*std::move(spare));
}

void Acceptor::NoteShortage() {
  had_shortage_.store(true);
  if (options_.wake != nullptr) options_.wake->Set();
}

}  // namespace eventlog::inline v1::internal::multiprocess
