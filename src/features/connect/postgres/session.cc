#include "connect/postgres/session.h"

#include <poll.h>

#include <array>
#include <cstdlib>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "base/no_cancellation.h"
#include "eventlog/clock.h"
#include "eventlog/random.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/awaited.h"

namespace eventlog::inline v1::postgres {
namespace {

// How long the server must have been silent before Wakeup cancels a call. Also the interval between
// checks that the server is alive.
constexpr absl::Duration kIdleThreshold = absl::Seconds(5);
constexpr int kPollMs = 100;
// A statement or its result may still be on its way when a probe does not find it.
constexpr int kMaxMissedProbes = 3;

// Finds the backend that executes a statement with the tag $1. Behind a pooler, its PID, $2, is
// unknown. A backend whose statement is hidden may be the one.
constexpr char kFindStatement[] = R"(
SELECT pid::text FROM pg_stat_activity
WHERE usename = session_user AND $2 IN ('', pid::text)
  AND (state = 'disabled' OR query = '<insufficient privilege>' OR
       (starts_with(query, $1) AND state = 'active' AND
        wait_event_type IS DISTINCT FROM 'Client')))";

// Behind a proxy, the server may never learn that a connection is broken, and would keep its locks.
constexpr char kEndTransaction[] = R"(
SELECT pg_terminate_backend(pid)::text FROM pg_stat_activity
WHERE usename = session_user AND starts_with(query, $1) AND xact_start IS NOT NULL)";

constexpr char kFindProcess[] = "SELECT pg_backend_pid()::text";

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

Session::Connection Session::Open(const std::string& connection, const PGconn* same_server) const {
  // libpq expands the user's connection string at `dbname`. The parameters listed before `dbname`
  // are therefore defaults, and those listed after it override the connection string, unless they
  // are null.
  const std::pair<const char*, const char*> parameters[] = {
      {"connect_timeout", needs_primary_ ? "2" : "5"},
      {"target_session_attrs", needs_primary_ ? "read-write" : nullptr},
      {"keepalives_idle", "10"},
      {"keepalives_interval", "5"},
      {"keepalives_count", "4"},
      {"tcp_user_timeout", "30000"},
      {"fallback_application_name", "eventlog"},
      {"dbname", connection.c_str()},
      {"client_encoding", "UTF8"},
      {"host", PQhost(same_server)},
      {"hostaddr", PQhostaddr(same_server)},
      {"port", PQport(same_server)},
      {nullptr, nullptr}};
  std::vector<const char*> names;
  std::vector<const char*> values;
  for (const auto& [name, value] : parameters) {
    names.push_back(name);
    values.push_back(value);
  }
  Connection opened(PQconnectdbParams(names.data(), values.data(), /*expand_dbname=*/1));
  PQsetnonblocking(opened.get(), 1);
  PQsetNoticeProcessor(opened.get(), [](void*, const char*) {}, nullptr);
  return opened;
}

void Session::OpenProbe(const Session& first) {
  connection_ = Open(first.address_, first.connection_.get());
  ended_ = PQstatus(connection_.get()) == CONNECTION_OK ? absl::OkStatus()
                                                        : StatusOf(connection_.get(), nullptr);
  longest_wait_ = kIdleThreshold;
}

absl::Status Session::ConnectPoolable(const std::string& connection) {
  address_ = connection;
  std::string id(8, '\0');
  Random::System()->Fill(absl::MakeSpan(id));
  tag_ = fmt::format("/* eventlog {} */ ", absl::BytesToHexString(id));
  connection_ = Open(connection);
  ended_ = absl::OkStatus();
  if (PQstatus(connection_.get()) != CONNECTION_OK) {
    return End(StatusOf(connection_.get(), nullptr));
  }
  // A pooler gives libpq a fake backend PID.
  has_pooler_ = true;
  EVENTLOG_ASSIGN_OR_RETURN(const Result process, Query(kFindProcess));
  has_pooler_ = Field(process, 0, 0) != std::to_string(PQbackendPID(connection_.get()));
  for (; !abandoned_.empty(); abandoned_.pop_back()) {
    EVENTLOG_RETURN_IF_ERROR(Query(kEndTransaction, {abandoned_.back()}));
  }
  return absl::OkStatus();
}

absl::Status Session::ConnectToPrimary(const std::string& connection, absl::Duration timeout) {
  needs_primary_ = true;
  longest_wait_ = timeout;
  return ConnectPoolable(connection);
}

absl::Status Session::Connect(const std::string& connection) {
  EVENTLOG_RETURN_IF_ERROR(ConnectPoolable(connection));
  if (has_pooler_) {
    // Some poolers dedicate a server session to a client only after its first SET. This one is
    // harmless for the clients that may share the session.
    EVENTLOG_RETURN_IF_ERROR(Execute("SET eventlog.is_connector = on"));
    EVENTLOG_RETURN_IF_ERROR(CheckNotShared());
  }
  // Enable server-side keepalives. If this machine dies, the server then ends the session and
  // releases its locks.
  return Execute(
      "SET bytea_output = 'hex'; SET lock_timeout = '10s'; SET tcp_keepalives_idle = 10; "
      "SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 4; "
      "SET tcp_user_timeout = '30s'");
}

// Fails if a connection pooler shares this server session with other clients, which would also
// share its locks, settings and temporary tables.
//
// A second connection is opened, and both query their backend PID repeatedly. If the pooler
// dedicates a session to each client, the second connection gets another PID or has to wait. If the
// pooler shares sessions, the second connection soon gets the first one's PID, or the PID of the
// first connection changes.
absl::Status Session::CheckNotShared() {
  constexpr int kProbes = 20;
  EVENTLOG_ASSIGN_OR_RETURN(const Result first, Query(kFindProcess));
  const std::string_view process = Field(first, 0, 0);
  Session other;
  other.OpenProbe(*this);
  // Two connectors that run this check concurrently could take turns in lockstep, so that each
  // always gets the same session. To avoid that, each sleeps for a different time, derived from the
  // fake backend PID that the pooler gave it.
  const int step_us = std::abs(PQbackendPID(connection_.get()) % 256);
  for (int i = 0; i < kProbes; ++i) {
    internal::UncancellableSleep(absl::Microseconds(i * step_us));
    const absl::StatusOr<Result> its = other.Query(kFindProcess);
    if (!its.ok()) break;
    // Query twice on this connection. With one query per connection, a round-robin pooler with two
    // sessions would give each connection the same session every time.
    EVENTLOG_ASSIGN_OR_RETURN(const Result own, Query(kFindProcess));
    EVENTLOG_ASSIGN_OR_RETURN(const Result again, Query(kFindProcess));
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

absl::Status Session::BeginTransaction() {
  return Execute(
      "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL bytea_output = 'hex'; "
      "SET LOCAL lock_timeout = '10s'; SET LOCAL idle_in_transaction_session_timeout = '30s'");
}

absl::Status Session::Execute(const std::string& statements) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  EVENTLOG_ASSIGN_OR_RETURN(
      const Result result,
      AwaitResult(PQsendQuery(connection_.get(), (tag_ + statements).c_str()) != 0));
  return StatusOf(connection_.get(), result.get());
}

absl::StatusOr<Result> Session::Query(const std::string& statement, const Parameters& parameters) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  const std::vector<const char*> values = PointersTo(parameters);
  const int sent = PQsendQueryParams(connection_.get(), (tag_ + statement).c_str(),
                                     static_cast<int>(values.size()), nullptr, values.data(),
                                     nullptr, nullptr, /*resultFormat=*/1);
  EVENTLOG_ASSIGN_OR_RETURN(Result result, AwaitResult(sent != 0));
  EVENTLOG_RETURN_IF_ERROR(StatusOf(connection_.get(), result.get()));
  return result;
}

absl::Status Session::Copy(const std::string& statement, absl::FunctionRef<std::string()> next) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  EVENTLOG_ASSIGN_OR_RETURN(
      const Result begun,
      AwaitResult(PQsendQuery(connection_.get(), (tag_ + statement).c_str()) != 0));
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
  missed_probes_ = 0;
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
  if (is_ready) {
    last_activity_ = last_alive_ = now;
    missed_probes_ = 0;
  }
  if (now - last_activity_ >= (woken_ ? kIdleThreshold : longest_wait_)) {
    return End(absl::CancelledError("the statement was cancelled before PostgreSQL responded"));
  }
  if (now - last_alive_ < kIdleThreshold) return absl::OkStatus();
  if (const absl::Status alive = CheckAlive(); !alive.ok()) {
    abandoned_.push_back(tag_);
    return End(alive);
  }
  last_alive_ = clock->Monotonic();
  return absl::OkStatus();
}

// A proxy may keep acknowledging the packets of a connection whose server is gone, while it sends
// new connections to another server. So the server must also know the statement.
absl::Status Session::CheckAlive() {
  if (!RespondsToPing()) {
    return absl::UnavailableError("PostgreSQL is unresponsive and accepts no new connections");
  }
  Session probe;
  probe.OpenProbe(*this);
  const std::string process = has_pooler_ ? "" : std::to_string(PQbackendPID(connection_.get()));
  const absl::StatusOr<Result> found = probe.Query(kFindStatement, {tag_, process});
  if (!found.ok()) return absl::OkStatus();  // for example, at the limit of connections
  missed_probes_ = PQntuples(found->get()) == 0 ? missed_probes_ + 1 : 0;
  if (missed_probes_ < kMaxMissedProbes) return absl::OkStatus();
  return absl::UnavailableError(
      "the connection to PostgreSQL is dead: the server is not executing its statement");
}

bool Session::RespondsToPing() const {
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
