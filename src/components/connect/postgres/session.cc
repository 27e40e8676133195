#include "connect/postgres/session.h"

#include <poll.h>

#include <array>
#include <cstdlib>
#include <utility>

#include "absl/time/time.h"
#include "base/error.h"
#include "base/no_cancellation.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "io/awaited.h"

namespace eventlog::inline v1::postgres {
namespace {

// How long the server must have been silent before Wakeup cancels a call. Also the interval between
// checks that the server is alive.
constexpr absl::Duration kIdleThreshold = absl::Seconds(5);
constexpr int kPollMs = 100;

}  // namespace

std::string_view ValidateConnection(const std::string& connection) {
  constexpr std::string_view kUnreadable =
      "the option 'connection' must be a libpq connection string, such as \"host=HOST "
      "dbname=NAME\"";
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> options(
      PQconninfoParse(connection.c_str(), nullptr), &PQconninfoFree);
  if (options == nullptr) return kUnreadable;
  for (const PQconninfoOption* option = options.get(); option->keyword != nullptr; ++option) {
    if (option->val == nullptr) continue;
    const std::string_view name = option->keyword;
    const std::string_view value = option->val;
    if (name.ends_with("password"))
      return "the connection string contains a password; put it in a password file instead";
    // A password that contains '/', as in "postgres://user:pass/word@host/shop", makes libpq parse
    // "pass" as the port. Reject such strings, because error messages would reveal part of the
    // password.
    const bool is_part_of_password =
        (name == "port" && value.find_first_not_of("0123456789,") != std::string_view::npos) ||
        (name == "dbname" && value.find('@') != std::string_view::npos);
    if (is_part_of_password) return kUnreadable;
  }
  return "";
}

// --- connecting

Session::Connection Session::Open(const std::string& connection) {
  // libpq expands the user's connection string at `dbname`. The parameters listed before `dbname`
  // are therefore defaults, and those listed after it override the connection string.
  constexpr std::array kNames = {
      "connect_timeout",  "keepalives_idle",  "keepalives_interval",
      "keepalives_count", "tcp_user_timeout", "fallback_application_name",
      "dbname",           "client_encoding",  static_cast<const char*>(nullptr)};
  const std::array values = {"5",
                             "10",
                             "5",
                             "4",
                             "30000",
                             "eventlog",
                             connection.c_str(),
                             "UTF8",
                             static_cast<const char*>(nullptr)};
  Connection opened(PQconnectdbParams(kNames.data(), values.data(), /*expand_dbname=*/1));
  PQsetnonblocking(opened.get(), 1);
  PQsetNoticeProcessor(
      opened.get(), [](void*, const char*) {}, nullptr);
  return opened;
}

absl::Status Session::Connect(const std::string& connection) {
  connection_ = Open(connection);
  ended_ = absl::OkStatus();
  if (PQstatus(connection_.get()) != CONNECTION_OK) {
    return End(StatusOf(connection_.get(), nullptr));
  }
  // Run a SET before the pooler check, because some poolers dedicate a server session to a client
  // only after its first SET.
  EVENTLOG_RETURN_IF_ERROR(Execute("SET bytea_output = 'hex'"));
  EVENTLOG_RETURN_IF_ERROR(CheckNotShared(connection));
  // Enable server-side keepalives. If this machine dies, the server then ends the session and
  // releases its locks.
  return Execute(
      "SET lock_timeout = '10s'; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; "
      "SET tcp_keepalives_count = 4; SET tcp_user_timeout = '30s'");
}

// Fails if a connection pooler shares this server session with other clients, which would also
// share its locks, settings and temporary tables.
//
// A pooler is present if libpq and the server report different backend PIDs. In that case a second
// connection is opened, and both connections query their backend PID repeatedly. If the pooler
// dedicates a session to each client, the second connection gets another PID or has to wait. If the
// pooler shares sessions, the second connection soon gets the first one's PID, or the PID of the
// first connection changes.
absl::Status Session::CheckNotShared(const std::string& connection) {
  constexpr char kProcess[] = "SELECT pg_backend_pid()::text";
  constexpr int kProbes = 20;
  EVENTLOG_ASSIGN_OR_RETURN(const Result first, Query(kProcess));
  const std::string_view process = Field(first, 0, 0);
  if (process == std::to_string(PQbackendPID(connection_.get()))) return absl::OkStatus();
  Session other;
  other.connection_ = Open(connection);
  other.ended_ = absl::OkStatus();
  other.longest_wait_ = absl::Seconds(5);
  // Two connectors that run this check concurrently could take turns in lockstep, so that each
  // always gets the same session. To avoid that, each sleeps for a different time, derived from the
  // fake backend PID that the pooler gave it.
  const int step_us = std::abs(PQbackendPID(connection_.get()) % 256);
  for (int i = 0; i < kProbes; ++i) {
    internal::UncancellableSleep(absl::Microseconds(i * step_us));
    const absl::StatusOr<Result> its = other.Query(kProcess);
    if (!its.ok()) break;
    // Query twice on this connection. With one query per connection, a round-robin pooler with two
    // sessions would give each connection the same session every time.
    EVENTLOG_ASSIGN_OR_RETURN(const Result own, Query(kProcess));
    EVENTLOG_ASSIGN_OR_RETURN(const Result again, Query(kProcess));
    const bool is_same = Field(own, 0, 0) == process && Field(again, 0, 0) == process;
    if (is_same && Field(*its, 0, 0) != process) continue;
    return absl::FailedPreconditionError(
        "a connection pooler shares this session with other clients, but the connector needs its "
        "own; with PgBouncer, set pool_mode=session");
  }
  return absl::OkStatus();
}

void Session::Close() {
  static_cast<void>(End(absl::UnavailableError("not connected to PostgreSQL")));
}

absl::Status Session::End(absl::Status why) {
  connection_.reset();
  ended_ = std::move(why);
  return ended_;
}

// --- statements

absl::Status Session::Execute(const std::string& statements) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  EVENTLOG_ASSIGN_OR_RETURN(const Result result,
                            AwaitResult(PQsendQuery(connection_.get(), statements.c_str()) != 0));
  return StatusOf(connection_.get(), result.get());
}

absl::StatusOr<Result> Session::Query(const std::string& statement, const Parameters& parameters) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  const std::vector<const char*> values = PointersTo(parameters);
  const int sent =
      PQsendQueryParams(connection_.get(), statement.c_str(), static_cast<int>(values.size()),
                        nullptr, values.data(), nullptr, nullptr, /*resultFormat=*/1);
  EVENTLOG_ASSIGN_OR_RETURN(Result result, AwaitResult(sent != 0));
  EVENTLOG_RETURN_IF_ERROR(StatusOf(connection_.get(), result.get()));
  return result;
}

absl::Status Session::Copy(const std::string& statement, absl::FunctionRef<std::string()> next) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  EVENTLOG_ASSIGN_OR_RETURN(const Result begun,
                            AwaitResult(PQsendQuery(connection_.get(), statement.c_str()) != 0));
  if (PQresultStatus(begun.get()) != PGRES_COPY_IN) return StatusOf(connection_.get(), begun.get());
  for (std::string piece = next(); !piece.empty(); piece = next()) {
    // Errors are reported when the COPY ends.
    PQputCopyData(connection_.get(), piece.data(), static_cast<int>(piece.size()));
    EVENTLOG_RETURN_IF_ERROR(Flush());
  }
  EVENTLOG_ASSIGN_OR_RETURN(const Result copied,
                            AwaitResult(PQputCopyEnd(connection_.get(), nullptr) == 1));
  return StatusOf(connection_.get(), copied.get());
}

absl::Status Session::Lock(const std::string& name) {
  const absl::Status locked = Query(
                                  "SELECT set_config('lock_timeout', '500ms', true), "
                                  "pg_advisory_lock(hashtextextended($1, 0))",
                                  {name})
                                  .status();
  return internal::Annotate(locked, "waiting for another connector to release the lock on " + name);
}

// --- waiting

bool Session::AwaitNotification(std::string_view payload, int wake_fd, absl::Duration timeout) {
  if (TakeNotifications(payload)) return true;
  internal::Awaited events[] = {{PQsocket(connection_.get())}, {wake_fd}};
  WaitForAny(events, timeout);
  PQconsumeInput(connection_.get());  // the next statement reports an error
  return TakeNotifications(payload);
}

bool Session::TakeNotifications(std::string_view payload) {
  bool found = false;
  while (PGnotify* const notification = PQnotifies(connection_.get())) {
    found = found || notification->extra == payload;
    PQfreemem(notification);
  }
  return found;
}

absl::Status Session::Begin() {
  woken_ = false;
  last_activity_ = last_alive_ = Clock::System()->Monotonic();
  return ended_;
}

absl::StatusOr<Result> Session::AwaitResult(bool was_sent) {
  if (!was_sent) return StatusOf(connection_.get(), nullptr);
  EVENTLOG_RETURN_IF_ERROR(Flush());
  Result last;
  while (true) {
    while (PQisBusy(connection_.get()) != 0) {
      EVENTLOG_RETURN_IF_ERROR(Await(POLLIN));
      if (PQconsumeInput(connection_.get()) == 0) break;  // PQgetResult returns the error
    }
    Result next(PQgetResult(connection_.get()));
    if (next == nullptr) return last;
    last = std::move(next);
    const ExecStatusType status = PQresultStatus(last.get());
    if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT) return last;
  }
}

// Sends all buffered output. Also reads input, because the server may have to send a response
// before it accepts more data.
absl::Status Session::Flush() {
  while (PQflush(connection_.get()) == 1) {
    EVENTLOG_RETURN_IF_ERROR(Await(POLLIN | POLLOUT));
    PQconsumeInput(connection_.get());
  }
  return absl::OkStatus();
}

// Waits for `events` on the socket, but at most for kPollMs. The caller must check for input even
// if there was no event, because the TLS layer may have buffered bytes that poll() does not see.
absl::Status Session::Await(short events) {
  Clock* const clock = Clock::System();
  pollfd socket = {.fd = PQsocket(connection_.get()), .events = events, .revents = 0};
  const bool is_ready = poll(&socket, 1, kPollMs) > 0;
  const absl::Duration now = clock->Monotonic();
  if (is_ready) last_activity_ = last_alive_ = now;
  if (now - last_activity_ >= (woken_ ? kIdleThreshold : longest_wait_)) {
    return End(absl::CancelledError("the statement was cancelled before PostgreSQL responded"));
  }
  if (now - last_alive_ < kIdleThreshold) return absl::OkStatus();
  if (!IsServerAlive()) {
    return End(absl::UnavailableError("PostgreSQL is unresponsive and accepts no new connections"));
  }
  last_alive_ = clock->Monotonic();
  return absl::OkStatus();
}

bool Session::IsServerAlive() const {
  const PGconn* const here = connection_.get();
  constexpr std::array kNames = {"host",
                                 "hostaddr",
                                 "port",
                                 "user",
                                 "dbname",
                                 "fallback_application_name",
                                 "connect_timeout",
                                 static_cast<const char*>(nullptr)};
  const std::array<const char*, kNames.size()> values = {
      PQhost(here), PQhostaddr(here), PQport(here), PQuser(here), PQdb(here), "eventlog", "5"};
  return PQpingParams(kNames.data(), values.data(), /*expand_dbname=*/0) != PQPING_NO_RESPONSE;
}

}  // namespace eventlog::inline v1::postgres
