// A private PostgreSQL server for one test. It runs in a temporary directory and listens only on a
// Unix socket.
#pragma once

#include <libpq-fe.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "support/catch.h"
#include "support/server_process.h"
#include "support/temp_dir.h"

namespace eventlog::test {

using Session = std::unique_ptr<PGconn, decltype(&PQfinish)>;

// Executes the statements. Returns the rows of the last one, such as "1|paid 2|shipped", or its
// error. Returns an empty string if the connection is lost.
inline std::string RunSql(PGconn* session, const std::string& statements) {
  const std::unique_ptr<PGresult, decltype(&PQclear)> result(PQexec(session, statements.c_str()),
                                                             &PQclear);
  const char* const error = PQresultErrorField(result.get(), PG_DIAG_MESSAGE_PRIMARY);
  std::string rows = error == nullptr ? "" : error;
  for (int row = 0; row < PQntuples(result.get()); ++row) {
    if (row > 0) rows += ' ';
    for (int column = 0; column < PQnfields(result.get()); ++column) {
      if (column > 0) rows += '|';
      rows += PQgetvalue(result.get(), row, column);
    }
  }
  return rows;
}

class PostgresServer {
 public:
  // `settings` are additional server settings, such as "wal_writer_delay=10s".
  explicit PostgresServer(std::vector<std::string> settings = {}) : settings_(std::move(settings)) {
    if (geteuid() == 0) {  // PostgreSQL does not run as root
      user_ = {"/usr/bin/setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"};
      REQUIRE(std::system(("chown postgres " + directory_.path()).c_str()) == 0);
    }
    int made = 0;
    waitpid(Run({EVENTLOG_POSTGRES "/initdb", "-D", data_, "-U", "postgres", "-A", "trust", "-E",
                 "UTF8", "--no-locale", "--no-sync"}),
            &made, 0);
    REQUIRE(made == 0);
    Start();
  }
  ~PostgresServer() { Stop(SIGQUIT); }
  PostgresServer(const PostgresServer&) = delete;
  PostgresServer& operator=(const PostgresServer&) = delete;

  // Blocks until the server accepts connections. After SIGKILL, it cannot start until all its old
  // processes have exited.
  void Start() {
    std::vector<std::string> command = {EVENTLOG_POSTGRES "/postgres",
                                        "-D",
                                        data_,
                                        "-k",
                                        directory_.path(),
                                        "-c",
                                        "listen_addresses="};
    // Disable fsync, because no test simulates power loss.
    for (const std::string& setting : settings_) command.insert(command.end(), {"-c", setting});
    command.insert(command.end(), {"-c", "fsync=off"});
    for (int i = 0; i < 1'000; ++i) {
      if (process_ == 0 || waitpid(process_, nullptr, WNOHANG) != 0) process_ = Run(command);
      if (PQping(connection().c_str()) == PQPING_OK) return;
      absl::SleepFor(absl::Milliseconds(20));
    }
    FAIL("PostgreSQL does not start: see " + data_);
  }
  void Stop(int signal) {
    kill(process_, signal);
    waitpid(std::exchange(process_, 0), nullptr, 0);
  }

  std::string connection(const std::string& user = "postgres") const {
    return "host=" + directory_.path() + " dbname=postgres user=" + user;
  }
  Session Connect() const {
    Session session(PQconnectdb(connection().c_str()), &PQfinish);
    PQsetNoticeProcessor(session.get(), [](void*, const char*) {}, nullptr);
    return session;
  }
  std::string RunSql(const std::string& statements) const {
    return test::RunSql(Connect().get(), statements);
  }
  const std::string& data() const { return data_; }
  pid_t process() const { return process_; }
  // Returns a path for the password file, without creating it.
  std::string passfile() const { return directory_ / "passwords"; }

  const std::string& directory() const { return directory_.path(); }
  // Starts a command as the server's user, which is never root.
  pid_t Run(std::vector<std::string> command) const {
    command.insert(command.begin(), user_.begin(), user_.end());
    return StartServer(std::move(command), directory_.path());
  }

  // Back up and restore the data directory.
  void Save() { Replace(data_, saved_); }
  void Restore() { Replace(saved_, data_); }

 private:
  void Replace(const std::string& from, const std::string& to) {
    Stop(SIGINT);
    REQUIRE(std::system(("rm -rf " + to + " && cp -a " + from + " " + to).c_str()) == 0);
    Start();
  }

  const TempDir directory_;
  const std::string data_ = directory_ / "data";
  const std::string saved_ = directory_ / "saved";
  const std::vector<std::string> settings_;
  std::vector<std::string> user_ = {};
  pid_t process_ = 0;
};

// Suspends the server while this object exists. Connections remain open but get no response.
class Frozen {
 public:
  explicit Frozen(const PostgresServer& server)
      : processes_(absl::StrSplit(server.RunSql("SELECT pid FROM pg_stat_activity "
                                                "WHERE pid <> pg_backend_pid()"),
                                  ' ')) {
    processes_.insert(processes_.begin(), std::to_string(server.process()));
    Signal(SIGSTOP);
  }
  ~Frozen() { Signal(SIGCONT); }
  Frozen(const Frozen&) = delete;
  Frozen& operator=(const Frozen&) = delete;

 private:
  void Signal(int signal) const {
    for (const std::string& process : processes_) kill(std::stoi(process), signal);
  }

  std::vector<std::string> processes_;
};

}  // namespace eventlog::test
