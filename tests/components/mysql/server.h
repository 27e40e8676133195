// A private MariaDB server for one test. It runs in a temporary directory and listens only on a
// Unix socket.
#pragma once

#include <fcntl.h>
#include <mysql.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::test {

using SqlSession = std::unique_ptr<MYSQL, decltype(&mysql_close)>;

// Executes the statements. Returns the last result set, such as "1|paid 2|shipped", or the error.
inline std::string RunSql(MYSQL* session, const std::string& statements) {
  std::string rows;
  int left = mysql_real_query(session, statements.data(), statements.size());
  for (; left == 0; left = mysql_next_result(session)) {
    const std::unique_ptr<MYSQL_RES, decltype(&mysql_free_result)> result(
        mysql_store_result(session), &mysql_free_result);
    if (result == nullptr) continue;
    rows.clear();
    while (char** const row = mysql_fetch_row(result.get())) {
      if (!rows.empty()) rows += ' ';
      for (unsigned i = 0; i < mysql_num_fields(result.get()); ++i) {
        if (i > 0) rows += '|';
        rows += row[i] == nullptr ? "NULL" : row[i];
      }
    }
  }
  return left > 0 ? mysql_error(session) : rows;
}

class MariaDbServer {
 public:
  // `settings` are additional server options, such as "--binlog-format=MIXED".
  explicit MariaDbServer(std::vector<std::string> settings = {}) : settings_(std::move(settings)) {
    int made = 0;
    waitpid(
        Run({EVENTLOG_MARIADB_INSTALL_DB, "--no-defaults", "--datadir=" + data_,
             "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve",
             "--innodb-log-file-size=4M", "--innodb-flush-method=nosync"}),
        &made, 0);
    REQUIRE(made == 0);
    Start();
    RunSql("CREATE DATABASE shop");
  }
  ~MariaDbServer() { Stop(SIGKILL); }
  MariaDbServer(const MariaDbServer&) = delete;
  MariaDbServer& operator=(const MariaDbServer&) = delete;

  // Blocks until the server accepts connections.
  void Start() {
    std::vector<std::string> command = {EVENTLOG_MARIADB,
                                        "--no-defaults",
                                        "--datadir=" + data_,
                                        "--socket=" + socket(),
                                        "--skip-networking",
                                        "--server-id=7",
                                        "--log-bin=binlog",
                                        "--binlog-format=ROW",
                                        "--binlog-row-metadata=FULL",
                                        "--innodb-buffer-pool-size=16M",
                                        "--innodb-log-file-size=4M",
                                        "--innodb-flush-log-at-trx-commit=2"};
    command.insert(command.end(), settings_.begin(), settings_.end());
    process_ = Run(command);
    for (int i = 0; i < 1'000 && mysql_errno(Connect().get()) != 0; ++i) {
      absl::SleepFor(absl::Milliseconds(20));
    }
    REQUIRE(mysql_errno(Connect().get()) == 0);
  }
  void Signal(int signal) const { kill(process_, signal); }
  void Stop(int signal) {
    Signal(signal);
    waitpid(process_, nullptr, 0);
  }

  SqlSession Connect() const {
    SqlSession session(mysql_init(nullptr), &mysql_close);
    mysql_options(session.get(), MYSQL_SET_CHARSET_NAME, "utf8mb4");
    mysql_real_connect(session.get(), nullptr, "root", "", "shop", 0, socket().c_str(),
                       CLIENT_MULTI_STATEMENTS);
    if (mysql_errno(session.get()) == 1049) {  // the database `shop` does not exist yet
      mysql_real_connect(session.get(), nullptr, "root", "", nullptr, 0, socket().c_str(),
                         CLIENT_MULTI_STATEMENTS);
    }
    return session;
  }
  std::string RunSql(const std::string& statements) const {
    return test::RunSql(Connect().get(), statements);
  }

  // Returns source options that capture these tables as root.
  MysqlSourceOptions options(std::vector<std::string> tables) const {
    return {.host = socket(), .user = "root", .tables = std::move(tables)};
  }
  std::string socket() const { return directory_ / "socket"; }
  // Returns the path of a file in the server's directory, without creating it.
  std::string path(const std::string& name) const { return directory_ / name; }

  // Back up and restore the data directory.
  void Save() { Replace(data_, saved_); }
  void Restore() { Replace(saved_, data_); }

 private:
  void Replace(const std::string& from, const std::string& to) {
    Stop(SIGTERM);
    REQUIRE(std::system(("rm -rf " + to + " && cp -a " + from + " " + to).c_str()) == 0);
    Start();
  }

  // Disables fsync, because no test simulates power loss.
  pid_t Run(std::vector<std::string> command) const {
    command.emplace_back("--debug-no-sync");
    command.push_back("--tmpdir=" + directory_.path());  // servers that share one would clash
    if (geteuid() == 0) command.emplace_back("--user=root");
    std::vector<char*> words;
    for (std::string& word : command) words.push_back(word.data());
    words.push_back(nullptr);
    const pid_t process = fork();
    REQUIRE(process >= 0);
    if (process != 0) return process;
    const int log = open((directory_ / "log").c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (dup2(log, 1) < 0 || dup2(log, 2) < 0) _exit(126);
    execv(words[0], words.data());
    _exit(127);
  }

  const TempDir directory_;
  const std::string data_ = directory_ / "data";
  const std::string saved_ = directory_ / "saved";
  const std::vector<std::string> settings_;
  pid_t process_ = 0;
};

}  // namespace eventlog::test
