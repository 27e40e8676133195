// A private MySQL or MariaDB server for one test. It runs in a temporary directory and listens only
// on a Unix socket.
#pragma once

#include <mysql.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "components/mysql/flavor.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"
#include "support/server_process.h"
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

// Returns a table whose column `seq` has the numbers from 1 to `count`.
inline std::string Numbers(int count) {
  return "(WITH RECURSIVE s(seq) AS (SELECT 1 UNION ALL SELECT seq + 1 FROM s WHERE seq < " +
         std::to_string(count) + ") SELECT seq FROM s) numbers";
}

class SqlServer {
 public:
  // `settings` are additional server options, such as "--binlog-format=MIXED".
  explicit SqlServer(Flavor flavor, std::vector<std::string> settings = {})
      : flavor_(std::move(flavor)), settings_(std::move(settings)) {
    std::filesystem::copy(EmptyDatabase(), data_, std::filesystem::copy_options::recursive);
    Start();
    Execute("CREATE DATABASE shop");
  }
  ~SqlServer() { Stop(SIGKILL); }
  SqlServer(const SqlServer&) = delete;
  SqlServer& operator=(const SqlServer&) = delete;

  // Blocks until the server accepts connections.
  void Start() {
    std::vector<std::string> command = {flavor_.program,
                                        "--no-defaults",
                                        "--datadir=" + data_,
                                        "--socket=" + socket(),
                                        "--skip-networking",
                                        "--server-id=7",
                                        "--log-bin=binlog",
                                        "--binlog-format=ROW",
                                        "--binlog-row-metadata=FULL",
                                        "--innodb-buffer-pool-size=16M",
                                        "--innodb-flush-log-at-trx-commit=2"};
    if (flavor_.is_mariadb()) {
      command.emplace_back("--max-recursive-iterations=1000000");
    } else {
      command.insert(command.end(), {"--mysqlx=0", "--performance-schema=0", "--sync-binlog=0",
                                     "--cte-max-recursion-depth=1000000", "--secure-file-priv="});
    }
    if (flavor_.has_mysql_gtids) {
      command.insert(command.end(), {"--gtid-mode=ON", "--enforce-gtid-consistency=ON"});
    } else if (!flavor_.is_mariadb()) {
      command.insert(command.end(), {"--gtid-mode=OFF", "--enforce-gtid-consistency=OFF"});
    }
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
  void Execute(const std::string& statements) const { REQUIRE(RunSql(statements) == ""); }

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
  // Returns a data directory that all tests copy, because creating one takes seconds.
  std::string EmptyDatabase() const {
    const std::string empty = EVENTLOG_EMPTY_DATABASES "-" + flavor_.name;
    if (std::filesystem::exists(empty)) return empty;
    const std::string made = empty + "." + std::to_string(getpid());
    std::vector<std::string> command = {flavor_.program, "--no-defaults", "--initialize-insecure",
                                        "--skip-log-bin", "--datadir=" + made};
    if (flavor_.is_mariadb()) {
      command = {EVENTLOG_MARIADB_INSTALL_DB,
                 "--no-defaults",
                 "--datadir=" + made,
                 "--auth-root-authentication-method=normal",
                 "--skip-test-db",
                 "--skip-name-resolve"};
    }
    int status = 0;
    waitpid(Run(command), &status, 0);
    REQUIRE(status == 0);
    // Another test may have been faster.
    if (rename(made.c_str(), empty.c_str()) != 0) std::filesystem::remove_all(made);
    return empty;
  }

  void Replace(const std::string& from, const std::string& to) {
    Stop(SIGTERM);
    REQUIRE(std::system(("rm -rf " + to + " && cp -a " + from + " " + to).c_str()) == 0);
    Start();
  }

  // Disables fsync, because no test simulates power loss.
  pid_t Run(std::vector<std::string> command) const {
    if (flavor_.is_mariadb()) {
      command.insert(command.end(), {"--debug-no-sync", "--innodb-log-file-size=4M"});
    } else {
      command.insert(command.end(), {"--innodb-redo-log-capacity=8M", "--innodb-doublewrite=OFF"});
    }
    command.emplace_back("--innodb-flush-method=nosync");
    command.push_back("--tmpdir=" + directory_.path());  // servers that share one would clash
    if (geteuid() == 0) command.emplace_back("--user=root");
    return StartServer(std::move(command), directory_.path());
  }

  const TempDir directory_;
  const std::string data_ = directory_ / "data";
  const std::string saved_ = directory_ / "saved";
  const Flavor flavor_;
  const std::vector<std::string> settings_;
  pid_t process_ = 0;
};

}  // namespace eventlog::test
