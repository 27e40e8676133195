// Kills the source's process, the server, or both at random times.
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <random>
#include <string>
#include <vector>

#include "components/mysql/fixture.h"
#include "components/mysql/server.h"
#include "eventlog/eventlog.h"
#include "eventlog/mysql_source.h"
#include "support/catch.h"
#include "support/environment.h"
#include "support/polling.h"

namespace eventlog::test {
namespace {

pid_t Fork(const std::function<void()>& body) {
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child != 0) return child;
  body();
  _exit(1);
}

void Kill(pid_t child) {
  kill(child, SIGKILL);
  REQUIRE(waitpid(child, nullptr, 0) == child);
}

void Follow(const SqlServer& server, const std::string& directory) {
  auto log = Log::Open({.directory = directory});
  if (!log.ok()) return;
  const auto source = Connector::Start(*log, MysqlSource(server.options({"shop.counters"})),
                                       {.name = "shop", .retry_backoff = absl::Milliseconds(10)});
  while (source.ok()) pause();
}

// Runs transactions that each increment two rows. Some are rolled back.
void Count(const SqlServer& server, uint64_t seed) {
  std::mt19937_64 random(seed);
  for (;;) {
    const SqlSession session = server.Connect();
    while (mysql_errno(session.get()) == 0 || mysql_errno(session.get()) == 1213) {  // a deadlock
      std::string statements = "BEGIN;";
      for (int i = 0; i < 2; ++i) {
        statements += "UPDATE counters SET n = n + 1 WHERE id = " +
                      std::to_string(1 + random() % (random() % 2 == 0 ? 5 : 20'000)) + ";";
      }
      RunSql(session.get(), statements + (random() % 8 == 0 ? "ROLLBACK" : "COMMIT"));
    }
  }
}

TEST_CASE("each committed row change reaches the log once and in order despite kills") {
  FOR_EACH_FLAVOR();
  const uint64_t kills = FromEnvironment("EVENTLOG_KILLS", 10);
  const uint64_t seed = FromEnvironment("EVENTLOG_SEED", std::random_device()());
  INFO("EVENTLOG_SEED=" << seed);
  std::mt19937_64 random(seed);
  SqlServer server(flavor);
  server.RunSql(
      "CREATE TABLE counters(id INT PRIMARY KEY, n INT, padding CHAR(250) DEFAULT 'x');"
      "INSERT INTO counters(id, n) SELECT seq, 0 FROM " +
      Numbers(20000));
  const TempDir directory;
  const auto follow = [&] { return Fork([&] { Follow(server, directory / "log"); }); };
  std::vector<pid_t> writers;
  for (uint64_t i = 0; i < 3; ++i) writers.push_back(Fork([&] { Count(server, seed + i); }));
  pid_t follower = follow();
  for (uint64_t i = 0; i < kills; ++i) {
    absl::SleepFor(absl::Milliseconds(50 + random() % 300));
    const uint64_t victims = i < 3 ? 1 : 1 + random() % 3;  // the first kills hit the snapshot
    if ((victims & 1) != 0) Kill(follower);
    if ((victims & 2) != 0) server.Stop(SIGKILL);
    if ((victims & 2) != 0) server.Start();
    if ((victims & 1) != 0) follower = follow();
    if (i == kills / 2) server.RunSql("ALTER TABLE counters ADD COLUMN x INT FIRST");
  }
  Kill(follower);

  Log log = *Log::Open({.directory = directory / "log"});
  Connector source = StartSource(log, server.options({"shop.counters"}));
  while (source.Describe().records == 0) absl::SleepFor(absl::Milliseconds(10));
  const auto count = [&] { return std::stoi(server.RunSql("SELECT SUM(n) FROM counters")); };
  for (const int before = count(); count() < before + 500;) absl::SleepFor(absl::Milliseconds(10));
  for (const pid_t writer : writers) Kill(writer);
  CatchUp(source);
  std::map<int, int> counters;
  int changes = 0;
  Consumer consumer = *log.NewConsumer({.topics = {"shop.counters"}});
  Drain(consumer, [&](const RecordView& record) {
    const auto row = nlohmann::json::parse(record.value());
    const int id = row["id"];
    const int n = row["n"];
    const bool is_next = !counters.contains(id) || counters[id] + 1 == n;
    if (!is_next) FAIL_CHECK("row " << id << ": " << n << " follows " << counters[id]);
    if (record.headers().Last("op") == "u") ++changes;
    counters[id] = n;
  });
  CHECK(counters.size() == 20'000);
  int sum = 0;
  for (const auto& [id, n] : counters) sum += n;
  CHECK(sum == count());
  CHECK(changes > 100);
}

}  // namespace
}  // namespace eventlog::test
