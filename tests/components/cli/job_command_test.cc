#include <nlohmann/json.hpp>
#include <string>

#include "components/cli/tool.h"
#include "eventlog/eventlog.h"
#include "eventlog/job_queue.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

constexpr int64_t kYear2100Ms = 4'102'444'800'000;

// A shared log with a worker of the queue "mailer". The jobs at offsets 0 to 4 of the topic "jobs"
// are dead, running, waiting, waiting and delayed.
class BusyQueue {
 public:
  BusyQueue() {
    const TopicOptions compacted = {.cleanup_policy = CleanupPolicy::kCompact};
    REQUIRE(log_.CreateTopic(JobQueue::OutcomeTopicOf("mailer"), compacted).ok());
    const Topic topic = *log_.CreateTopic("jobs");
    for (int i = 0; i < 4; ++i) REQUIRE(topic.Append({.value = "job"}).ok());
    REQUIRE(topic.Append({.value = "job", .timestamp = absl::FromUnixMillis(kYear2100Ms)}).ok());
    jobs_ = *JobQueue::Open(topic, "mailer");
    worker_ = *log_.NewShareConsumer({.group = "mailer", .topics = {"jobs"}});
    REQUIRE(Poll() == 1);
    REQUIRE(worker_.Reject(held_[0], "no such address").ok());
    REQUIRE(Poll() == 1);
  }

  Log& log() { return log_; }
  JobCounts Count() const { return *jobs_.Count(); }
  std::string Id(int64_t offset) const { return *jobs_.IdAt(0, offset); }
  absl::Status AcceptRunningJob() { return worker_.Accept(held_[0]); }
  std::size_t Poll() {
    REQUIRE(worker_.Poll(absl::ZeroDuration(), &held_).ok());
    return held_.size();
  }
  ToolResult Run(const std::string& command, Arguments more = {},
                 const std::string& queue = "mailer") const {
    more.insert(more.begin(), {"queue", command, directory_ / "log", queue});
    return RunTool(more);
  }
  nlohmann::json Json(const std::string& command, Arguments more = {}) const {
    more.emplace_back("--json");
    const ToolResult result = Run(command, more);
    INFO(result.err);
    REQUIRE(result.exit_code == 0);
    return nlohmann::json::parse(result.out);
  }

 private:
  const TempDir directory_;
  Log log_ = *Log::Open({.directory = directory_ / "log", .shared = true});
  JobQueue jobs_;
  ShareConsumer worker_;
  ConsumerRecords held_;
};

TEST_CASE("queue count and queue jobs show the unfinished jobs of a running worker", "[cli]") {
  const BusyQueue queue;
  CHECK(queue.Run("count").out ==
        "topic  delayed  waiting  running\n"
        "jobs         1        2        1\n");
  CHECK(queue.Json("count") ==
        nlohmann::json::parse(R"([{"topic": "jobs", "delayed": 1, "waiting": 2, "running": 1}])"));
  const std::vector<std::string> lines = LinesOf(queue.Run("jobs").out);
  REQUIRE(lines.size() == 5);
  CHECK(lines[0].ends_with("  topic  partition  offset  state    tries  due"));
  CHECK(lines[1] == queue.Id(1) + "  jobs           0       1  running      1  -");
  CHECK(lines[4].ends_with("4  delayed      0  2100-01-01T00:00:00.000Z"));
  const nlohmann::json delayed = queue.Json("jobs", {"--state", "delayed"});
  REQUIRE(delayed.size() == 1);
  CHECK(delayed[0] == nlohmann::json{{"id", queue.Id(4)},
                                     {"topic", "jobs"},
                                     {"partition", 0},
                                     {"offset", 4},
                                     {"state", "delayed"},
                                     {"tries", 0},
                                     {"due_ms", kYear2100Ms},
                                     {"outcome", ""}});
}

TEST_CASE("queue jobs names the option that continues a truncated list", "[cli]") {
  const BusyQueue queue;
  const ToolResult first = queue.Run("jobs", {"--limit", "2"});
  CHECK(LinesOf(first.out).size() == 3);
  CHECK_THAT(first.err, Catch::Contains("--topic jobs --after " + queue.Id(2)));
  const ToolResult last = queue.Run("jobs", {"--limit", "2", "--after", queue.Id(2)});
  CHECK(LinesOf(last.out).at(1).starts_with(queue.Id(3)));
  CHECK(last.err.empty());
}

TEST_CASE("queue job shows the outcome of a finished job", "[cli]") {
  BusyQueue queue;
  CHECK_THAT(queue.Run("job", {queue.Id(0)}).out,
             Catch::Contains("  dead  ") && Catch::EndsWith("\noutcome: no such address\n"));
  REQUIRE(queue.AcceptRunningJob().ok());
  const Topic outcomes = *queue.log().OpenTopic(JobQueue::OutcomeTopicOf("mailer"));
  const std::string id = queue.Id(1);
  REQUIRE(outcomes.Append({.key = id, .value = "\xff", .headers = {{"state", "done"}}}).ok());
  const nlohmann::json done = queue.Json("job", {id});
  CHECK(done["state"] == "done");
  CHECK(done["outcome"] == nlohmann::json{{"base64", "/w=="}});
}

TEST_CASE("queue cancel cancels a waiting job, and fails for a running one", "[cli]") {
  const BusyQueue queue;
  CHECK(queue.Run("cancel", {queue.Id(2)}).exit_code == 0);
  CHECK(queue.Json("job", {queue.Id(2)})["state"] == "cancelled");
  const ToolResult running = queue.Run("cancel", {queue.Id(1)});
  CHECK(running.exit_code == 1);
  CHECK_THAT(running.err, Catch::Contains("it is running or has finished"));
  CHECK(queue.Count() == JobCounts{.delayed = 1, .waiting = 1, .running = 1});
}

TEST_CASE("queue purge cancels all jobs except running ones, unless it is a dry run", "[cli]") {
  BusyQueue queue;
  CHECK(queue.Run("purge", {"--dry-run"}).out ==
        "topic  cancelled\njobs           3\na dry run: nothing was changed\n");
  CHECK(queue.Count() == JobCounts{.delayed = 1, .waiting = 2, .running = 1});
  CHECK(queue.Json("purge") == nlohmann::json::parse(R"([{"topic": "jobs", "cancelled": 3}])"));
  CHECK(queue.Count() == JobCounts{.running = 1});
  CHECK(queue.AcceptRunningJob().ok());
  CHECK(queue.Poll() == 0);
}

TEST_CASE("the job commands cover all topics of a queue, or the one of --topic", "[cli]") {
  BusyQueue queue;
  const Topic mails = *queue.log().CreateTopic("mails");
  for (int i = 0; i < 3; ++i) REQUIRE(mails.Append({.value = "mail"}).ok());
  CHECK(queue.Json("count").size() == 1);
  const std::string first = queue.Json("jobs", {"--topic", "mails"}).at(0)["id"];
  CHECK(queue.Run("cancel", {first, "--topic", "mails"}).exit_code == 0);
  CHECK(queue.Json("count").at(1)["waiting"] == 2);
  CHECK(queue.Json("job", {first})["topic"] == "mails");
  CHECK(queue.Run("jobs", {"--after", first}).exit_code == 2);
  CHECK_THAT(queue.Run("job", {first, "--topic", "jobs"}).err, Catch::Contains("UNKNOWN_JOB"));
  CHECK(queue.Json("purge", {"--topic", "mails"}).at(0)["cancelled"] == 2);
  CHECK(queue.Count().waiting == 2);
}

TEST_CASE("the job commands reject unknown names and invalid options", "[cli]") {
  BusyQueue queue;
  REQUIRE(queue.log().AlterOffsets("billing", {{"jobs", 0, 0}}).ok());
  CHECK_THAT(queue.Run("purge", {}, "mailr").err, Catch::Contains("unknown queue mailr"));
  CHECK_THAT(queue.Run("purge", {"--topic", "jobz"}).err, Catch::Contains("UNKNOWN_TOPIC"));
  CHECK_FALSE(queue.log().DescribeTopic("jobz").ok());
  CHECK(queue.Run("purge", {"--topic", "jobs"}, "billing").exit_code == 1);
  CHECK(queue.Run("purge", {"--topic", ""}).exit_code == 2);
  CHECK(queue.Run("cancel", {"7"}).exit_code == 2);
  CHECK(queue.Run("jobs", {"--state", "dead"}).exit_code == 2);
  CHECK(queue.Run("jobs", {"--limit", "0"}).exit_code == 2);
  CHECK(queue.Count() == JobCounts{.delayed = 1, .waiting = 2, .running = 1});
}

TEST_CASE("a job ID that begins with a dash is not parsed as an option", "[cli]") {
  const BusyQueue queue;
  const std::string id = GENERATE("-h", "--") + std::string(20, 'A') + ".0.2.0";
  for (const ToolResult& result :
       {queue.Run("job", {id, "--json"}), queue.Run("cancel", {id}),
        queue.Run("jobs", {"--after", id}), queue.Run("jobs", {"--after=" + id})}) {
    CHECK_THAT(result.err, Catch::Contains("has no job " + id + ":"));
  }
}

TEST_CASE("jobs can be shown but not cancelled while another process holds the lock", "[cli]") {
  const TempDir directory;
  const std::string path = directory / "log";
  Log log = *Log::Open({.directory = path});
  REQUIRE(log.OpenTopic("jobs")->Append({.value = "job"}).ok());
  Arguments purge = {"queue", "purge", path, "mailer", "--topic", "jobs"};
  CHECK_THAT(RunTool(purge).err, Catch::Contains("LOCKED: ") && Catch::Contains("queue count"));
  CHECK_THAT(RunTool({"queue", "jobs", path, "mailer", "--topic", "jobs"}).out,
             Catch::Contains("waiting"));
  REQUIRE(log.Close().ok());
  CHECK(RunTool(purge).out == "topic  cancelled\njobs           1\n");
  CHECK(RunTool(purge).out == "topic  cancelled\njobs           0\n");
}

TEST_CASE("queue dead, retry and discard handle single dead jobs", "[cli]") {
  BusyQueue queue;
  CHECK(LinesOf(queue.Run("dead").out).at(1) ==
        queue.Id(0) + "  jobs      -      1  no such address");
  CHECK_THAT(queue.Run("dead", {queue.Id(0)}).out,
             Catch::EndsWith("value: job\nreason: no such address\n"));
  CHECK(queue.Json("dead").at(0)["letter"]["value"] == "job");
  CHECK_THAT(queue.Run("dead", {}, "mailr").err, Catch::Contains("unknown queue mailr"));
  CHECK_THAT(queue.Run("retry", {queue.Id(1)}).err, Catch::Contains("has no dead job"));
  CHECK(queue.Run("discard").exit_code != 0);
  if (GENERATE(false, true)) {
    CHECK(queue.Run("retry", {queue.Id(0), queue.Id(0)}).out == "1 put back\n");
    CHECK(queue.Count().waiting == 3);
  } else {
    CHECK(queue.Run("discard", {"--all"}).out == "1 discarded\n");
    CHECK(queue.Count().waiting == 2);
  }
  CHECK(queue.Json("describe").at(0)["dead_letters"] == 0);
}

}  // namespace
}  // namespace eventlog::test
