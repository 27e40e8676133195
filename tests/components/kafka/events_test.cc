// Tests HTTP event ingestion, as used by senders without a Kafka client.
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "components/cli/tool.h"
#include "components/kafka/http.h"
#include "eventlog/errors.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/polling.h"
#include "support/socket.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

using nlohmann::json;

constexpr const char* kLines = "Content-Type: application/x-ndjson\r\n";

// A log with a server that accepts HTTP events for the topic "clicks".
class EventServer {
 public:
  explicit EventServer(KafkaServerOptions options = {}) {
    if (options.http_topics.empty()) options.http_topics = {{"clicks", ""}};
    server_ = *KafkaServer::Start(log_, options);
  }

  json Post(const std::string& what, const std::string& body, int expected = 200,
            const std::string& header = "") {
    int status = 0;
    json answer = Http(server_.address(), "POST /topics/" + what, body, &status, header);
    INFO(what << " " << header << body.substr(0, 200) << ": " << answer.dump().substr(0, 200));
    CHECK(status == expected);
    return answer;
  }
  // Returns each record as "key=value".
  std::vector<std::string> Records(const std::string& topic = "clicks") {
    std::vector<std::string> texts;
    Consumer consumer =
        *log_.NewConsumer({.assignment = {{topic, 0}}, .until = OffsetSpec::Latest()});
    test::Drain(consumer, [&](const RecordView& record) {
      const std::string key = record.has_key() ? std::string(record.key()) + "=" : "";
      texts.push_back(key + std::string(record.value()));
    });
    return texts;
  }
  Log& log() { return log_; }
  std::string address() const { return server_.address(); }

 private:
  Log log_ = *Log::Open({.memory = true});
  KafkaServer server_;
};

using Texts = std::vector<std::string>;

}  // namespace

TEST_CASE("an HTTP event is one JSON value and is stored unchanged", "[kafka]") {
  EventServer server;
  CHECK(server.Post("clicks", "{\"page\": 1.50}\n") ==
        json::parse(R"([{"partition":0,"offset":0}])"));
  server.Post("clicks", "[1, 2]", 200, "Content-Type: application/x-www-form-urlencoded\r\n");
  server.Post("clicks", "1e400");
  CHECK(server.Records() == Texts{"{\"page\": 1.50}\n", "[1, 2]", "1e400"});
}

TEST_CASE("an NDJSON request appends one event per line, atomically", "[kafka]") {
  EventServer server;
  CHECK(server.Post("clicks", "{\"a\":1}\r\n\n{\"a\":2}\n\"c\"", 200, kLines).size() == 3);
  CHECK(server.Records() == Texts{"{\"a\":1}", "{\"a\":2}", "\"c\""});
  const json refused = server.Post("clicks", "{\"a\":3}\n{\"a\":\n", 400, kLines);
  CHECK_THAT(refused["error"].get<std::string>(), Catch::StartsWith("record 2 of 2: "));
  CHECK(server.Records().size() == 3);
}

TEST_CASE("the key parameter extracts the record key from the event by JSON pointer", "[kafka]") {
  EventServer server;
  server.Post("clicks?key=/customer/id",
              R"({"id": 1, "customer": {"name": "x", "id": "al\"ice"}})");
  server.Post("clicks?key=/0/a~1b", "[{\"a/b\":7}]\n[{\"a/b\":true}]", 200, kLines);
  CHECK(server.Records() == Texts{R"(al"ice={"id": 1, "customer": {"name": "x", "id": "al\"ice"}})",
                                  "7=[{\"a/b\":7}]", "true=[{\"a/b\":true}]"});
}

TEST_CASE("the header parameter copies request headers into the record", "[kafka]") {
  EventServer server;
  server.Post("clicks?header=X-GitHub-Event&header=X-Missing", "{}", 200,
              "x-github-event: push\r\nX-Other: 1\r\n");
  Consumer consumer = *server.log().NewConsumer({.assignment = {{"clicks", 0}}});
  const ConsumerRecords records = test::MustPoll(consumer);
  REQUIRE(records.size() == 1);
  CHECK(records[0].headers().size() == 1);
  CHECK(records[0].headers().Last("X-GitHub-Event") == "push");
}

TEST_CASE("invalid HTTP events are rejected with a status and an explanation", "[kafka]") {
  EventServer server;
  struct Wrong {
    std::string what;
    std::string body;
    int status = 0;
    std::string why;
    std::string header = "";
  };
  std::string many;
  for (int i = 0; i <= 10'000; ++i) many += "1\n";
  for (const auto& [what, body, status, why, header] : std::vector<Wrong>{
           {"clicks", "", 400, "at byte"},
           {"clicks", "page=1", 400, "not a single JSON value"},
           {"clicks", "{}\n{}", 400, "application/x-ndjson"},
           {"clicks", many, 413, "more than 10000", kLines},
           {"clicks", "\"" + std::string(1 << 20, 'x') + "\"", 413, "max_record_bytes"},
           {"clicks", std::string((8 << 20) + 1, ' '), 413, "too long"},
           {"clicks", "{}", 415, "compressed", "Content-Encoding: gzip\r\n"},
           {"clicks?key=id", "{}", 400, "/customer/id"},
           {"clicks?key=/id", "{}", 400, "at /id"},
           {"clicks?key=/id", "{\"id\":null}", 400, "at /id"},
           {"clicks?key=/id", "{\"id\":1}\n{\"id\":[]}", 400, "record 2 of 2", kLines},
           {"clicks?header=authorization", "{}", 400, "cannot be copied"},
           {"clicks?partition=1", "{}", 400, "unknown parameter 'partition'"},
           {"orders", "{}", 404, "POST /topics/clicks"},
           {"clicks", "{}", 403, "cross-origin", "Origin: http://evil.example\r\n"}}) {
    const std::string said = server.Post(what, body, status, header)["error"];
    INFO(what << ": " << said);
    CHECK(said.find(why) != std::string::npos);
  }
  CHECK(*server.log().ListTopics() == Texts{"clicks"});  // created by the oversized record
  CHECK(server.Records().empty());
  int status = 0;
  Http(server.address(), "GET /topics/clicks", "", &status);
  CHECK(status == 405);
}

TEST_CASE("an HTTP topic with a token accepts only requests that present the token", "[kafka]") {
  EventServer server({.security = {.passwords = {{"alice", "secret"}}},
                      .http_topics = {{"clicks", "a:token"}, {"orders", ""}}});
  const std::string page = "Origin: https://shop.example\r\n";
  server.Post("clicks", "1", 200, "Authorization: Bearer a:token\r\n" + page);
  server.Post("clicks", "2", 200, "Authorization: Basic ZXZlbnRzOmE6dG9rZW4=\r\n");
  for (const std::string wrong :
       {"", "Authorization: Bearer a\r\n", "Authorization: Bearer a:tokem\r\n",
        "Authorization: Basic YWxpY2U6c2VjcmV0\r\n", "Authorization: a:token\r\n"}) {
    CHECK_THAT(server.Post("clicks", "3", 401, wrong)["error"].get<std::string>(),
               Catch::Contains("token"));
  }
  CHECK(server.Records() == Texts{"1", "2"});
  // A topic without a token requires a user with Write permission.
  server.Post("orders", "1", 401);
  server.Post("orders", "1", 401, "Authorization: Bearer a:token\r\n");
  server.Post("orders", "1", 403, "Authorization: Basic YWxpY2U6c2VjcmV0\r\n");
}

TEST_CASE("an HTTP topic with a token allows cross-origin requests", "[kafka]") {
  EventServer server({.http_topics = {{"clicks", "t"}, {"orders", ""}}});
  const auto ask = [&server](const std::string& request) {
    test::Socket client(server.address());
    client.Write(request + "Host: log.example\r\nOrigin: https://shop.example\r\n\r\n");
    return client.ReadUntil("\r\n\r\n");
  };
  const std::string allowed = ask("OPTIONS /topics/clicks HTTP/1.1\r\n");
  CHECK_THAT(allowed, Catch::StartsWith("HTTP/1.1 200"));
  CHECK_THAT(allowed, Catch::Contains("Access-Control-Allow-Origin: *\r\n"));
  CHECK_THAT(allowed, Catch::Contains("Access-Control-Allow-Headers: Authorization"));
  // The error response also has CORS headers, so that the page can read it.
  const std::string refused = ask("POST /topics/clicks HTTP/1.1\r\n");
  CHECK_THAT(refused, Catch::StartsWith("HTTP/1.1 401"));
  CHECK_THAT(refused, Catch::Contains("Access-Control-Allow-Origin: *\r\n"));
  CHECK_THAT(ask("OPTIONS /topics/orders HTTP/1.1\r\n"), Catch::StartsWith("HTTP/1.1 403"));
}

TEST_CASE("a test broker treats POST bodies as events only for its http_topics", "[kafka]") {
  const auto broker = *TestBroker::Start({.http_topics = {{"clicks", ""}}});
  int status = 0;
  Http(broker->address(), "POST /topics/clicks", R"({"value": 1})", &status);
  Http(broker->address(), "POST /topics/orders", R"({"value": 1})", &status);
  CHECK(broker->Records("clicks").at(0).value == R"({"value": 1})");
  CHECK(broker->Records("orders").at(0).value == "1");
}

TEST_CASE("KafkaServer::Start rejects invalid and reserved names in http_topics", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  CHECK(ReasonOf(KafkaServer::Start(log, {.http_topics = {{"*", ""}}}).status()) ==
        ErrorReason::kInvalidTopicName);
  CHECK(ReasonOf(KafkaServer::Start(log, {.http_topics = {{"__acls", ""}}}).status()) ==
        ErrorReason::kReservedTopic);
}

TEST_CASE("serve --http-topic reads the topic's token from a file", "[kafka]") {
  const test::TempDir directory;
  const std::string file = directory / "token";
  const std::string post =
      "curl -s -o /dev/null -w '%{http_code} ' -d 1 $KAFKA_BOOTSTRAP_SERVERS/topics/";
  test::WriteFileText(file, "a token\n");
  CHECK(test::RunTool({"serve", directory / "log", "--http-topic", "orders", "--http-topic",
                       "clicks:" + file, "--", "sh", "-c",
                       post + "orders; " + post + "clicks; " + post +
                           "clicks -H 'Authorization: Bearer a token'"})
            .out == "200 401 200 ");
  test::WriteFileText(file, "");
  const auto refused = test::RunTool({"serve", "--memory", "--http-topic", "clicks:" + file});
  CHECK(refused.exit_code == 2);
  CHECK_THAT(refused.err, Catch::Contains("token"));
}

}  // namespace eventlog::kafka
