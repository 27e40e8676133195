// Tests the console's HTTP API for the jobs of a work queue.
#include <nlohmann/json.hpp>
#include <string>

#include "absl/strings/escaping.h"
#include "components/kafka/console_page.h"
#include "eventlog/job_queue.h"
#include "eventlog/kafka_server.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

using nlohmann::json;

constexpr int64_t kYear2100Ms = 4'102'444'800'000;

// A console for the queue "q". The jobs at offsets 0 to 4 of the topic "t" are dead, running,
// waiting, waiting and delayed.
class QueueConsole {
 public:
  explicit QueueConsole(const KafkaServerOptions& options = {.console = true})
      : server_(*KafkaServer::Start(log_, options)) {
    const TopicOptions compacted = {.cleanup_policy = CleanupPolicy::kCompact};
    REQUIRE(log_.CreateTopic(JobQueue::OutcomeTopicOf("q"), compacted).ok());
    const Topic topic = *log_.CreateTopic("t");
    for (int i = 0; i < 4; ++i) REQUIRE(topic.Append({.value = "job"}).ok());
    REQUIRE(topic.Append({.value = "job", .timestamp = absl::FromUnixMillis(kYear2100Ms)}).ok());
    REQUIRE(log_.AlterOffsets("g", {{"t", 0, 0}}).ok());
    jobs_ = *JobQueue::Open(topic, "q");
    worker_ = *log_.NewShareConsumer({.group = "q", .topics = {"t"}});
    REQUIRE(worker_.Poll(absl::ZeroDuration(), &held_).ok());
    REQUIRE(worker_.Reject(held_[0], "no such address").ok());
    REQUIRE(worker_.Poll(absl::ZeroDuration(), &held_).ok());
  }

  std::string address() const { return server_.address(); }
  JobCounts Count() const { return *jobs_.Count(); }
  std::string Id(int64_t offset) const { return *jobs_.IdAt(0, offset); }
  json Ask(const std::string& route, const std::string& more = "", int status = 200,
           const std::string& header = "") const {
    return Post(address(), route + "?group=q&topic=t" + more, "", status, header);
  }

 private:
  Log log_ = *Log::Open({.memory = true});
  const KafkaServer server_;
  JobQueue jobs_;
  ShareConsumer worker_;
  ConsumerRecords held_;
};

TEST_CASE("the console counts, lists and describes the jobs of a queue", "[kafka]") {
  const QueueConsole console;
  CHECK(Post(console.address(), "log?group=q")["group"]["queue"] == true);
  CHECK_FALSE(Post(console.address(), "log?group=g")["group"].contains("queue"));
  const json first = console.Ask("jobs", "&limit=2");
  CHECK(first["counts"] == json{{"delayed", 1}, {"waiting", 2}, {"running", 1}});
  CHECK(first["writable"] == true);
  CHECK(first["more"] == true);
  REQUIRE(first["jobs"].size() == 2);
  json running = first["jobs"][0];
  CHECK(running["record"]["offset"] == 1);
  running.erase("record");
  CHECK(running == json{{"id", console.Id(1)},
                        {"partition", 0},
                        {"offset", 1},
                        {"state", "running"},
                        {"tries", 1},
                        {"due_ms", nullptr},
                        {"outcome", ""}});
  const json last = console.Ask("jobs", "&limit=2&after=" + console.Id(2));
  CHECK(last["more"] == false);
  CHECK(last["jobs"].at(0)["offset"] == 3);
  CHECK(console.Ask("jobs", "&state=delayed")["jobs"].at(0)["due_ms"] == kYear2100Ms);
  const json dead = console.Ask("job", "&id=" + console.Id(0));
  CHECK(dead["state"] == "dead");
  CHECK(dead["outcome"] == "no such address");
}

TEST_CASE("the console finds a job by its position, and does not move a queue", "[kafka]") {
  QueueConsole console;
  CHECK(console.Ask("job", "&id=0:1")["id"] == console.Id(1));
  console.Ask("job", "&id=0:99", 404);
  CHECK(console.Ask("dead", "&contains=SUCH%20address")["jobs"].size() == 1);
  CHECK(console.Ask("dead", "&contains=timestamp")["jobs"].empty());
  CHECK(Post(console.address(), "log?group=q")["group"]["dead"] == 1);
  Post(console.address(), "plan", R"({"group": "q", "topic": "t", "to": "end"})", 400);
}

TEST_CASE("the console cancels and purges jobs, except running ones", "[kafka]") {
  const QueueConsole console;
  console.Ask("cancel", "&id=" + console.Id(2));
  console.Ask("cancel", "&id=" + console.Id(1), 409);
  CHECK(console.Count() == JobCounts{.delayed = 1, .waiting = 1, .running = 1});
  CHECK(console.Ask("purge")["cancelled"] == 2);
  CHECK(console.Count() == JobCounts{.running = 1});
}

TEST_CASE("the console's job routes require a super user and the console's origin", "[kafka]") {
  const QueueConsole console(
      {.security = {{{"ada", "a"}, {"bob", "b"}}, {"ada"}}, .console = true});
  const auto as = [](const std::string& login) {
    return "authorization: Basic " + absl::Base64Escape(login) + "\r\n";
  };
  for (const std::string route : {"jobs", "job", "cancel", "purge"}) {
    const std::string id = route == "job" || route == "cancel" ? "&id=" + console.Id(2) : "";
    console.Ask(route, id, 401);
    console.Ask(route, id, 403, as("bob:b"));
    console.Ask(route, id, 403, as("ada:a") + "origin: http://other.example\r\n");
  }
  CHECK(console.Ask("purge", "", 200, as("ada:a"))["cancelled"] == 3);
}

TEST_CASE("the console rejects invalid requests for jobs", "[kafka]") {
  const QueueConsole console;
  CHECK(console.Ask("purge", "&state=delayed", 400)["error"] == "unknown parameter: state");
  for (const char* const wrong : {"&limit=0", "&limit=x", "&state=dead", "&after=7"}) {
    console.Ask("jobs", wrong, 400);
  }
  console.Ask("cancel", "", 400);
  Post(console.address(), "purge?topic=t", "", 400);
  Post(console.address(), "purge?group=q&topic=missing", "", 404);
  Post(console.address(), "purge?group=g&topic=t", "", 409);
  Post(console.address(), "job?group=q&topic=q.dead-letters&id=" + console.Id(2), "", 404);
  CHECK(console.Count() == JobCounts{.delayed = 1, .waiting = 2, .running = 1});
}

TEST_CASE("the console lists, retries and discards dead jobs", "[kafka]") {
  const QueueConsole console;
  const json page = console.Ask("dead");
  CHECK(page["count"] == 1);
  CHECK(page["jobs"].at(0)["reason"] == "no such address");
  console.Ask("discard", "", 400);
  console.Ask("retry", "&id=" + console.Id(2), 404);
  const std::string action = GENERATE("retry", "discard");
  CHECK(console.Ask(action,
                    GENERATE(false, true) ? "&all=true" : "&id=" + console.Id(0))["count"] == 1);
  CHECK(console.Ask("dead")["count"] == 0);
  CHECK(console.Count().waiting == (action == "retry" ? 3 : 2));
}

}  // namespace
}  // namespace eventlog::kafka
