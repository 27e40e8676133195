#include "connect/postgres/session.h"

#include <poll.h>

#include <array>
#include <cstdlib>
#include <utility>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/error.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::postgres {
namespace {

// Of a silent server, before Wakeup ends the call, and between two looks whether it is there.
constexpr absl::Duration kPatience = absl::Seconds(5);
constexpr int kTurnMs = 100;

}  // namespace

std::string_view MistakeIn(const std::string& connection) {
  constexpr std::string_view kUnreadable =
      "connection is not what PQconnectdb takes, such as \"host=HOST dbname=NAME\"";
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> options(
      PQconninfoParse(connection.c_str(), nullptr), &PQconninfoFree);
  if (options == nullptr) return kUnreadable;
  for (const PQconninfoOption* option = options.get(); option->keyword != nullptr; ++option) {
    if (option->val == nullptr) continue;
    const std::string_view name = option->keyword;
    const std::string_view value = option->val;
    if (name.ends_with("password")) return "connection has a password, which belongs into a file";
    // Of "postgres://user:pass/word@host/shop" libpq takes "pass" for a port, and errors name it.
    const bool is_part_of_password =
        (name == "port" && value.find_first_not_of("0123456789,") != std::string_view::npos) ||
        (name == "dbname" && value.find('@') != std::string_view::npos);
    if (is_part_of_password) return kUnreadable;
  }
  return "";
}

// --- connecting

Session::Connection Session::Open(const std::string& connection) {
  // What is behind `dbname` here is fixed, what is before it are defaults.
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
  // Some poolers keep a session for the client that has made the first setting.
  EVENTLOG_RETURN_IF_ERROR(Execute("SET bytea_output = 'hex'"));
  EVENTLOG_RETURN_IF_ERROR(CheckIsOwn(connection));
  // The server ends the session of a machine that is gone, and with it the locks.
  return Execute(
      "SET lock_timeout = '10s'; SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; "
      "SET tcp_keepalives_count = 4; SET tcp_user_timeout = '30s'");
}

// Locks, settings and temporary tables would be those of other clients, too. Where there is a
// pooler, libpq knows another process than the server. If that gives a session to one client only,
// a second client gets another one, or has to wait. If not, it soon gets the same one, or the first
// client gets another one.
absl::Status Session::CheckIsOwn(const std::string& connection) {
  constexpr char kProcess[] = "SELECT pg_backend_pid()::text";
  constexpr int kLooks = 20;
  EVENTLOG_ASSIGN_OR_RETURN(const Result first, Query(kProcess));
  const std::string_view process = Field(first, 0, 0);
  if (process == std::to_string(PQbackendPID(connection_.get()))) return absl::OkStatus();
  Session other;
  other.connection_ = Open(connection);
  other.ended_ = absl::OkStatus();
  other.longest_wait_ = absl::Seconds(5);
  // Two connectors that look at the same time could take turns, and each get the same session again
  // and again. So each waits for a time of its own: poolers make up the number of the process.
  const int step_us = std::abs(PQbackendPID(connection_.get()) % 256);
  for (int i = 0; i < kLooks; ++i) {
    absl::SleepFor(absl::Microseconds(i * step_us));
    const absl::StatusOr<Result> its = other.Query(kProcess);
    if (!its.ok()) break;
    // Twice, because a pooler that hands out two sessions in turn would else give each its own.
    EVENTLOG_ASSIGN_OR_RETURN(const Result own, Query(kProcess));
    EVENTLOG_ASSIGN_OR_RETURN(const Result again, Query(kProcess));
    const bool is_same = Field(own, 0, 0) == process && Field(again, 0, 0) == process;
    if (is_same && Field(*its, 0, 0) != process) continue;
    return absl::FailedPreconditionError(
        "a pooler gives this session to other clients, too. The connector needs one of its own: "
        "with PgBouncer by pool_mode=session");
  }
  return absl::OkStatus();
}

void Session::Close() { static_cast<void>(End(absl::UnavailableError("there is no connection"))); }

absl::Status Session::End(absl::Status why) {
  connection_.reset();
  ended_ = std::move(why);
  return ended_;
}

// --- statements

absl::Status Session::Execute(const std::string& statements) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  EVENTLOG_ASSIGN_OR_RETURN(const Result result,
                            Answer(PQsendQuery(connection_.get(), statements.c_str()) != 0));
  return StatusOf(connection_.get(), result.get());
}

absl::StatusOr<Result> Session::Query(const std::string& statement, const Parameters& parameters) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  const std::vector<const char*> values = PointersTo(parameters);
  const int sent =
      PQsendQueryParams(connection_.get(), statement.c_str(), static_cast<int>(values.size()),
                        nullptr, values.data(), nullptr, nullptr, /*resultFormat=*/1);
  EVENTLOG_ASSIGN_OR_RETURN(Result result, Answer(sent != 0));
  EVENTLOG_RETURN_IF_ERROR(StatusOf(connection_.get(), result.get()));
  return result;
}

absl::Status Session::Copy(const std::string& statement, absl::FunctionRef<std::string()> next) {
  EVENTLOG_RETURN_IF_ERROR(Begin());
  EVENTLOG_ASSIGN_OR_RETURN(const Result begun,
                            Answer(PQsendQuery(connection_.get(), statement.c_str()) != 0));
  if (PQresultStatus(begun.get()) != PGRES_COPY_IN) return StatusOf(connection_.get(), begun.get());
  for (std::string piece = next(); !piece.empty(); piece = next()) {
    // An error shows at the end.
    PQputCopyData(connection_.get(), piece.data(), static_cast<int>(piece.size()));
    EVENTLOG_RETURN_IF_ERROR(Flush());
  }
  EVENTLOG_ASSIGN_OR_RETURN(const Result copied,
                            Answer(PQputCopyEnd(connection_.get(), nullptr) == 1));
  return StatusOf(connection_.get(), copied.get());
}

absl::Status Session::Lock(const std::string& name) {
  const absl::Status locked = Query(
                                  "SELECT set_config('lock_timeout', '500ms', true), "
                                  "pg_advisory_lock(hashtextextended($1, 0))",
                                  {name})
                                  .status();
  return internal::Annotate(locked, "waiting until no other connector has " + name);
}

// --- waiting

absl::Status Session::Begin() {
  woken_ = false;
  heard_ = seen_ = Clock::System()->Monotonic();
  return ended_;
}

absl::StatusOr<Result> Session::Answer(bool was_sent) {
  if (!was_sent) return StatusOf(connection_.get(), nullptr);
  EVENTLOG_RETURN_IF_ERROR(Flush());
  Result last;
  while (true) {
    while (PQisBusy(connection_.get()) != 0) {
      EVENTLOG_RETURN_IF_ERROR(Await(POLLIN));
      if (PQconsumeInput(connection_.get()) == 0) break;  // PQgetResult says why
    }
    Result next(PQgetResult(connection_.get()));
    if (next == nullptr) return last;
    last = std::move(next);
    const ExecStatusType status = PQresultStatus(last.get());
    if (status == PGRES_COPY_IN || status == PGRES_COPY_OUT) return last;
  }
}

// The server may have to get rid of an answer before it takes more.
absl::Status Session::Flush() {
  while (PQflush(connection_.get()) == 1) {
    EVENTLOG_RETURN_IF_ERROR(Await(POLLIN | POLLOUT));
    PQconsumeInput(connection_.get());
  }
  return absl::OkStatus();
}

// Returns now and then although nothing has happened: TLS may have kept bytes of which the socket
// knows nothing.
absl::Status Session::Await(short events) {
  Clock* const clock = Clock::System();
  pollfd socket = {.fd = PQsocket(connection_.get()), .events = events, .revents = 0};
  const bool is_ready = poll(&socket, 1, kTurnMs) > 0;
  const absl::Duration now = clock->Monotonic();
  if (is_ready) heard_ = seen_ = now;
  if (now - heard_ >= (woken_ ? kPatience : longest_wait_)) {
    return End(absl::CancelledError("a statement was ended before PostgreSQL has answered"));
  }
  if (now - seen_ < kPatience) return absl::OkStatus();
  if (!IsServerThere()) {
    return End(absl::UnavailableError("PostgreSQL does not answer, and takes no connection"));
  }
  seen_ = clock->Monotonic();
  return absl::OkStatus();
}

bool Session::IsServerThere() const {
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
