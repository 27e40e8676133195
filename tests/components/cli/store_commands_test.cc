// backup, backup-status and restore with the store of a continuous backup.
#include <signal.h>

#include <filesystem>
#include <nlohmann/json.hpp>

#include "absl/time/clock.h"
#include "components/cli/tool.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

struct FollowedLog {
  FollowedLog() { Produce("first\n"); }
  ~FollowedLog() {
    if (running > 0) Stop(SIGKILL);
  }

  void Produce(const std::string& lines) const {
    REQUIRE(RunTool({"produce", log, "orders"}, lines).exit_code == 0);
  }
  std::string Consume() const { return RunTool({"consume", log, "orders"}).out; }
  // Returns once the store is up to date.
  void Follow() {
    const std::string notes = root / ("notes" + std::to_string(++started));
    const int err = OpenForTool(notes, O_WRONLY | O_CREAT);
    running = StartTool({"backup", log, store, "--follow", "--every", "20ms"}, err, err, err);
    close(err);
    for (int i = 0; i < 6000 && ReadFileText(notes).find("is up to date") == std::string::npos;
         ++i) {
      absl::SleepFor(absl::Milliseconds(10));
    }
  }
  // Sends the signal, unless it is 0, and returns the exit code.
  int Stop(int signal) {
    kill(running, signal);
    return WaitFor(std::exchange(running, -1));
  }
  ToolResult Status(const std::string& max_behind) const {
    return RunTool({"backup-status", store, "--log", log, "--max-behind", max_behind, "--json"});
  }

  TempDir root;
  const std::string log = root / "shop";
  const std::string store = root / "store";
  pid_t running = -1;
  int started = 0;
};

TEST_CASE_METHOD(FollowedLog, "a lost log is restored, continued, and restored to an earlier time",
                 "[cli]") {
  Follow();
  Produce("second\n");
  CHECK(Stop(SIGTERM) == 0);
  std::filesystem::remove_all(log);
  CHECK_THAT(RunTool({"restore", store, log, "--resume"}).out, Catch::Contains("restored"));
  CHECK(Consume() == "first\nsecond\n");

  Produce("third\n");
  Follow();
  const auto status = nlohmann::json::parse(Status("1m").out);
  CHECK(status["lag_ms"] == 0);
  CHECK(status["generation"] == 2);
  REQUIRE(RunTool({"topic", "delete", log, "orders"}).exit_code == 0);
  const std::string undone = root / "undone";
  REQUIRE(
      RunTool({"restore", store, undone, "--resume", "--at", status["time"].dump()}).exit_code ==
      0);
  CHECK(RunTool({"consume", undone, "orders"}).out == "first\nsecond\nthird\n");
  Produce("fenced\n");
  CHECK(Stop(0) == 3);
  CHECK(RunTool({"backup", log, store, "--follow"}).exit_code == 3);  // also if it starts later
}

TEST_CASE_METHOD(FollowedLog, "backup-status fails if the store is behind the log", "[cli]") {
  REQUIRE(RunTool({"backup", log, store, "--keep", "7d"}).exit_code == 0);
  CHECK(Status("1ms").exit_code == 0);
  Produce("second\n");
  CHECK(Status("1h").exit_code == 0);
  const ToolResult behind = RunTool({"backup-status", store, "--log", log, "--max-behind", "1ms"});
  CHECK(behind.exit_code == 1);
  CHECK_THAT(behind.out, Catch::Contains(": behind"));
  CHECK_THAT(RunTool({"backup", log, store}).out, Catch::Contains("is up to date"));
  CHECK(Status("1ms").exit_code == 0);
}

TEST_CASE_METHOD(FollowedLog, "a backup whose store was emptied does not exit with success",
                 "[cli]") {
  Follow();
  std::filesystem::remove_all(store + "/chunks");
  std::filesystem::create_directory(store + "/chunks");
  Produce("second\n");
  // It may have noticed the loss and repaired it.
  const bool has_succeeded = Stop(SIGTERM) == 0;
  CHECK(has_succeeded == (RunTool({"restore", store, root / "drill"}).exit_code == 0));
}

TEST_CASE_METHOD(FollowedLog, "the options of a store are never ignored", "[cli]") {
  const std::string plain = root / "plain";
  REQUIRE(RunTool({"backup", log, plain}).exit_code == 0);
  WriteFileText(root / "key", std::string(32, 'k'));
  const auto check = [](const Arguments& arguments, int code, const std::string& text) {
    const ToolResult result = RunTool(arguments);
    CHECK(result.exit_code == code);
    CHECK_THAT(result.err, Catch::Contains(text));
  };
  check({"backup", log, plain, "--key-file", root / "key"}, 1, "cannot hold a continuous backup");
  check({"restore", plain, root / "new", "--at", "2026-01-01T00:00:00Z"}, 1,
        "no continuous backup");
  check({"backup", log, "gs://bucket/shop"}, 2, "s3://BUCKET/PREFIX");
  check({"backup", log, store, "--endpoint", "http://127.0.0.1:1"}, 2, "need an s3:// URL");
  check({"backup", log, store, "--follow", "--keep", "7"}, 2, "--keep must be");
  check({"restore", store, root / "new", "--at", "14:05"}, 2, "--at");
  check({"backup", "s3://bucket/shop", log}, 2, "directory comes first");
  check({"backup", log, root / "unmounted/store", "--follow"}, 1, "unmounted");
  REQUIRE(RunTool({"backup", log, store, "--keep", "1d"}).exit_code == 0);
  check({"restore", store, root / "new", "--at", "2999-01-01T00:00:00Z"}, 2, "in the future");
}

TEST_CASE_METHOD(
    FollowedLog,
    "restore --if-missing restores only a missing log, and requires an initialized store",
    "[cli]") {
  const std::string other = root / "other";
  const auto restore = [](const std::string& from, const std::string& to) {
    return RunTool({"restore", from, to, "--if-missing", "--resume"});
  };
  const ToolResult mistyped = restore(store, other);
  CHECK(mistyped.exit_code == 1);
  CHECK_THAT(mistyped.err, Catch::Contains("backup-init"));
  REQUIRE(RunTool({"backup-init", store}).exit_code == 0);
  CHECK(RunTool({"backup-init", store}).exit_code == 1);
  CHECK_THAT(restore(store, other).out, Catch::Contains("is new"));
  CHECK(RunTool({"backup-init", root / "unmounted/store"}).exit_code == 1);
  CHECK(restore(root / "unmounted/store", other).exit_code == 1);
  REQUIRE(RunTool({"backup", log, root / "plain"}).exit_code == 0);
  CHECK(restore(root / "plain", other).exit_code == 1);
  REQUIRE(RunTool({"backup", log, store, "--keep", "7d"}).exit_code == 0);
  Produce("second\n");
  CHECK_THAT(RunTool({"backup-init", store}).err, Catch::Contains("already has a backup"));
  CHECK_THAT(restore(store, log).out, Catch::Contains("has a log"));
  CHECK(RunTool({"backup", log, store}).exit_code == 0);  // it was not fenced
  std::filesystem::remove_all(log);
  CHECK(restore(store, log).exit_code == 0);
  CHECK(Consume() == "first\nsecond\n");
  for (const auto& point : std::filesystem::directory_iterator(store + "/points"))
    std::filesystem::remove(point);
  CHECK(restore(store, other).exit_code == 1);
}

TEST_CASE_METHOD(FollowedLog,
                 "restore --topic undoes a deletion, and --salvage prints what is lost", "[cli]") {
  const auto back_up = [this] {
    REQUIRE(RunTool({"backup", log, store, "--keep", "7d"}).exit_code == 0);
  };
  back_up();
  for (const char* const line : {"second\n", "third\n"}) {
    Produce(line);
    back_up();
  }
  REQUIRE(RunTool({"topic", "delete", log, "orders"}).exit_code == 0);
  back_up();
  std::filesystem::remove(store + "/points/999999999995");
  CHECK_THAT(RunTool({"restore", store, log, "--topic", "orders"}).err,
             Catch::Contains("--salvage"));
  const ToolResult restored = RunTool({"restore", store, log, "--topic", "orders", "--salvage"});
  CHECK_THAT(restored.out,
             Catch::StartsWith("lost offsets 1 to 1 of orders-0\nrestored the topic orders"));
  CHECK_THAT(restored.err, Catch::Contains("repeat those erasures"));
  CHECK(Consume() == "first\nthird\n");
}

}  // namespace
}  // namespace eventlog::test
