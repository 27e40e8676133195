// Accepts connections from guests. A dedicated thread accepts each connection and sends a Greeting
// message. That thread does not read or write the log, so a Greeting proves that the owner is alive
// even during a long recovery or fsync. If the socket file is removed or replaced, it listens
// again.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "base/thread.h"
#include "io/event_fd.h"
#include "io/local_socket.h"
#include "multiprocess/owner/owner_memory.h"
#include "multiprocess/protocol/channel.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal::multiprocess {

// The pointers must outlive the Acceptor.
struct AcceptorOptions {
  const SocketEndpoint* place = nullptr;
  int64_t owner = 0;
  Event* wake = nullptr;  // set for each new connection, and for TakeShortage
  // If it has a change table, that is sent with each Greeting, and is valid until NoteClosing.
  const OwnerMemory* memory = nullptr;
  absl::Duration check_interval = absl::InfiniteDuration();  // for the socket file
};

// Used by the process that holds the log's lock. Thread-safe.
class Acceptor {
 public:
  // Starts listening. Fails like SocketEndpoint::Listen and Thread::Start.
  static absl::StatusOr<std::unique_ptr<Acceptor>> Open(const AcceptorOptions& options);
  ~Acceptor();  // removes the socket

  // Returns the connections that were accepted since the last call. Each has been sent its
  // Greeting.
  std::list<Channel> TakeConnections();
  // Whether a connection was rejected for lack of descriptors since the last call.
  bool TakeShortage() { return had_shortage_.exchange(false); }
  // Invalidates the change table. New guests are still greeted, because the final checkpoint may
  // take long, but nothing serves them. When the destructor closes their connections, they learn
  // that the log's lock is about to be released.
  void NoteClosing();

 private:
  Acceptor(const AcceptorOptions& options, EventFd stop);
  absl::Status Listen();
  void ListenAgainIfReplaced();
  void Run() EVENTLOG_LOCKS(mutex_);
  void StopThread();
  void AcceptOne() EVENTLOG_LOCKS(mutex_);
  void Admit(LocalSocket socket) EVENTLOG_LOCKS(mutex_);
  void Reject(const absl::Status& why);
  void NoteShortage();

  AcceptorOptions options_;
  std::optional<LocalSocket> listener_;
  std::optional<FileIdentity> socket_file_;  // of listener_
  EventFd stop_;
  // A spare file descriptor. If the process runs out of descriptors, it is closed, so that a
  // guest's connection can still be accepted and rejected with an error.
  std::optional<EventFd> spare_;
  std::atomic<bool> had_shortage_{false};
  Thread thread_;
  Mutex mutex_;
  std::list<Channel> connections_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal::multiprocess
