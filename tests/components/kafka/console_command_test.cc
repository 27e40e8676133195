// Tests `eventlog console` on a log that the test process has open for writing.
#include <atomic>
#include <filesystem>
#include <string>
#include <thread>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "base/assert.h"
#include "components/cli/tool.h"
#include "components/kafka/console_page.h"
#include "eventlog/log.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/socket.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using kafka::Post;
using kafka::ValuesIn;
using nlohmann::json;

class RunningConsole {
 public:
  explicit RunningConsole(const std::string& directory) {
    int out[2];
    REQUIRE(pipe2(out, O_CLOEXEC) == 0);
    const int null = OpenForTool("/dev/null", O_RDWR);
    tool_ = StartTool({"console", directory}, null, out[1], null);
    close(out[1]);
    close(null);
    std::string line;
    for (char byte = 0; read(out[0], &byte, 1) == 1 && byte != '\n';) line += byte;
    output_ = out[0];
    REQUIRE(line.starts_with("http://127.0.0.1:"));
    address_ = line.substr(7, line.size() - 8);
  }
  ~RunningConsole() {
    if (tool_ > 0) End();
    close(output_);
  }
  RunningConsole(const RunningConsole&) = delete;
  RunningConsole& operator=(const RunningConsole&) = delete;

  const std::string& address() const { return address_; }
  // Sends SIGINT, like Ctrl-C, and returns the exit code.
  int End() {
    kill(tool_, SIGINT);
    return WaitForEnd();
  }
  int WaitForEnd() { return WaitFor(std::exchange(tool_, 0)); }

 private:
  pid_t tool_ = 0;
  int output_ = -1;
  std::string address_;
};

}  // namespace

TEST_CASE("the console shows a log that another process has open", "[kafka]") {
  const TempDir directory;
  Log log = *Log::Open({.directory = directory / "log"});
  const auto durability = GENERATE(Durability::kDisk, Durability::kProcess);
  const Topic topic = *log.OpenTopic("t", {.durability = durability});
  REQUIRE(topic.Append({.value = "old"}).ok());
  RunningConsole console(directory / "log");
  const json begin = Post(console.address(), "records?older");
  CHECK(ValuesIn(begin) == "old ");
  REQUIRE(topic.Append({.value = "new"}).ok());
  CHECK(Eventually(
      [&] { return ValuesIn(Post(console.address(), "records", begin["seen"])) == "new "; }));
  REQUIRE(log.OpenTopic("later")->Append({.value = "later"}).ok());
  CHECK(Eventually([&] { return Post(console.address(), "log")["topics"]["all"] == 2; }));
  CHECK(Eventually(
      [&] { return ValuesIn(Post(console.address(), "records?topic=later&older")) == "later "; }));
  REQUIRE(log.DeleteTopic("t").ok());
  CHECK(Eventually([&] { return Post(console.address(), "log")["topics"]["all"] == 1; }));
  CHECK(console.End() == 0);
}

TEST_CASE("eventlog console shows groups but cannot reset their offsets", "[kafka]") {
  const TempDir directory;
  Log log = *Log::Open({.directory = directory / "log"});
  const Topic topic = *log.OpenTopic("t");
  for (int i = 0; i < 3; ++i) REQUIRE(topic.Append({.value = "v"}).ok());
  REQUIRE(log.AlterOffsets("g", {{"t", 0, 1}}).ok());
  const Consumer consumer = *log.NewConsumer({.group = "g", .topics = {"t"}});
  ShareConsumer queue = *log.NewShareConsumer({.group = "q", .topics = {"t"}});
  ConsumerRecords jobs;
  REQUIRE(queue.Poll(absl::ZeroDuration(), &jobs).ok());
  REQUIRE(queue.Accept(jobs[0]).ok());
  RunningConsole console(directory / "log");
  CHECK(Post(console.address(), "log?group=q")["group"]["partitions"][0]["next"] == 1);
  const json group = Post(console.address(), "log?group=g")["group"];
  CHECK(group["behind"] == 2);
  CHECK(group["active"].is_null());
  const std::string move = R"({"group": "g", "topic": "t", "partitions": [[0, 1, 0]]})";
  const std::string why = Post(console.address(), "move", move, 403)["error"];
  CHECK(why.find("cannot reset offsets in a read-only log") != std::string::npos);
  CHECK(log.CommittedOffsets("g")->front().offset == 1);
}

TEST_CASE("eventlog console shows jobs but cannot cancel them", "[kafka]") {
  const TempDir directory;
  Log log = *Log::Open({.directory = directory / "log"});
  REQUIRE(log.OpenTopic("t")->Append({.value = "job"}).ok());
  const RunningConsole console(directory / "log");
  const json page = Post(console.address(), "jobs?group=q&topic=t");
  CHECK(page["counts"]["waiting"] == 1);
  CHECK(page["writable"] == false);
  const std::string id = page["jobs"].at(0)["id"];
  Post(console.address(), "cancel?group=q&topic=t&id=" + id, "", 403);
  Post(console.address(), "purge?group=q&topic=t", "", 403);
  CHECK(Post(console.address(), "jobs?group=q&topic=t") == page);
}

TEST_CASE("eventlog console pages and searches through all segments of a log", "[kafka]") {
  const TempDir directory;
  Log log = *Log::Open({.directory = directory / "log"});
  const Topic topic = *log.OpenTopic("t", {.partitions = 2,
                                           .durability = Durability::kProcess,
                                           .segment_bytes = 64 << 10,
                                           .batch_bytes = 1 << 10});
  constexpr int kRecords = 3000;
  const std::string filler(100, '.');
  for (int i = 0; i < kRecords; ++i) {
    const std::string value = std::to_string(i) + filler;
    const absl::Time time = absl::FromUnixSeconds(i);
    REQUIRE(topic.Append({.value = value, .timestamp = time, .partition = i % 2}).ok());
  }
  RunningConsole console(directory / "log");
  json answer;
  std::string seen;
  for (int next = kRecords; next > 0;) {
    answer = Post(console.address(), "records?older&limit=170", seen);
    REQUIRE_FALSE(answer["records"].empty());
    for (const json& record : answer["records"]) REQUIRE(record["timestamp_ms"] == --next * 1000);
    seen = answer["seen"];
  }
  CHECK(answer["older"] == 0);
  answer = Post(console.address(), "records?time_ms=1000500&limit=1");
  CHECK(answer["records"][0]["timestamp_ms"] == 1'001'000);
  std::size_t found = 0;
  int searched = 0;
  seen.clear();
  do {  // a search returns its cursor after a second
    answer = Post(console.address(), "records?older&contains=777.", seen);
    found += answer["records"].size();
    searched += answer["searched"].get<int>();
    seen = answer["seen"];
  } while (answer["older"] != 0);
  CHECK(found == 3);
  CHECK(searched == kRecords);
}

TEST_CASE("eventlog console tolerates concurrent appends, deletions and checkpoints", "[kafka]") {
  const TempDir directory;
  Log log = *Log::Open(
      {.directory = directory / "log", .tuning = {.checkpoint_interval = absl::Milliseconds(10)}});
  const TopicOptions small = {.durability = Durability::kProcess, .segment_bytes = 64 << 10};
  const Topic topic = *log.OpenTopic("t", small);
  std::atomic<bool> is_done{false};
  std::thread worker([&] {
    const std::string value(1000, 'v');
    for (int i = 0; !is_done; ++i) {
      const auto appended = topic.Append({.value = value});
      EVENTLOG_ASSERT(appended.ok());
      if (i % 500 != 499) continue;
      EVENTLOG_ASSERT(log.OpenTopic("passing", small)->Append({.value = value}).ok());
      EVENTLOG_ASSERT(log.AlterOffsets("g", {{"t", 0, appended->offset}}).ok());
      EVENTLOG_ASSERT(topic.DeleteRecords(0, appended->offset - 100).ok());
      EVENTLOG_ASSERT(log.DeleteTopic("passing").ok());
    }
  });
  {
    RunningConsole console(directory / "log");
    for (int i = 0; i < 100; ++i) {
      Post(console.address(), "log?topic=t&group=g");
      const json newest = Post(console.address(), "records?older&limit=20");
      Post(console.address(), "records", newest["seen"]);
      Post(console.address(), "records?older&contains=nothing");
    }
  }
  is_done = true;
  worker.join();
}

TEST_CASE("eventlog console exits when its log is deleted", "[kafka]") {
  const TempDir directory;
  REQUIRE(RunTool({"topic", "create", directory / "log", "t"}).exit_code == 0);
  RunningConsole console(directory / "log");
  std::filesystem::remove_all(directory / "log");
  CHECK(console.WaitForEnd() == 1);
}

TEST_CASE("eventlog console accepts only same-origin HTTP requests on a loopback address",
          "[kafka]") {
  const TempDir directory;
  const std::string log = directory / "log";
  CHECK(RunTool({"console", log}).err.find("DIRECTORY_NOT_FOUND") != std::string::npos);
  REQUIRE(RunTool({"topic", "create", log, "t"}).exit_code == 0);
  RunningConsole console(log);
  Post(console.address(), "log", "", 403, "origin: http://evil.example\r\n");
  Socket client(console.address());
  client.Write(std::string("\0\0\0\4kafk", 8));
  CHECK(client.IsClosed());
  const ToolResult taken = RunTool({"console", log, "--listen", console.address()});
  CHECK(taken.exit_code == 1);
  CHECK(taken.err.find("cannot listen on " + console.address()) != std::string::npos);
  CHECK(RunTool({"console", log, "--listen", "0.0.0.0:0"}).exit_code == 2);
}

}  // namespace eventlog::test
