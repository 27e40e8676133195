#include "shared/door.h"

#include <unistd.h>

#include <utility>

#include "absl/time/clock.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal::shared {
namespace {

constexpr uid_t kRoot = 0;

bool HasHungUp(const Channel& channel) {
  pollfd events = {channel.connection().fd(), 0, 0};
  WaitForAny({&events, 1}, absl::ZeroDuration());
  return events.revents != 0;
}

}  // namespace

Door::Door(const SocketPlace* place, int64_t owner, Event* wake, LocalSocket listener, EventFd stop)
    : place_(place),
      owner_(owner),
      wake_(wake),
      listener_(std::move(listener)),
      stop_(std::move(stop)) {}

absl::StatusOr<std::unique_ptr<Door>> Door::Open(const SocketPlace* place, int64_t owner,
                                                 Event* wake) {
  EVENTLOG_ASSIGN_OR_RETURN(EventFd stop, EventFd::Create());
  EVENTLOG_ASSIGN_OR_RETURN(EventFd spare, EventFd::Create());
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket listener, place->Listen());
  std::unique_ptr<Door> door(new Door(place, owner, wake, std::move(listener), std::move(stop)));
  door->spare_.emplace(std::move(spare));
  EVENTLOG_RETURN_IF_ERROR(door->thread_.Start([open = door.get()] { open->Run(); }));
  return door;
}

Door::~Door() {
  Stop();
  place_->Remove();
}

void Door::Stop() {
  if (!thread_.joinable()) return;
  stop_.Raise();
  thread_.Join();
  TakeVisitors();
}

std::list<Channel> Door::TakeVisitors() {
  MutexLock lock(&mutex_);
  return std::exchange(visitors_, {});
}

void Door::Run() {
  for (;;) {
    pollfd events[] = {{stop_.fd(), POLLIN, 0}, {listener_.fd(), POLLIN, 0}};
    WaitForAny(events, absl::InfiniteDuration());
    if (events[0].revents != 0) return;
    {
      // While nobody takes the visitors, those that only looked for life would pile up.
      MutexLock lock(&mutex_);
      visitors_.remove_if(HasHungUp);
    }
    auto accepted = listener_.Accept();
    if (accepted.ok()) {
      Admit(*std::move(accepted));
    } else if (absl::IsResourceExhausted(accepted.status())) {
      TurnAway(accepted.status());
    }
  }
}

void Door::Admit(LocalSocket socket) {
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
    visitors_.push_back(std::move(channel));
  }
  wake_->Set();
}

void Door::TurnAway(const absl::Status& why) {
  spare_.reset();
  if (auto accepted = listener_.Accept(); accepted.ok()) {
    Channel(*std::move(accepted)).Send(Greeting{.owner = owner_, .refusal = why});
  } else {
    absl::SleepFor(absl::Milliseconds(10));  // another thread has taken the descriptor
  }
  if (auto spare = EventFd::Create(); spare.ok()) spare_.emplace(*std::move(spare));
}

std::string NameOfPeer(const Channel& channel) {
  const pid_t process = channel.connection().peer().process;
  return process == 0 ? "a process of another container" : fmt::format("process {}", process);
}

absl::StatusOr<std::unique_ptr<Channel>> Knock(const SocketPlace& place) {
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket socket, place.Connect());
  const uid_t user = socket.peer().user;
  if (user == geteuid() || (geteuid() == kRoot && user == place.user())) {
    return std::make_unique<Channel>(std::move(socket));
  }
  return absl::PermissionDeniedError(fmt::format(
      "the owner of the log belongs to user {}, not to this process's user {}", user, geteuid()));
}

absl::StatusOr<int64_t> ReadGreeting(std::string_view message, const Channel& from) {
  Greeting greeting;
  const bool is_greeting = Decode(message, &greeting);
  if (!is_greeting || greeting.protocol != kProtocol) {
    const std::string its = is_greeting ? fmt::format("protocol {}", greeting.protocol)
                                        : std::string("an unknown protocol");
    return MakeError(
        ErrorReason::kLocked,
        fmt::format("the owner of the log, {}, speaks {}, and this version of eventlog "
                    "protocol {}",
                    NameOfPeer(from), its, kProtocol));
  }
  if (greeting.refusal.ok()) return greeting.owner;
  return Annotate(greeting.refusal, "the owner of the log, " + NameOfPeer(from));
}

}  // namespace eventlog::inline v1::internal::shared
