// Using a test broker's topics without a Kafka client: over HTTP and from C++.
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "components/kafka/ask.h"
#include "components/kafka/client.h"
#include "components/kafka/http.h"
#include "components/kafka/requests.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

using nlohmann::json;

// Returns the records' values, which must be strings.
std::string Values(const json& records) {
  std::string values;
  for (const json& record : records) values += record["value"].get<std::string>() + " ";
  return values;
}

}  // namespace

TEST_CASE("a test can create, append to and read a topic over HTTP", "[kafka]") {
  TestBroker broker;
  Ask(broker, "POST /topics",
      R"({"name": "orders", "partitions": 4,
          "configs": {"cleanup.policy": "compact", "segment.ms": 60000}})");
  const TopicDescription topic = *broker.log().DescribeTopic("orders");
  CHECK(topic.partitions.size() == 4);
  CHECK(topic.options.cleanup_policy == CleanupPolicy::kCompact);
  // Java clients choose the same partitions.
  CHECK(Ask(broker, "POST /topics/orders",
            R"({"key": "order-1", "value": "placed", "headers": {"by": "alice"},
                "timestamp_ms": 1700000000123})") ==
        json::parse(R"([{"partition": 2, "offset": 0}])"));
  CHECK(Ask(broker, "POST /topics/orders",
            R"([{"key": "order-2", "value": {"total": 1.50}},
                {"key": "order-1", "value": null, "partition": 0}])") ==
        json::parse(R"([{"partition": 3, "offset": 0}, {"partition": 0, "offset": 0}])"));
  const json records = Ask(broker, "GET /records?topic=orders");
  REQUIRE(records.size() == 3);
  CHECK(records[0]["value"].is_null());
  CHECK(records[1] == json::parse(R"({"topic": "orders", "partition": 2, "offset": 0,
    "timestamp": "2023-11-14T22:13:20.123Z", "timestamp_ms": 1700000000123,
    "key": "order-1", "value": "placed", "headers": [["by", "alice"]]})"));
  CHECK(records[2]["value"] == R"({"total":1.50})");
}

TEST_CASE("records from GET /records can be posted to another topic unchanged", "[kafka]") {
  TestBroker broker;
  broker.Append("a", {.key = "\xff", .value = "1", .headers = {{"h", nullptr}}});
  broker.Append("a", {.value = nullptr});
  json records = Ask(broker, "GET /records?topic=a");
  Ask(broker, "POST /topics/b", records.dump());
  for (json& record : records) record["topic"] = "b";
  CHECK(Ask(broker, "GET /records?topic=b") == records);
}

TEST_CASE("an HTTP append auto-creates its topic, and Kafka clients can read it", "[kafka]") {
  const auto broker = *TestBroker::Start({.num_partitions = 3});
  CHECK(Ask(*broker, "GET /records?topic=a.b").empty());
  CHECK(broker->Records("a.b").empty());
  Ask(*broker, "POST /topics/a%2eb", R"({"value": "v", "partition": 0})");
  CHECK(broker->log().OpenTopic("a.b")->partitions() == 3);
  Client client(broker->address());
  CHECK(ValuesOf(client.Call<FetchResponse>(FetchFrom("a.b", 0, 0), 11)) == "v ");
  Ask(*broker, "POST /topics", R"({"name": "b"})");
  CHECK(broker->log().OpenTopic("b")->partitions() == 3);
  CHECK(Ask(*broker, "GET /records?topic=b").empty());
}

TEST_CASE("GET /records honors the partition, offset and limit parameters", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t", {.partitions = 2});
  for (const char* const value : {"a", "b", "c"})
    broker.Append("t", {.value = value, .partition = 1});
  broker.Append("t", {.value = "first", .partition = 0});
  const auto read = [&broker](const std::string& range) {
    return Values(Ask(broker, "GET /records?topic=t" + range));
  };
  CHECK(read("") == "first a b c ");
  CHECK(read("&partition=1") == "a b c ");
  CHECK(read("&partition=1&offset=1&limit=1") == "b ");
  CHECK(read("&offset=2") == "c ");
  CHECK(read("&limit=2") == "first a ");
  CHECK(read("&limit=0").empty());
  REQUIRE(broker.log().OpenTopic("t")->DeleteRecords(1, 2).ok());
  CHECK(read("&partition=1&offset=1") == "c ");
}

TEST_CASE("a GET /records response that fails midway is invalid JSON, so it cannot look complete",
          "[kafka][once]") {
  TestBroker broker;
  constexpr int kRecords = 32;
  const std::string value(1'000'000, 'v');
  for (int i = 0; i < kRecords; ++i) broker.Append("t", {.value = value});
  test::Socket client(broker.address());
  client.Write("GET /records?topic=t HTTP/1.0\r\nhost: a\r\n\r\n");
  CHECK(client.ReadUntil("\r\n\r\n").find("200 OK") != std::string::npos);
  const bool is_lost = GENERATE(false, true);
  if (is_lost) broker.Reset();
  const std::string answer = client.Read(2 * kRecords * value.size());
  CHECK(json::accept(answer) == !is_lost);
  if (is_lost) CHECK(answer.ends_with("\nerror: topic t is deleted\n"));
  if (!is_lost) CHECK(json::parse(answer).size() == kRecords);
}

TEST_CASE("invalid HTTP topic requests fail with a status and a message that names the problem",
          "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("t");
  struct Wrong {
    std::string what;
    std::string body;
    int status = 0;
    std::string why;
  };
  const std::string long_value(1 << 20, 'v');
  std::string many = "[1";
  for (int i = 0; i < 10'000; ++i) many += ",1";
  for (const auto& [what, body, status, why] : std::vector<Wrong>{
           {"GET /records?topic=t&partition=1", "", 404, "partition"},
           {"GET /records?topic=__consumer_offsets", "", 403, "reserved"},
           {"GET /records", "", 400, "needs a topic"},
           {"GET /records?topic=t&from=1", "", 400, "no parameter from"},
           {"GET /records?topic=t&limit=-1", "", 400, "limit"},
           {"GET /records?topic=t&partition=4294967296", "", 400, "partition"},
           {"POST /topics/new", "", 400, "not valid JSON"},
           {"POST /topics/new", "{\"value\": ", 400, "at byte"},
           {"POST /topics/new", "7", 400, "not a JSON object"},
           {"POST /topics/new", R"({"key": "k"})", 400, "no \"value\""},
           {"POST /topics/new", R"([{"value": "a"}, {"valeu": "b"}])", 400, "record 2 of 2"},
           {"POST /topics/new", many + "]", 413, "more than 10000 records"},
           {"POST /topics/a%20b", R"({"value": "a"})", 400, "a b"},
           {"POST /topics/__acls", R"({"value": "a"})", 403, "reserved"},
           {"POST /topics/t", R"({"value": "a", "partition": 1})", 404, "partition"},
           {"POST /topics/t", "{\"value\": \"" + long_value + "\"}", 413, "max.message.bytes"},
           {"POST /topics", R"({"name": "t"})", 409, "exists"},
           {"POST /topics", R"({"name": "a b"})", 400, "a b"},
           {"POST /topics", R"({"name": "new", "partitions": 0})", 400, "partition count"},
           {"POST /topics", R"({"name": "new", "partitions": "2"})", 400, "partitions"},
           {"POST /topics", R"({"name": "new", "replicas": 2})", 400,
            "unknown field in the topic definition: replicas"},
           {"POST /topics", R"({"name": "new", "configs": {"color": "red"}})", 400, "color"},
           {"POST /topics", R"({"name": "new", "configs": {"segment.ms": null}})", 400, "segment"},
           {"POST /topics", R"({"name": "new", "configs": []})", 400, "configs"},
           {"POST /topics", R"({"name": "new", "name": "old"})", 400, "duplicate"},
           {"POST /topics", "[]", 400, "object"}}) {
    const std::string said = Ask(broker, what, body, status)["error"];
    INFO(what << ": " << said);
    CHECK(said.find(why) != std::string::npos);
  }
  CHECK(*broker.log().ListTopics() == std::vector<std::string>{"t"});
  CHECK(broker.Records("t").empty());
}

TEST_CASE("appends without a Kafka client honor max.message.bytes", "[kafka][once]") {
  TestBroker broker;
  Ask(broker, "POST /topics", R"({"name": "t", "configs": {"max.message.bytes": 20000000}})");
  const std::string value(17 << 20, 'v');  // also more than LogOptions::max_write_bytes
  const std::string record = R"({"topic": "t", "value": ")" + value + "\"}";
  broker.Append("t", {.value = value});
  Ask(broker, "POST /topics/t", record);
  Ask(broker, "POST /records.jsonl", record);
  const std::vector<Record> records = broker.Records("t");
  REQUIRE(records.size() == 3);
  for (const Record& each : records) CHECK((each.value == value));

  Ask(broker, "POST /topics", R"({"name": "small", "configs": {"max.message.bytes": 100}})");
  const std::string large = R"({"value": ")" + std::string(100, 'v') + "\"";
  Ask(broker, "POST /topics/small", R"([{"value": "v"}, )" + large + "}]", 413);
  CHECK(broker.Records("small").empty());
  Ask(broker, "POST /topics/small", large + R"(, "force": true})");
}

TEST_CASE("an HTTP append to a LogAppendTime topic has that timestamp type",
          "[kafka][not-leader]") {
  const TestBroker broker;
  Ask(broker, "POST /topics",
      R"({"name": "t", "configs": {"message.timestamp.type": "LogAppendTime"}})");
  Ask(broker, "POST /topics/t", R"({"value": "v", "timestamp": -5})");
  CHECK(broker.Records("t").at(0).timestamp == absl::FromUnixMillis(-5));
  Client client(broker.address());
  const auto fetched = client.Call<FetchResponse>(FetchFrom("t", 0, 0), 11);
  constexpr std::size_t kAttributesLowByte = 22;
  const std::string batch = fetched.topics.at(0).partitions.at(0).records.Join();
  CHECK((batch.at(kAttributesLowByte) & internal::kAppendTime) != 0);
}

TEST_CASE("TestBroker::Append and Records write and read topics from C++", "[kafka]") {
  const auto broker = *TestBroker::Start({.num_partitions = 2});
  broker->CreateTopic("orders", {.partitions = 4});
  CHECK(broker->Append("orders", {.key = "order-1", .value = "placed"}).partition == 2);
  CHECK(broker->Append("orders", {.key = "order-1", .value = "paid"}).offset == 1);
  broker->Append("orders", {.value = nullptr, .partition = 0});
  const std::vector<Record> records = broker->Records("orders");
  REQUIRE(records.size() == 3);
  CHECK_FALSE(records[0].value.has_value());
  CHECK(records[1].key == "order-1");
  CHECK(records[2].value == "paid");
  broker->Append("new", {.value = "v"});
  CHECK(broker->log().OpenTopic("new")->partitions() == 2);
}

}  // namespace eventlog::kafka
