#include "multiprocess/acceptor.h"

#include <unistd.h>

#include <utility>

#include "absl/time/clock.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

constexpr uid_t kRoot = 0;

bool HasHungUp(const Channel& channel) {
  pollfd events = {channel.connection().fd(), 0, 0};
  WaitForAny({&events, 1}, absl::ZeroDuration());
  return events.revents != 0;
}

}  // namespace

Acceptor::Acceptor(const SocketEndpoint* place, int64_t owner, Event* wake, LocalSocket listener,
                   EventFd stop)
    : place_(place),
      owner_(owner),
      wake_(wake),
      listener_(std::move(listener)),
      stop_(std::move(stop)) {}

absl::StatusOr<std::unique_ptr<Acceptor>> Acceptor::Open(const SocketEndpoint* place, int64_t owner,
                                                         Event* wake) {
  EVENTLOG_ASSIGN_OR_RETURN(EventFd stop, EventFd::Create());
  EVENTLOG_ASSIGN_OR_RETURN(EventFd spare, EventFd::Create());
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket listener, place->Listen());
  std::unique_ptr<Acceptor> acceptor(
      new Acceptor(place, owner, wake, std::move(listener), std::move(stop)));
  acceptor->spare_.emplace(std::move(spare));
  EVENTLOG_RETURN_IF_ERROR(acceptor->thread_.Start([open = acceptor.get()] { open->Run(); }));
  return acceptor;
}

Acceptor::~Acceptor() {
  Stop();
  place_->Remove();
}

void Acceptor::Stop() {
  if (!thread_.joinable()) return;
  stop_.Raise();
  thread_.Join();
  TakeConnections();
}

std::list<Channel> Acceptor::TakeConnections() {
  MutexLock lock(&mutex_);
  return std::exchange(connections_, {});
}

void Acceptor::Run() {
  for (;;) {
    pollfd events[] = {{stop_.fd(), POLLIN, 0}, {listener_.fd(), POLLIN, 0}};
    WaitForAny(events, absl::InfiniteDuration());
    if (events[0].revents != 0) return;
    {
      // Drop connections that the peer has closed. Otherwise the connections of liveness probes
      // would accumulate while the server thread is busy.
      MutexLock lock(&mutex_);
      connections_.remove_if(HasHungUp);
    }
    auto accepted = listener_.Accept();
    if (accepted.ok()) {
      Admit(*std::move(accepted));
    } else if (absl::IsResourceExhausted(accepted.status())) {
      Reject(accepted.status());
    }
  }
}

void Acceptor::Admit(LocalSocket socket) {
  const uid_t user = socket.peer().user;
  Channel channel(std::move(socket));
  if (user != geteuid() && user != kRoot) {
    return channel.Send(
        Greeting{.owner = owner_,
                 .refusal = absl::PermissionDeniedError(
                     fmt::format("the log belongs to user {}, not to user {}", geteuid(), user))});
  }
  channel.Send(Greeting{.owner = owner_});
  {
    MutexLock lock(&mutex_);
    connections_.push_back(std::move(channel));
  }
  wake_->Set();
}

void Acceptor::Reject(const absl::Status& why) {
  spare_.reset();
  if (auto accepted = listener_.Accept(); accepted.ok()) {
    Channel(*std::move(accepted)).Send(Greeting{.owner = owner_, .refusal = why});
  } else {
    absl::SleepFor(absl::Milliseconds(10));  // another thread took the freed descriptor
  }
  if (auto spare = EventFd::Create(); spare.ok()) spare_.emplace(*std::move(spare));
}

std::string NameOfPeer(const Channel& channel) {
  const pid_t process = channel.connection().peer().process;
  return process == 0 ? "a process in another container" : fmt::format("process {}", process);
}

absl::StatusOr<std::unique_ptr<Channel>> ConnectToOwner(const SocketEndpoint& place) {
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket socket, place.Connect());
  const uid_t user = socket.peer().user;
  if (user == geteuid() || (geteuid() == kRoot && user == place.user())) {
    return std::make_unique<Channel>(std::move(socket));
  }
  return absl::PermissionDeniedError(fmt::format(
      "the owner of the log runs as user {}, but this process runs as user {}", user, geteuid()));
}

absl::StatusOr<int64_t> ReadGreeting(std::string_view message, const Channel& from) {
  Greeting greeting;
  const bool is_greeting = Decode(message, &greeting);
  if (!is_greeting || greeting.protocol != kProtocol) {
    const std::string its = is_greeting ? fmt::format("protocol {}", greeting.protocol)
                                        : std::string("an unknown protocol");
    return MakeError(
        ErrorReason::kLocked,
        fmt::format(
            "the owner of the log, {}, uses {}, but this version of eventlog uses protocol {}",
            NameOfPeer(from), its, kProtocol));
  }
  if (greeting.refusal.ok()) return greeting.owner;
  return Annotate(greeting.refusal, "the owner of the log, " + NameOfPeer(from));
}

}  // namespace eventlog::inline v1::internal::multiprocess
