// The same API from another machine: a LogServer runs in the process that has the log, and
// OpenRemote returns a Log that calls it. Link eventlog::remote. See docs/reference/remote.md.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/eventlog.h"   // IWYU pragma: export
#include "eventlog/transport.h"  // IWYU pragma: export

namespace eventlog::inline v1 {
namespace remote {
class Server;
}  // namespace remote

// Where a LogServer listens. LogServer::Start checks these options.
struct LogServerOptions {
  // Decides who can connect; each client has full access to the log. Required. It must outlive the
  // server.
  Transport* transport = nullptr;
  // The address to listen on, such as "0.0.0.0:7100". Required.
  std::string address = {};
  // A file with one line, which clients must also present. Default: none.
  std::string password_file = {};
};

// Serves a log to the clients of OpenRemote, while this process is its owner or its leader. At
// other times it stands by, so every process of a shared log and every replica can start one.
// Thread-safe. The destructor closes it.
class LogServer {
 public:
  // InvalidArgument (kInvalidOption); FailedPrecondition (kClosed, kForked); AlreadyExists: this
  // process already serves the log; PermissionDenied (kReadOnly); Unimplemented: the log is remote
  // or a Kafka cluster; ResourceExhausted: no thread can be started. Also the errors of reading the
  // password and, unless this process is a guest, of Transport::Serve. May block for an fsync.
  [[nodiscard]] static absl::StatusOr<LogServer> Start(const Log& log,
                                                       const LogServerOptions& options);

  LogServer();  // closed
  ~LogServer();
  LogServer(LogServer&&) noexcept;
  LogServer& operator=(LogServer&&) noexcept;

  // Finishes the running requests, and waits up to a second for the clients to receive their
  // results. They keep their groups and jobs, and continue with the next server. Call it before
  // closing the log. Not thread-safe. Closing it again is OK.
  void Close();

 private:
  std::unique_ptr<remote::Server> server_;
};

// How a remote log is reached. OpenRemote checks these options.
struct RemoteOptions {
  // Required. It must live until the log is closed.
  Transport* transport = nullptr;
  // The address of the LogServer, or those of all replicas. Never empty.
  std::vector<std::string> addresses = {};
  // The file with the server's password. Default: none.
  std::string password_file = {};
  // How long a client that cannot reach a server keeps its groups and jobs, and how long its calls
  // wait. Default 30 s; 100 ms to 1 h.
  absl::Duration session_timeout = absl::Seconds(30);
  // Receives kOwnerSilent when no server has responded for 5 s. Default: none.
  Observer observer = {};
};

// Returns a log whose calls a LogServer executes. Waits up to session_timeout for a server, and so
// does every later call. The log has one thread, and another for its producers.
//
// Each call is executed at most once. If the server dies or is cut off during a write, that write
// returns DeadlineExceeded (kTimedOut), and may have been stored. A server that is closed leaves no
// outcome unknown. Streams, connectors, Log::Backup and KafkaServer return Unimplemented.
//
// InvalidArgument (kInvalidOption; in later calls kWrongLog: the server has another log now);
// DeadlineExceeded (kTimedOut); Unauthenticated: the password is wrong; FailedPrecondition: the
// server has another protocol version; ResourceExhausted: no thread can be started, or the server
// has too many clients.
[[nodiscard]] absl::StatusOr<Log> OpenRemote(const RemoteOptions& options);

}  // namespace eventlog::inline v1
