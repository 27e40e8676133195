// A connector's connection to PostgreSQL, using libpq.
#pragma once

#include <libpq-fe.h>

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "connect/postgres/result.h"
#include "connect/postgres/values.h"

namespace eventlog::inline v1::postgres {

// Returns what is wrong with a libpq connection string, or an empty string if it is valid. Never
// quotes the string, because it may contain a password.
std::string_view ValidateConnection(const std::string& connection);

// One thread at a time may call the methods, except for Wakeup. Errors are those of StatusOf.
// Statements have no timeout, but if the server becomes unreachable, or is not executing the
// statement, the call fails with Unavailable and the session ends. To detect that, a second
// connection looks for the statement after every 5 seconds without a response. Three misses end the
// session, as after a failover behind a proxy.
class Session {
 public:
  Session() = default;  // not connected

  // Connects and sets a lock timeout for all statements. Fails with FailedPrecondition if a
  // connection pooler shares the session with other clients.
  absl::Status Connect(const std::string& connection);
  // Connects without changing any state of the server session, so it works through any pooler.
  absl::Status ConnectPoolable(const std::string& connection);
  // Like ConnectPoolable, but skips standbys, and each later wait ends the session after `timeout`.
  absl::Status ConnectToPrimary(const std::string& connection, absl::Duration timeout);
  // Whether a pooler is between this connection and the server. It may drop notifications.
  bool has_pooler() const { return has_pooler_; }
  void Close();
  // Cancels the current call if it has been waiting for the server for several seconds. The call
  // then fails with Cancelled, and the session ends. Thread-safe, and allowed at any time.
  void Wakeup() { woken_ = true; }

  // Begins a transaction with the settings of Connect, at READ COMMITTED. The server ends it if
  // this client falls silent, and thus releases its locks.
  absl::Status BeginTransaction();
  // Executes statements without parameters.
  absl::Status Execute(const std::string& statements);
  // Executes one statement. All columns of its result must be of type text or bytea.
  absl::StatusOr<Result> Query(const std::string& statement, const Parameters& parameters = {});
  // Executes a COPY FROM STDIN with the chunks that `next` returns, until one is empty.
  absl::Status Copy(const std::string& statement, absl::FunctionRef<std::string()> next);

  // Waits until the server sends something, `wake_fd` is readable, or `timeout` expires. Returns
  // whether a notification with this payload has arrived since the last call.
  bool AwaitNotification(std::string_view payload, int wake_fd, absl::Duration timeout);

 private:
  struct Finish {
    void operator()(PGconn* connection) const { PQfinish(connection); }
  };
  using Connection = std::unique_ptr<PGconn, Finish>;

  // Connects to the server of `same_server`, if that is set.
  Connection Open(const std::string& connection, const PGconn* same_server = nullptr) const;
  // Opens a second connection, whose statements time out.
  void OpenProbe(const Session& first);
  absl::Status CheckNotShared();
  absl::Status Begin();
  // Waits for the statements that were sent, and returns the last result. If a statement starts a
  // COPY, returns as soon as the COPY has started.
  absl::StatusOr<Result> AwaitResult(bool was_sent);
  absl::Status Flush();
  bool TakeNotifications(std::string_view payload);
  absl::Status Await(short events);
  absl::Status CheckAlive();
  bool RespondsToPing() const;
  absl::Status End(absl::Status why);

  Connection connection_;
  std::string address_;  // the connection string
  std::string tag_;      // a comment before each statement, by which a probe finds it
  // The tags of dead connections, whose transactions the next connection ends.
  std::vector<std::string> abandoned_;
  bool has_pooler_ = false;
  bool needs_primary_ = false;
  int missed_probes_ = 0;  // consecutive probes that have not found the current statement
  // Why the session has ended. OK while it is connected.
  absl::Status ended_ = absl::UnavailableError("not connected to PostgreSQL");
  absl::Duration longest_wait_ = absl::InfiniteDuration();
  std::atomic<bool> woken_ = false;  // Wakeup was called during the current call
  absl::Duration last_activity_;     // when the server last sent or accepted data
  absl::Duration last_alive_;        // when the server was last known to be alive
};

}  // namespace eventlog::inline v1::postgres
