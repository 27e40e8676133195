// Loading and saving a test broker's topics and records as JSON Lines.
#include <algorithm>
#include <string>
#include <utility>

#include "components/kafka/ask.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

std::string Saved(const TestBroker& broker, const std::string& query = "") {
  int status = 0;
  std::string file = HttpText(broker.address(), "GET /records.jsonl" + query, "", &status);
  CHECK(status == 200);
  return file;
}

TEST_CASE("POST /records.jsonl creates topics and appends records", "[kafka]") {
  TestBroker broker;
  Ask(broker, "POST /records.jsonl",
      R"({"topic": "orders", "key": "order-1", "value": {"total": 1.50}, "headers": {"by": "me"}})"
      "\n\n"
      R"({"topic": "orders", "partitions": 4, "configs": {"cleanup.policy": "compact"}})"
      "\n"
      R"({"topic": "bills", "partition": 2, "value": null})"
      "\n"
      R"({"topic": "empty"})");
  CHECK(broker.log().DescribeTopic("orders")->options.cleanup_policy == CleanupPolicy::kCompact);
  const Record order = broker.Records("orders").at(0);
  CHECK(order.partition == 2);  // chosen by key among the four
  CHECK(order.value == R"({"total":1.50})");
  CHECK_THAT(Saved(broker), Catch::Contains(R"("headers":[["by","me"]])"));
  CHECK(broker.log().DescribeTopic("bills")->partitions.size() == 3);
  CHECK(!broker.Records("bills").at(0).value.has_value());
  CHECK(broker.log().DescribeTopic("empty")->partitions.size() == 1);
}

TEST_CASE("records round-trip through GET and POST /records.jsonl", "[kafka]") {
  TestBroker broker;
  CHECK(Saved(broker).empty());
  broker.CreateTopic("orders", {.partitions = 8});
  broker.Append("orders", {.key = "\xff", .value = "{ \"a\": 1 }\r\n", .partition = 3});
  broker.Append("orders", {.value = "old", .timestamp = absl::FromUnixMillis(1), .partition = 1});
  broker.Append("bills", {.value = ""});
  const std::string file = Saved(broker);
  CHECK(std::count(file.begin(), file.end(), '\n') == 4);
  CHECK(file == Saved(broker, "?topic=bills") + Saved(broker, "?topic=orders"));
  CHECK(file == Saved(broker, "?topic=bills&topic=orders"));
  Ask(broker, "GET /records.jsonl?topic=order", "", 404);

  broker.Reset();
  Ask(broker, "POST /records.jsonl", file);
  broker.Advance(absl::Minutes(1));  // retention ignores record timestamps
  CHECK(Saved(broker) == file);
  CHECK(broker.log().DescribeTopic("orders")->partitions.size() == 8);
  Ask(broker, "POST /records.jsonl", file);
  CHECK(broker.Records("orders").size() == 4);
}

TEST_CASE("POST /records.jsonl accepts CRLF, a byte order mark and UTF-16", "[kafka]") {
  const std::string line = R"({"topic":"a","value":"b"})"
                           "\r\n";
  std::string wide = "\xff\xfe";
  for (const char letter : line + line) wide += {letter, '\0'};
  for (const std::string& file : {"\xef\xbb\xbf" + line + line, wide}) {
    const TestBroker broker;
    Ask(broker, "POST /records.jsonl", file);
    REQUIRE(broker.Records("a").size() == 2);
    CHECK(broker.Records("a")[1].value == "b");
  }
}

TEST_CASE("POST /records.jsonl reports the number of an invalid line", "[kafka]") {
  TestBroker broker;
  const auto refusal = [&broker](const std::string& line, int status = 400) -> std::string {
    return Ask(broker, "POST /records.jsonl", "{\"topic\":\"a\",\"value\":\"b\"}\n\n" + line,
               status)["error"];
  };
  const std::pair<std::string, std::string> wrong[] = {
      {R"({"topic": "a", "value": )", "invalid JSON"},
      {std::string(R"({"topic": "a", "value": "b"})") + '\0' + R"("\q": 1)", "a NUL"},
      {R"({"value": "b"})", "an object with a topic"},
      {R"([{"topic": "a", "value": "b"}])", "an object with a topic"},
      {R"({"topic": "a b", "value": "b"})", "a b"},
      {R"({"topic": "a", "valeu": "b"})", "valeu"},
      {R"({"topic": "a", "key": "b"})", "value"},
      {R"({"topic": "b", "configs": {"retention": 1}})", "retention"},
      {"{\"topic\": \"a\", \"value\": \"J\xf6rg\"}", "UTF-8"}};
  for (const auto& [line, why] : wrong) {
    CHECK_THAT(refusal(line), Catch::Contains("line 3") && Catch::Contains(why));
  }
  CHECK(broker.log().ListTopics()->empty());
  broker.CreateTopic("a");
  CHECK_THAT(refusal(R"({"topic": "a", "partitions": 2})", 409), Catch::Contains("line 3"));
  CHECK_THAT(refusal(R"({"topic": "a", "partition": 1, "value": ""})", 404),
             Catch::Contains("line 3"));
}

}  // namespace
}  // namespace eventlog::kafka
