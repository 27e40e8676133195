// Tests of the outbox and the sink behind a real PgBouncer.
#include <signal.h>
#include <sys/wait.h>

#include <fstream>
#include <string>

#include "components/postgres/fixture.h"
#include "components/postgres/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/postgres_outbox.h"
#include "eventlog/postgres_sink.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {
namespace {

class Pooler {
 public:
  Pooler(const PostgresServer& server, const std::string& setting)
      : directory_(server.directory()) {
    const std::string settings = directory_ + "/pgbouncer.ini";
    std::ofstream(settings) << "[databases]\npostgres = host=" << directory_
                            << " user=postgres\n[pgbouncer]\nlisten_port = 6432\n"
                            << "unix_socket_dir = " << directory_ << "\nauth_type = any\n"
                            << setting << "\n";
    process_ = server.Run({EVENTLOG_PGBOUNCER, settings});
    while (PQping(connection().c_str()) != PQPING_OK) absl::SleepFor(absl::Milliseconds(10));
  }
  ~Pooler() {
    kill(process_, SIGKILL);
    waitpid(process_, nullptr, 0);
  }
  Pooler(const Pooler&) = delete;
  Pooler& operator=(const Pooler&) = delete;

  std::string connection() const {
    return "host=" + directory_ + " port=6432 dbname=postgres user=postgres";
  }

 private:
  const std::string directory_;
  pid_t process_ = 0;
};

TEST_CASE("the PostgreSQL sink rejects a pooler that does not give it its own session") {
  const PostgresServer server;
  server.RunSql("CREATE TABLE event(value bytea)");
  Log log = OpenLog({.memory = true});
  REQUIRE(log.CreateTopic("events").ok());
  const std::string mode =
      GENERATE("session", "transaction", "transaction\nserver_round_robin = 1");
  const Pooler pooler(server, "pool_mode = " + mode);
  auto outbox = *Connector::Start(log, PostgresOutbox({.connection = pooler.connection()}),
                                  {.name = "outbox"});
  auto sink =
      *Connector::Start(log,
                        PostgresSink({.connection = pooler.connection(),
                                      .name = "t",
                                      .statement = "INSERT INTO event SELECT raw FROM records"}),
                        {.name = "sink", .topics = {"events"}});
  if (mode != "session") {
    AwaitError(sink, "a connection pooler shares this session with other clients");
    return;
  }
  CatchUp(outbox);
  server.RunSql("INSERT INTO eventlog_outbox(topic, value) VALUES ('events', 'a')");
  CatchUp(outbox);
  CatchUp(sink);
  CHECK(server.RunSql("SELECT count(*) FROM event") == "1");
}

TEST_CASE("the PostgreSQL sink detects a connection pooler that alternates between two sessions") {
  const PostgresServer server;
  const Pooler pooler(server, "pool_mode = transaction\nserver_round_robin = 1");
  PGconn* const clients[] = {PQconnectdb(pooler.connection().c_str()),
                             PQconnectdb(pooler.connection().c_str())};
  for (const char* const statement : {"BEGIN", "COMMIT"}) {
    for (PGconn* const client : clients) PQclear(PQexec(client, statement));
  }
  for (PGconn* const client : clients) PQfinish(client);
  Log log = OpenLog({.memory = true});
  REQUIRE(log.CreateTopic("events").ok());
  auto sink = *Connector::Start(
      log, PostgresSink({.connection = pooler.connection(), .name = "t", .statement = "SELECT"}),
      {.name = "sink", .topics = {"events"}});
  AwaitError(sink, "a connection pooler shares this session with other clients");
}

}  // namespace
}  // namespace eventlog::test
