#include <string>
#include <utility>
#include <vector>

#include "components/cli/tool.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

// Creates a queue with five jobs: one accepted, one rejected, one released, one still held when the
// log was closed, and one never delivered.
std::string MakeQueue(const TempDir& directory) {
  std::string place = directory / "log";
  Log log = *Log::Open({.directory = place});
  const Topic jobs = *log.OpenTopic("jobs", {.partitions = 2});
  for (const char* const value : {"done", "rejected", "failed", "held", "waiting"}) {
    REQUIRE(
        jobs.Append({.key = "k", .value = value, .headers = {{"h", value}}, .partition = 1}).ok());
  }
  ShareConsumer queue = *log.NewShareConsumer({.group = "mailer", .topics = {"jobs"}});
  ConsumerRecords records;
  const auto next = [&] {
    REQUIRE(queue.Poll(absl::ZeroDuration(), &records).ok());
    REQUIRE(records.size() == 1);
    return records[0];
  };
  REQUIRE(queue.Accept(next()).ok());
  REQUIRE(queue.Reject(next(), "no such address").ok());
  REQUIRE(queue.Release(next(), absl::Hours(1)).ok());
  next();
  REQUIRE(log.Close().ok());
  return place;
}

TEST_CASE("queue list and queue describe print the queues and their job counts", "[cli]") {
  const TempDir directory;
  const std::string log = MakeQueue(directory);
  REQUIRE(RunTool({"consume", log, "jobs", "--group", "billing", "--max", "1"}).exit_code == 0);
  CHECK(RunTool({"queue", "list", log}).out == "mailer\n");
  CHECK(RunTool({"queue", "describe", log, "mailer"}).out ==
        "mailer\n"
        "topic  partition  waiting  held  failed\n"
        "jobs           0        0     0       0\n"
        "jobs           1        1     1       1\n"
        "dead letters: 1 in mailer.dead-letters\n");
  CHECK(RunTool({"queue", "list", log, "--json"}).out ==
        "[\n  {\n    \"queue\": \"mailer\"\n  }\n]\n");
  const std::string json = RunTool({"queue", "describe", log, "--json"}).out;
  CHECK(json.find("\"failed\": 1") != std::string::npos);
  CHECK(json.find("\"dead_letters\": 1") != std::string::npos);
  for (const char* const command : {"describe", "redrive"}) {
    const ToolResult unknown = RunTool({"queue", command, log, "billing"});
    CHECK(unknown.exit_code == 1);
  }
}

// Returns the partition, key, value and own headers of each unfinished job.
std::vector<std::string> JobsOf(const std::string& place, const std::string& group,
                                const std::string& topic) {
  Log log = *Log::Open({.directory = place});
  const JobQueue queue = *JobQueue::Open(*log.OpenTopic(topic), group);
  const std::vector<JobDescription> jobs = *queue.List();
  std::vector<std::string> lines;
  for (const JobDescription& job : jobs) {
    const Record record = *queue.RecordAt(job.partition, job.offset);
    std::string& line = lines.emplace_back(std::to_string(job.partition) + " " +
                                           record.key.value_or("-") + " " + *record.value);
    char separator = ' ';
    for (const auto& header : record.headers.view()) {
      if (header.key.starts_with("__job.id.")) continue;
      line += std::exchange(separator, ',') + std::string(header.key) + "=";
      line += header.value.view();
    }
  }
  return lines;
}

TEST_CASE("queue redrive appends each dead letter to its original partition once", "[cli]") {
  const TempDir directory;
  const std::string log = MakeQueue(directory);
  CHECK(RunTool({"queue", "redrive", log, "mailer"}).out == "1 put back\n");
  CHECK(JobsOf(log, "mailer", "jobs").back() == "1 k rejected h=rejected");
  CHECK(RunTool({"queue", "redrive", log, "mailer"}).out == "0 put back\n");
  const std::string described = RunTool({"queue", "describe", log, "mailer"}).out;
  CHECK(described.find("dead letters") == std::string::npos);
  CHECK(RunTool({"group", "list", log}).out.empty());
}

// Rejects all records of the topic.
void RejectAll(Log* log, const std::string& group, const std::string& topic) {
  ShareConsumer queue = *log->NewShareConsumer({.group = group, .topics = {topic}});
  ConsumerRecords records;
  while (queue.Poll(absl::ZeroDuration(), &records).ok() && !records.empty()) {
    REQUIRE(queue.Reject(records[0], "by " + group).ok());
  }
}

std::string LastOf(const std::string& log, const std::string& topic) {
  return RunTool({"consume", log, topic, "--from", "-1", "--format", "%s %h"}).out;
}

TEST_CASE("queue redrive removes only the error headers that the last dead-lettering added",
          "[cli]") {
  const TempDir directory;
  const std::string place = directory / "log";
  const std::string own = "__dlq.errors.topic=of another system,__dlq.errors.x=1";
  {
    Log log = *Log::Open({.directory = place});
    REQUIRE(log.OpenTopic("jobs")
                ->Append({.value = "job",
                          .headers = {{"__dlq.errors.topic", "of another system"},
                                      {"__dlq.errors.x", "1"}}})
                .ok());
    RejectAll(&log, "mailer", "jobs");
  }
  const std::string dead_once = LastOf(place, "mailer.dead-letters");
  CHECK(dead_once.find("job " + own + ",__dlq.errors.topic=jobs,") == 0);
  {
    Log log = *Log::Open({.directory = place});
    RejectAll(&log, "triage", "mailer.dead-letters");
  }
  CHECK(LastOf(place, "triage.dead-letters").find(dead_once + ",__dlq.errors.topic=mailer.") == 0);
  CHECK(RunTool({"queue", "redrive", place, "triage"}).out == "1 put back\n");
  CHECK(JobsOf(place, "triage", "mailer.dead-letters") == std::vector{"0 - " + dead_once});
  CHECK(RunTool({"queue", "redrive", place, "mailer"}).out == "1 put back\n");
  CHECK(JobsOf(place, "mailer", "jobs") == std::vector{"0 - job " + own});
}

TEST_CASE("queue redrive keeps dead letters that it cannot append and redrives the rest", "[cli]") {
  const TempDir directory;
  const std::string place = directory / "log";
  {
    Log log = *Log::Open({.directory = place});
    for (const char* const topic : {"gone", "jobs", "small"}) {
      const Topic opened = *log.OpenTopic(topic, {.partitions = 2});
      REQUIRE(opened.Append({.value = topic, .partition = 1}).ok());
      RejectAll(&log, "mailer", topic);
    }
    REQUIRE(log.OpenTopic("mailer.dead-letters")->Append({.value = "no letter"}).ok());
    for (const char* const topic : {"gone", "small"}) REQUIRE(log.DeleteTopic(topic).ok());
    REQUIRE(log.CreateTopic("small", {}).ok());
  }
  for (const char* const put_back : {"1 put back\n", "0 put back\n"}) {
    const ToolResult result = RunTool({"queue", "redrive", place, "mailer"});
    CHECK(result.exit_code == 1);
    CHECK(result.out == put_back);
    CHECK(LinesOf(result.err).size() == 3);
    CHECK(result.err.find("mailer.dead-letters-0: the record at offset ") != std::string::npos);
    for (const char* const why : {"UNKNOWN_TOPIC", "UNKNOWN_PARTITION", "not a dead letter"}) {
      CHECK(result.err.find(why) != std::string::npos);
    }
    CHECK(JobsOf(place, "mailer", "jobs") == std::vector<std::string>{"1 - jobs"});
    CHECK(RunTool({"consume", place, "mailer.dead-letters"}).out == "gone\nsmall\nno letter\n");
  }
  REQUIRE(RunTool({"topic", "create", place, "gone", "--partitions", "2"}).exit_code == 0);
  CHECK(RunTool({"queue", "redrive", place, "mailer"}).out == "1 put back\n");
  CHECK(JobsOf(place, "mailer", "gone") == std::vector<std::string>{"1 - gone"});
}

TEST_CASE("queue redrive partitions by key if the topic was recreated with a key index", "[cli]") {
  const TempDir directory;
  const std::string place = directory / "log";
  {
    Log log = *Log::Open({.directory = place});
    REQUIRE(log.OpenTopic("jobs", {.key_index = true})->Append({.key = "a", .value = "b"}).ok());
    RejectAll(&log, "mailer", "jobs");
    REQUIRE(log.DeleteTopic("jobs").ok());
    REQUIRE(log.CreateTopic("jobs", {.partitions = 100, .key_index = true}).ok());
  }
  CHECK(RunTool({"queue", "redrive", place, "mailer"}).out == "1 put back\n");
  const std::vector<std::string> jobs = JobsOf(place, "mailer", "jobs");
  REQUIRE(jobs.size() == 1);
  CHECK_THAT(jobs[0], Catch::EndsWith(" a b") && !Catch::StartsWith("0 "));
}

TEST_CASE("queue reset moves an existing queue and does not create an unknown one", "[cli]") {
  const TempDir directory;
  const std::string log = MakeQueue(directory);
  const auto reset = [&log](const std::string& queue, const std::string& to) {
    return RunTool({"queue", "reset", log, queue, "--topic", "jobs", "--to", to}).exit_code;
  };
  const auto last_line = [&log] {
    return LinesOf(RunTool({"queue", "describe", log, "mailer"}).out).at(3);
  };
  CHECK(reset("mailer", "end") == 0);
  CHECK(last_line() == "jobs           1        0     0       0");
  CHECK(reset("mailer", "1") == 0);
  CHECK(last_line() == "jobs           1        4     0       0");
  CHECK(reset("mailr", "end") == 1);
  CHECK(RunTool({"queue", "list", log}).out == "mailer\n");
  CHECK(RunTool({"group", "list", log}).out.empty());
}

TEST_CASE("queue redrive rejects a topic that contains dead letters of another queue", "[cli]") {
  const TempDir directory;
  const std::string place = directory / "log";
  {
    Log log = *Log::Open({.directory = place});
    REQUIRE(log.OpenTopic("jobs")->Append({.value = "job"}).ok());
    for (const char* const group : {"mailer", "billing"}) {
      ShareConsumer queue = *log.NewShareConsumer(
          {.group = group, .topics = {"jobs"}, .dead_letter_topic = "letters"});
      ConsumerRecords records;
      REQUIRE(queue.Poll(absl::ZeroDuration(), &records).ok());
      REQUIRE(queue.Reject(records[0], "no").ok());
    }
  }
  const ToolResult refused = RunTool({"queue", "redrive", place, "mailer", "--from", "letters"});
  CHECK(refused.exit_code == 1);
  CHECK(refused.err.find("billing") != std::string::npos);
  CHECK(RunTool({"consume", place, "jobs"}).out == "job\n");
  CHECK(RunTool({"consume", place, "letters"}).out == "job\njob\n");
}

TEST_CASE("queue redrive rejects a topic that contains no dead letters", "[cli]") {
  const TempDir directory;
  const std::string place = directory / "log";
  REQUIRE(RunTool({"produce", place, "jobs"}, "a\nb\n").exit_code == 0);
  const ToolResult refused = RunTool({"queue", "redrive", place, "typo", "--from", "jobs"});
  CHECK(refused.exit_code == 1);
  CHECK(refused.err.find("jobs has no dead letters") != std::string::npos);
  CHECK(RunTool({"consume", place, "jobs", "--from", "0"}).out == "a\nb\n");
}

}  // namespace
}  // namespace eventlog::test
