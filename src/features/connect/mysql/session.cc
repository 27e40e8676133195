#include "connect/mysql/session.h"

#include <arpa/inet.h>
#include <errmsg.h>
#include <mysqld_error.h>

#include <algorithm>
#include <mutex>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "base/assert.h"
#include "base/error.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/secret_file.h"
#include "text/escape.h"

namespace eventlog::inline v1::mysql {
namespace {

constexpr unsigned kConnectSeconds = 5;
constexpr unsigned kIoTimeoutSeconds = 60;

enum class Security { kPlaintext, kUnverifiedTls, kVerifiedTls };

Session NewSession() {
  static std::once_flag once;
  std::call_once(once, [] { mysql_server_init(0, nullptr, nullptr); });
  return Session(mysql_init(nullptr));
}

const char* OrNull(const std::string& text) { return text.empty() ? nullptr : text.c_str(); }

// Sets the timeouts, character set and TLS options. Also disables LOAD DATA LOCAL, which would let
// the server request files from this machine.
void SetOptions(MYSQL* session, const TlsOptions& tls, Security security) {
  constexpr unsigned kNoFiles = 0;
  constexpr my_bool kNo = 0;
  constexpr my_bool kYes = 1;
  mysql_options(session, MYSQL_OPT_LOCAL_INFILE, &kNoFiles);
  mysql_options(session, MYSQL_OPT_CONNECT_TIMEOUT, &kConnectSeconds);
  mysql_options(session, MYSQL_OPT_READ_TIMEOUT, &kIoTimeoutSeconds);
  mysql_options(session, MYSQL_OPT_WRITE_TIMEOUT, &kIoTimeoutSeconds);
  mysql_options(session, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  mysql_options(session, MYSQL_OPT_SSL_ENFORCE, security == Security::kPlaintext ? &kNo : &kYes);
  // The default differs between libmariadb 3.3 and 3.4. Without a CA, both use the system's.
  mysql_options(session, MYSQL_OPT_SSL_VERIFY_SERVER_CERT,
                security == Security::kVerifiedTls ? &kYes : &kNo);
  if (tls.ca_file.empty()) return;
  mysql_options(session, MYSQL_OPT_SSL_CA, tls.ca_file.c_str());
  mysql_options(session, MYSQL_OPT_SSL_CERT, OrNull(tls.certificate_file));
  mysql_options(session, MYSQL_OPT_SSL_KEY, OrNull(tls.private_key_file));
}

// Any other host name may resolve to another machine.
bool IsLoopback(const std::string& host) {
  in6_addr address = {};
  if (inet_pton(AF_INET, host.c_str(), &address) == 1) return address.s6_addr[0] == 127;
  if (inet_pton(AF_INET6, host.c_str(), &address) == 1) return IN6_IS_ADDR_LOOPBACK(&address);
  return host == "localhost";
}

// The session has an error if that fails.
Session TryToConnect(const MysqlSourceOptions& options, const std::string& password,
                     Security security) {
  Session session = NewSession();
  EVENTLOG_ASSERT(session != nullptr);
  SetOptions(session.get(), options.tls, security);
  const bool is_socket = options.host.starts_with('/');
  mysql_real_connect(session.get(), is_socket ? nullptr : options.host.c_str(),
                     options.user.c_str(), password.c_str(), nullptr, options.port,
                     is_socket ? options.host.c_str() : nullptr, 0);
  return session;
}

}  // namespace

absl::StatusOr<Session> Connect(const MysqlSourceOptions& options) {
  std::string password;
  if (!options.password_file.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(password, internal::ReadSecret(options.password_file));
  }
  const bool is_socket = options.host.starts_with('/');
  const bool has_ca = !options.tls.ca_file.empty();
  const bool tries_tls = has_ca || !(is_socket || options.insecure_plaintext);
  // Only verification makes libmariadb 3.3 stop if the server offers no TLS. Otherwise it would
  // believe that the connection is encrypted, and send MySQL the password itself.
  Session session =
      TryToConnect(options, password, tries_tls ? Security::kVerifiedTls : Security::kPlaintext);
  const auto has_tls_failed = [&] { return mysql_errno(session.get()) == CR_SSL_CONNECTION_ERROR; };
  if (has_tls_failed() && !has_ca && IsLoopback(options.host)) {
    const bool is_offered = (session->server_capabilities & CLIENT_SSL) != 0;
    session = TryToConnect(options, password,
                           is_offered ? Security::kUnverifiedTls : Security::kPlaintext);
  }
  if (mysql_errno(session.get()) != 0) {
    constexpr std::string_view kRemedy =
        " (the server must offer TLS with a trusted certificate for this host: set tls_ca to its "
        "authority, or set insecure_plaintext to connect without TLS)";
    return internal::Annotate(ErrorOf(session.get()),
                              is_socket ? options.host
                                        : fmt::format("{}:{}{}", options.host, options.port,
                                                      has_tls_failed() ? kRemedy : ""));
  }
  // A global sql_mode could pad CHAR values, and these defaults could truncate a snapshot.
  EVENTLOG_RETURN_IF_ERROR(
      Execute(session.get(),
              fmt::format("SET time_zone = '+00:00', sql_mode = '', sql_select_limit = {}, {} = 0",
                          UINT64_MAX,
                          IsMariaDb(session.get()) ? "max_statement_time" : "max_execution_time")));
  return session;
}

absl::Status ErrorOf(MYSQL* session) {
  const unsigned number = mysql_errno(session);
  if (number == 0) return absl::UnavailableError("the database has closed the connection");
  std::string message = fmt::format("{} (error {})", mysql_error(session), number);
  text::ShowControls(0, &message);
  std::replace(message.begin(), message.end(), '\n', ' ');
  switch (number) {
    case ER_ACCESS_DENIED_ERROR:
    case ER_DBACCESS_DENIED_ERROR:
    case ER_TABLEACCESS_DENIED_ERROR:
    case ER_SPECIFIC_ACCESS_DENIED_ERROR:
      return absl::PermissionDeniedError(message);
    default:
      break;
  }
  const bool is_by_library = number >= CR_MIN_ERROR && number <= CR_MAX_ERROR;
  return is_by_library ? absl::UnavailableError(message) : absl::InternalError(message);
}

absl::Status Execute(MYSQL* session, const std::string& statement) {
  return Query(session, statement).status();
}

absl::StatusOr<TextRows> Query(MYSQL* session, const std::string& statement) {
  if (mysql_real_query(session, statement.data(), statement.size()) != 0) return ErrorOf(session);
  const std::unique_ptr<MYSQL_RES, decltype(&mysql_free_result)> result(mysql_store_result(session),
                                                                        &mysql_free_result);
  if (result == nullptr && mysql_errno(session) != 0) return ErrorOf(session);
  TextRows rows;
  if (result == nullptr) return rows;
  while (char** const values = mysql_fetch_row(result.get())) {
    const unsigned long* const sizes = mysql_fetch_lengths(result.get());
    auto& row = rows.emplace_back(mysql_num_fields(result.get()));
    for (std::size_t i = 0; i < row.size(); ++i) {
      if (values[i] != nullptr) row[i].emplace(values[i], sizes[i]);
    }
  }
  return rows;
}

bool IsSystemTable(std::string_view name) {
  const std::string_view database = name.substr(0, name.find('.'));
  return database == "mysql" || database == "information_schema" ||
         database == "performance_schema" || database == "sys";
}

std::string QuotedName(std::string_view name) {
  return fmt::format("`{}`", absl::StrReplaceAll(internal::ToAbsl(name), {{"`", "``"}}));
}

std::string QuotedText(std::string_view text) {
  return fmt::format("_utf8mb4 x'{}'", absl::BytesToHexString(internal::ToAbsl(text)));
}

}  // namespace eventlog::inline v1::mysql
