// Where guests come in. A thread of its own accepts and greets each connection, and never touches
// the disk. So a greeting shows that the owner lives, however long it recovers or syncs.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "io/event_fd.h"
#include "io/local_socket.h"
#include "partition/wait_set.h"
#include "shared/channel.h"

namespace eventlog::inline v1::internal::shared {

// For the process that has the lock. Thread-safe.
class Door {
 public:
  // `wake` is set when somebody has come in. The pointers must outlive this object. Errors as
  // SocketPlace::Listen and Thread::Start.
  static absl::StatusOr<std::unique_ptr<Door>> Open(const SocketPlace* place, int64_t owner,
                                                    Event* wake);
  ~Door();  // removes the socket

  // Those that were greeted since the last call.
  std::list<Channel> TakeVisitors();
  // Greets nobody any more. Guests then wait here, until the destructor tells them that the lock is
  // about to be free.
  void Stop();

 private:
  Door(const SocketPlace* place, int64_t owner, Event* wake, LocalSocket listener, EventFd stop);
  void Run();
  void Admit(LocalSocket socket);
  void TurnAway(const absl::Status& why);

  const SocketPlace* const place_;
  const int64_t owner_;
  Event* const wake_;
  LocalSocket listener_;
  EventFd stop_;
  std::optional<EventFd> spare_;  // makes room for one connection when no descriptor is left
  Thread thread_;
  Mutex mutex_;
  std::list<Channel> visitors_ ABSL_GUARDED_BY(mutex_);
};

// --- The other side, for guests.

// "process 4711", as this process knows the one at the other end.
std::string NameOfPeer(const Channel& channel);

// Connects to the owner. Errors as SocketPlace::Connect. PermissionDenied also: it is another
// user's.
absl::StatusOr<std::unique_ptr<Channel>> Knock(const SocketPlace& place);

// Returns the id of the owner. FailedPrecondition (kLocked): it speaks another protocol. Other
// errors: its refusal.
absl::StatusOr<int64_t> ReadGreeting(std::string_view message, const Channel& from);

}  // namespace eventlog::inline v1::internal::shared
