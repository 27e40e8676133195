#include "multiprocess/guest/owner_connection.h"

#include <utility>

#include "base/error.h"
#include "base/process.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal::multiprocess {

std::string NameOfPeer(const Channel& channel) {
  const int64_t process = channel.connection().peer().process;
  if (process < 0) return "another process";
  return process == 0 ? "a process in another container" : fmt::format("process {}", process);
}

absl::StatusOr<std::unique_ptr<Channel>> ConnectToOwner(const SocketEndpoint& place) {
  EVENTLOG_ASSIGN_OR_RETURN(LocalSocket socket, place.Connect());
  const UserId user = socket.peer().user;
  const auto owns_socket = [&] {
    const auto file = place.file();
    return file.ok() && file->user == user;
  };
  if (user == CurrentUser() || (CurrentUser() == kRootUser && owns_socket())) {
    return std::make_unique<Channel>(std::move(socket));
  }
  return absl::PermissionDeniedError(
      fmt::format("the owner of the log runs as user {}, but this process runs as user {}", user,
                  CurrentUser()));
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
            "the owner of the log, {}, uses {}, but this version of eventlog uses protocol {}; "
            "stop all processes of the log, then upgrade them together",
            NameOfPeer(from), its, kProtocol));
  }
  if (greeting.refusal.ok()) return greeting.owner;
  return Annotate(greeting.refusal, "the owner of the log, " + NameOfPeer(from));
}

}  // namespace eventlog::inline v1::internal::multiprocess
