// Tests the console's HTTP API. tests/system/language_packages/console.mjs tests the page itself.
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/time/clock.h"
#include "client/handle_access.h"
#include "components/kafka/console_page.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/console/console_log.h"
#include "kafka/console/record_search.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::kafka {
namespace {

using nlohmann::json;

// Appends a record whose value is its timestamp in seconds.
void AppendAt(TestBroker* broker, const std::string& topic, const std::string& second,
              int32_t partition) {
  const std::string key = "k" + second;
  broker->Append(topic, {.key = key,
                         .value = second,
                         .timestamp = absl::FromUnixSeconds(std::stoi(second)),
                         .partition = partition});
}

}  // namespace

TEST_CASE("the console shows the newest records of all partitions first", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("a", {.partitions = 2});
  for (const char* const second : {"1", "3", "4"}) AppendAt(&broker, "a", second, 0);
  for (const char* const second : {"2", "6"}) AppendAt(&broker, "a", second, 1);
  AppendAt(&broker, "b", "5", 0);
  const std::string& address = broker.address();
  const json newest = Post(address, "records?older&limit=3");
  CHECK(ValuesIn(newest) == "6 5 4 ");
  CHECK(newest["older"] == 3);
  // Later requests continue from this cursor, in both directions.
  AppendAt(&broker, "b", "7", 0);
  const json newer = Post(address, "records", newest["seen"]);
  CHECK(ValuesIn(newer) == "7 ");
  CHECK(ValuesIn(Post(address, "records?older", newer["seen"])) == "3 2 1 ");
  CHECK(ValuesIn(Post(address, "records?topic=a&older&partition=1")) == "6 2 ");
  CHECK(ValuesIn(Post(address, "records?topic=a&partition=0&offset=1")) == "4 3 ");
  CHECK(ValuesIn(Post(address, "records?topic=a&time_ms=3500")) == "6 4 ");
}

TEST_CASE("the console pages through the newest records of many topics", "[kafka]") {
  TestBroker broker;
  for (int i = 100; i < 140; ++i) AppendAt(&broker, "t" + std::to_string(i), std::to_string(i), 0);
  AppendAt(&broker, "t100", "200", 0);
  json answer = Post(broker.address(), "records?older&limit=4");
  CHECK(ValuesIn(answer) == "200 139 138 137 ");
  int count = 4;
  while (answer["older"] > 0) {
    answer = Post(broker.address(), "records?older&limit=4", answer["seen"]);
    count += static_cast<int>(answer["records"].size());
  }
  CHECK(count == 41);
}

TEST_CASE("the console pages through all records even if timestamps decrease", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t", {.partitions = 2});
  for (int i = 99; i > 0; --i) AppendAt(&broker, "t", std::to_string(i), i % 2);
  json answer = Post(broker.address(), "records?older&limit=10");
  std::size_t count = answer["records"].size();
  while (answer["older"] > 0) {
    answer = Post(broker.address(), "records?older&limit=10", answer["seen"]);
    REQUIRE_FALSE(answer["records"].empty());
    count += answer["records"].size();
  }
  CHECK(count == 99);
}

TEST_CASE("a console search that hits its deadline resumes from the cursor", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  const Topic topic = *log.CreateTopic("t");
  REQUIRE(topic.Append({.value = "wanted"}).ok());
  const std::vector<ProducerRecord> others(10'000, {.value = "other"});
  for (int i = 0; i < 30; ++i) REQUIRE(topic.AppendAll(others).ok());
  ConsoleLog shown(internal::HandleAccess::State(log));
  std::string seen;
  int64_t searched = 0;
  for (int requests = 1;; ++requests) {
    RecordSearch search(&shown, {.contains = "wanted", .older = true});
    REQUIRE(search.Resume(seen).ok());
    REQUIRE(search.Run(absl::Milliseconds(1)).ok());
    const json answer = json::parse(search.ToJson());
    seen = answer["seen"];
    searched += answer["searched"].get<int64_t>();
    CHECK(searched + answer["older"].get<int64_t>() == 300'001);
    if (answer["records"].empty()) continue;
    CHECK(requests > 1);
    break;
  }
  CHECK(searched == 300'001);
}

TEST_CASE("the console searches keys, values and headers", "[kafka]") {
  TestBroker broker;
  for (int i = 0; i < 2000; ++i) AppendAt(&broker, "t", std::to_string(i), 0);
  broker.Append("t", {.value = "x", .headers = {{"trace", "1999b"}}});
  const auto find = [&broker](const std::string& what) {
    return Post(broker.address(), "records?topic=t&older&" + what);
  };
  CHECK(ValuesIn(find("contains=1999")) == "x 1999 ");
  CHECK(ValuesIn(find("contains=k199&limit=2")).starts_with("1999 1998 "));
  CHECK(ValuesIn(find("contains=K1999")) == "1999 ");
  CHECK(ValuesIn(find("contains=TRACE")) == "x ");
  CHECK(ValuesIn(find("key=k7")) == "7 ");
  const json nothing = find("contains=nothing");
  CHECK(nothing["searched"] == 2001);
  CHECK(nothing["older"] == 0);
}

TEST_CASE("console search ignores case and matches JSON-escaped characters", "[kafka]") {
  TestBroker broker;
  const std::string plain = "Zo\u00eb M\u00dcLLER";
  const std::string escaped =
      R"({"who": "Zo\u00EB M\u00fcller", "path": "a\/b", "mood": "\ud83c\udf89"})";
  const std::string nested = R"({"event": "{\"who\": \"Zo\\u00eb M\\u00fcller\"}"})";
  for (const std::string& value : {plain, escaped, nested}) broker.Append("t", {.value = value});
  const auto count = [&broker](const std::string& text) {
    return Post(broker.address(), "records?topic=t&older&contains=" + text)["records"].size();
  };
  CHECK(count("zo%C3%8B%20m%C3%BCller") == 3);
  CHECK(count("a/b") == 1);
  CHECK(count("%F0%9F%8E%89") == 1);  // a surrogate pair
  CHECK(count("\"who\":") == 2);
  CHECK(count("m%C3%BCllerin") == 0);
  const std::string filler(5000, '.');
  broker.Append("long", {.value = filler + R"(\u00fcber)" + filler});
  const json record =
      Post(broker.address(), "records?topic=long&older&contains=%C3%BCber")["records"][0];
  CHECK(record["value"].get<std::string>().find(R"(\u00fcber)") == 200);
}

TEST_CASE("a console request with wait_ms long-polls for new records", "[kafka]") {
  TestBroker broker;
  broker.Append("t", {.value = "old"});
  const json begin = Post(broker.address(), "records?older");
  CHECK(Post(broker.address(), "records?wait_ms=1", begin["seen"])["records"].empty());
  test::Socket page(broker.address());
  const std::string seen = begin["seen"];
  page.Write("POST /console/records?wait_ms=9000 HTTP/1.0\r\ncontent-length: " +
             std::to_string(seen.size()) + "\r\n\r\n" + seen);
  absl::SleepFor(absl::Milliseconds(20));
  broker.Append("new", {.value = "in a topic that is new"});
  CHECK(page.ReadAll().find("in a topic that is new") != std::string::npos);
  // After a reset, a topic with the same name counts as a new topic.
  broker.Reset();
  broker.Append("t", {.value = "first"});
  CHECK(ValuesIn(Post(broker.address(), "records?topic=t", seen)) == "first ");
}

TEST_CASE("the console truncates long records unless the whole record is requested", "[kafka]") {
  TestBroker broker;
  std::string text;
  for (int i = 0; i < 50'000; ++i) text += "\u20ac";
  broker.Append("t", {.value = text + "here" + text});
  json record = Post(broker.address(), "records?topic=t&older")["records"][0];
  CHECK(record["value"].get<std::string>().size() <= 2048);
  CHECK(record["cut"] == 0);
  record = Post(broker.address(), "records?topic=t&older&contains=here")["records"][0];
  CHECK(record["value"].get<std::string>().find("here") < 210);
  CHECK(record["cut"] > 149'000);
  record = Post(broker.address(), "records?topic=t&offset=0&whole")["records"][0];
  CHECK(record["value"] == text + "here" + text);
  CHECK_FALSE(record.contains("cut"));
  broker.Append("photos", {.key = std::string(3000, '\xff'), .value = std::string(5120, '\xff')});
  record = Post(broker.address(), "records?topic=photos&older")["records"][0];
  CHECK(record["key_bytes"] == 3000);
  CHECK(record["value_bytes"] == 5120);
}

TEST_CASE("the console marks the record count of a compacted topic as an upper bound", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("compacted", {.cleanup_policy = CleanupPolicy::kCompact});
  for (const char* const topic : {"compacted", "compacted", "plain"})
    AppendAt(&broker, topic, "1", 0);
  CHECK_FALSE(Post(broker.address(), "log")["topics"].contains("gaps"));
  REQUIRE(broker.log().OpenTopic("compacted")->Compact().ok());
  json log = Post(broker.address(), "log?topic=compacted");
  CHECK(log["topics"]["gaps"] == true);
  CHECK(log["topics"]["shown"][0]["gaps"] == true);
  CHECK_FALSE(log["topics"]["shown"][1].contains("gaps"));
  CHECK(log["topic"]["gaps"] == true);
}

TEST_CASE("the console resets offsets only for an inactive group, and only to previewed values",
          "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t", {.partitions = 2});
  for (const char* const second : {"1", "2", "3"}) AppendAt(&broker, "t", second, 0);
  REQUIRE(broker.log().AlterOffsets("g", {{"t", 0, 2}}).ok());
  const std::string& address = broker.address();
  const json log = Post(address, "log?topic=t&group=g");
  CHECK(log["topics"]["shown"] == json::parse(R"([{"name": "t", "records": 3, "end": 3}])"));
  CHECK(log["topic"]["partitions"] == json::parse("[[0, 3], [0, 0]]"));
  CHECK(log["topic"]["groups"][0]["behind"] == 1);
  CHECK(log["group"]["partitions"][0]["next"] == 2);
  CHECK(log["group"]["active"] == false);

  // Returns the preview as the body of a move request.
  const auto plan = [&address](const std::string& to) {
    const std::string what = R"({"group": "g", "topic": "t", "to": )" + to + "}";
    json move = Post(address, "plan", what);
    move.update({{"group", "g"}, {"topic", "t"}});
    return move;
  };
  CHECK(plan(R"("end")")["partitions"] == json::parse("[[0, 2, 3], [1, null, 0]]"));
  CHECK(plan(R"("time", "value": 1500)")["partitions"][0] == json::parse("[0, 2, 1]"));
  CHECK(plan(R"("offset", "value": 9)")["partitions"][0] == json::parse("[0, 2, 3]"));
  CHECK(plan(R"("newest", "value": 2)")["partitions"][0] == json::parse("[0, 2, 1]"));
  const std::string move = plan(R"("beginning")").dump();
  CHECK(broker.log().CommittedOffsets("g")->front().offset == 2);
  Post(address, "move", move);
  CHECK(broker.log().CommittedOffsets("g")->front().offset == 0);
  CHECK(broker.log().CommittedOffsets("g")->size() == 2);
  Post(address, "move", move, 409);  // the offsets have changed since the preview

  const Consumer consumer = *broker.log().NewConsumer({.group = "g", .topics = {"t"}});
  CHECK(Post(address, "log?group=g")["group"]["active"] == true);
  Post(address, "move", plan(R"("end")").dump(), 409);
  CHECK(broker.log().CommittedOffsets("g")->front().offset == 0);
}

TEST_CASE("the console shows a group that has consumers and has committed nothing", "[kafka]") {
  TestBroker broker;
  AppendAt(&broker, "t", "1", 0);
  const Consumer consumer = *broker.log().NewConsumer({.group = "g", .topics = {"t"}});
  const json log = Post(broker.address(), "log?topic=t&group=g");
  CHECK(log["groups"]["shown"][0]["behind"].is_null());
  CHECK(log["topic"]["groups"][0]["name"] == "g");
  CHECK(log["group"]["active"] == true);
  CHECK(log["group"]["partitions"][0]["next"].is_null());
  CHECK(log["group"]["partitions"][0]["consumer"] != "");
  CHECK(broker.log().ListGroups()->empty());
}

TEST_CASE("the console of a guest shows every write that was acknowledged before the request",
          "[kafka]") {
  const test::TempDir directory;
  const LogOptions options = {.directory = directory.path(), .shared = true};
  Log owner = *Log::Open(options);
  const Log guest = *Log::Open(options);
  ConsoleLog shown(internal::HandleAccess::State(guest));
  int created = 0;
  // Each check needs a new topic, because the previous check has refreshed the guest.
  const auto write = [&] {
    std::string name = "t" + std::to_string(++created);
    REQUIRE(owner.CreateTopic(name)->Append({.value = "v"}).ok());
    REQUIRE(owner.AlterOffsets(name, {{name, 0, 1}}).ok());
    return name;
  };
  write();
  const auto topics = shown.Topics();
  REQUIRE(topics->size() == 1);
  CHECK(topics->front().partitions[0].end == 1);
  write();
  CHECK(shown.Groups()->size() == 2);
  CHECK(shown.FindTime({write(), 0}, INT64_MAX).value_or(-1) == 1);
  int read = 0;
  CHECK(shown.Read({write(), 0}, 0, 1, [&](const auto&) { return ++read > 0; }).ok());
  CHECK(read == 1);
  CHECK(shown.Jobs("workers", write()).ok());
}

TEST_CASE("a server serves the console only if its console option is set", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  int status = 0;
  {
    const KafkaServer server = *KafkaServer::Start(log, {.console = true});
    test::Socket browser(server.address());
    browser.Write("GET / HTTP/1.0\r\n\r\n");
    const std::string page = browser.ReadAll();
    CHECK(page.find("Content-Security-Policy: default-src 'none'; script-src 'sha256-") !=
          std::string::npos);
    CHECK(page.ends_with("</html>\n"));
    CHECK(Post(server.address(), "log")["topics"]["all"] == 0);
    Http(server.address(), "GET /faults", "", &status);
    CHECK(status == 404);
  }
  const KafkaServer server = *KafkaServer::Start(log);
  HttpText(server.address(), "GET /", "", &status);
  CHECK(status == 404);
}

TEST_CASE("with authentication enabled, only super users can read data in the console", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  const KafkaServer server = *KafkaServer::Start(
      log, {.security = {{{"ada", "a"}, {"bob", "b"}}, {"ada"}}, .console = true});
  const auto as = [](const std::string& login) {
    return "authorization: Basic " + absl::Base64Escape(login) + "\r\n";
  };
  int status = 0;
  HttpText(server.address(), "GET /", "", &status);
  CHECK(status == 401);
  Post(server.address(), "log", "", 401);
  Post(server.address(), "log", "", 403, as("bob:b"));
  Post(server.address(), "log", "", 200, as("ada:a"));
}

TEST_CASE("invalid console requests fail with a status and a message that names the problem",
          "[kafka]") {
  TestBroker broker;
  broker.Append("t", {.value = "v"});
  REQUIRE(broker.log().AlterOffsets("g", {{"t", 0, 1}}).ok());
  struct Wrong {
    std::string what;
    std::string body;
    int status = 0;
    std::string why;
  };
  for (const auto& [what, body, status, why] : std::vector<Wrong>{
           {"log?color=red", "", 400, "unknown parameter: color"},
           {"records?color=red", "", 400, "invalid value: color=red"},
           {"records?limit=0", "", 400, "invalid value: limit=0"},
           {"records?topic=no", "", 404, "topic no does not exist"},
           {"records?topic=t&partition=1", "", 404, "no partition 1"},
           {"records?partition=4294967296", "", 400, "partition"},
           {"plan", "[]", 400, "JSON object"},
           {"plan", R"({"group": 1})", 400, "group has the wrong type"},
           {"plan", R"({"group": "g", "topic": "t", "to": "mars"})", 400, "not mars"},
           {"plan", R"({"group": "h", "topic": "t", "to": "end"})", 404, "no committed offsets"},
           {"move", R"({"group": "g", "topic": "t", "partitions": [[0, 1]]})", 400,
            "each partition must be"},
           {"move", R"({"group": "g", "topic": "t", "partitions": [[7, 1, 0]]})", 409, "again"},
           {"move", R"({"group": "g", "topic": "t", "color": 1})", 400, "unknown field: color"}}) {
    const std::string said = Post(broker.address(), what, body, status)["error"];
    INFO(what << " " << body << ": " << said);
    CHECK(said.find(why) != std::string::npos);
  }
  std::string seen = Post(broker.address(), "records")["seen"];
  REQUIRE(seen.ends_with(":0:1-1 "));
  for (const char* const wrong : {"x", "1", "1:", "1:0:2-1 ", "1:0:-1-1 ", "9999999999:0:0-0 "}) {
    const json refused = Post(broker.address(), "records", seen + wrong, 400);
    CHECK(refused["error"] == "the search cursor is malformed");
  }
  Post(broker.address(), "log", "", 403, "origin: http://evil.example\r\n");
}

}  // namespace eventlog::kafka
