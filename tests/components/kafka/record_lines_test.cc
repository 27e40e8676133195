// Loading and saving a test broker's topics and records as JSON Lines.
#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "client/handle_access.h"
#include "components/kafka/ask.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"
#include "support/environment.h"
#include "test_broker/fixtures/avro_datum.h"
#include "test_broker/fixtures/fixture_loader.h"
#include "text/hex.h"

namespace eventlog::kafka {
namespace {

std::string Saved(const TestBroker& broker, const std::string& query = "") {
  int status = 0;
  std::string file = HttpText(broker.address(), "GET /records.jsonl" + query, "", &status);
  CHECK(status == 200);
  return file;
}

// Registers an Avro record whose fields have these types, and returns the response.
nlohmann::json RegisterRecord(const TestBroker& broker, const std::string& subject,
                              const std::string& name,
                              const std::vector<std::string>& types = {"long", "long"},
                              const nlohmann::json& references = nlohmann::json::array()) {
  nlohmann::json schema = {{"type", "record"}, {"name", name}};
  for (const std::string& type : types) {
    const std::string field = "f" + std::to_string(schema["fields"].size());
    schema["fields"].push_back({{"name", field}, {"type", type}});
  }
  const nlohmann::json body = {{"schema", schema.dump()}, {"references", references}};
  return Ask(broker, "POST /subjects/" + subject + "/versions", body.dump());
}

// Returns the payload with the ID of a registered schema. The default payload is two Avro longs.
std::string WithSchemaId(const nlohmann::json& schema,
                         const std::string& payload = "\x06\x9e\x1f") {
  return std::string(4, '\0') + static_cast<char>(schema["id"].get<int>()) + payload;
}

// Returns the name of the schema that a deserializer would read this data with.
std::string SchemaNameOf(const TestBroker& broker, const std::optional<std::string>& data) {
  const auto found = Ask(broker, "GET /schemas/ids/" + std::to_string(int{data.value().at(4)}));
  return nlohmann::json::parse(found.at("schema").get<std::string>())["name"];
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
  CHECK(file == Saved(broker, "?topic=bills&topic=orders&topic=bills"));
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
      {std::string(R"({"topic": "a", "value": "b"})") + '\0' + R"("\q": 1)", "unexpected NUL byte"},
      {R"({"value": "b"})", "an object with a topic"},
      {R"([{"topic": "a", "value": "b"}])", "an object with a topic"},
      {R"({"topic": "a b", "value": "b"})", "a b"},
      {R"({"topic": "a", "valeu": "b"})", "valeu"},
      {R"({"topic": "a", "key": "b"})", "value"},
      {R"({"topic": "b", "configs": {"retention": 1}})", "retention"},
      {R"({"topic": "a", "value": "b", "value": "c"})", "duplicate"},
      {R"({"subject": "s", "schema": "\"int\"", "id": 1, "id": 2})", "duplicate"},
      {R"({"topic": "b", "value_schema_ids": [1]})", "no earlier line"},
      {R"({"topic": "a", "value": "b", "force": 1})", "force"},
      {R"({"subject": "s", "schema": "{}"})", "type"},
      {R"({"subject": "s", "schema": "\"int\"", "verison": 1})", "verison"},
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

TEST_CASE("a rejected fixture changes no topic, record or subject", "[kafka]") {
  const TestBroker broker;
  const std::string valid = R"({"subject": "s", "schema": "\"int\""}
    {"topic": "a", "value": "kept?"}
    {"topic": "b", "configs": {"cleanup.policy": "compact", "max.message.bytes": 100}}
  )";
  Ask(broker, "POST /records.jsonl", valid + R"({"topic": "b", "value": "no key"})", 400);
  Ask(broker, "POST /records.jsonl", valid + R"({"subject": "t", "schema": "?"})", 400);
  Ask(broker, "POST /records.jsonl", valid + R"({"topic": "b", "partitions": 2})", 409);
  Ask(broker, "POST /records.jsonl",
      valid + R"({"topic": "b", "value": ")" + std::string(100, 'v') + "\"}", 400);
  CHECK(Saved(broker).empty());
}

TEST_CASE("max.message.bytes does not limit the records of a fixture", "[kafka]") {
  const TestBroker broker;
  const std::string value(2 << 20, 'v');
  Ask(broker, "POST /records.jsonl",
      R"({"topic": "lowered", "configs": {"max.message.bytes": 100}}
         {"topic": "lowered", "value": ")" +
          value.substr(0, 5000) + R"("}
         {"topic": "default", "value": ")" +
          value + "\"}");
  CHECK(broker.Records("lowered").at(0).value == value.substr(0, 5000));
  CHECK((broker.Records("default").at(0).value == value));
  CHECK(Saved(broker).find("force") == std::string::npos);
}

TEST_CASE("the last value of a repeated field defines a fixture's topic", "[kafka]") {
  TestBroker broker;
  Ask(broker, "POST /records.jsonl",
      R"({"topic": "a", "partitions": 2, "partitions": 3, )"
      R"("configs": {"cleanup.policy": "delete", "cleanup.policy": "compact"}})");
  const TopicDescription topic = *broker.log().DescribeTopic("a");
  CHECK(topic.partitions.size() == 3);
  CHECK(topic.options.cleanup_policy == CleanupPolicy::kCompact);
}

TEST_CASE("a fixture may define an existing topic unless it contradicts it", "[kafka]") {
  TestBroker broker;
  broker.CreateTopic("bills", {.partitions = 2, .cleanup_policy = CleanupPolicy::kCompact});
  Ask(broker, "POST /records.jsonl", R"({"topic": "bills"}
    {"topic": "bills", "partitions": 2, "configs": {"cleanup.policy": "compact"}}
    {"topic": "bills", "configs": {"max.message.bytes": 1048588, "key.index": false}})");
  const std::string error =
      Ask(broker, "POST /records.jsonl",
          R"({"topic": "bills", "partitions": 3, "configs": {"cleanup.policy": "delete"}})",
          409)["error"];
  CHECK(error ==
        "line 1: topic bills already exists, and its partition count is 2, not 3; its "
        "cleanup.policy is 'compact', not 'delete'");
}

TEST_CASE("a fixture replaces a placeholder that it defines or that has too few partitions",
          "[kafka]") {
  TestBroker broker;
  const auto& engine = internal::HandleAccess::State(broker.log());
  TopicFinder finder(engine.get());
  PlaceholderTopics placeholders(engine.get(), &finder);
  const internal::TopicConfig two = {.partitions = 2};
  placeholders.Create({{"defined", two}, {"grown", two}, {"kept", two}});
  FixtureLoader loader(engine, {.partitions = 1}, &placeholders);
  const std::string file = R"({"topic": "defined", "partitions": 3}
    {"topic": "grown", "partition": 3, "value": ""}
    {"topic": "kept", "value": ""})";
  REQUIRE(loader.Prepare(file).ok());
  REQUIRE(loader.Store().ok());
  CHECK(broker.log().OpenTopic("defined")->partitions() == 3);
  CHECK(broker.log().OpenTopic("grown")->partitions() == 4);
  CHECK(broker.log().OpenTopic("kept")->partitions() == 2);
}

TEST_CASE("records that break their topic's current rules are saved and loaded", "[kafka]") {
  TestBroker broker;
  broker.Append("t", {.value = "no key"});
  broker.Append("t", {.key = "large", .value = std::string(2000, 'v')});
  broker.Append("t", {.key = "small", .value = "v"});
  TopicOptions stricter = {.cleanup_policy = CleanupPolicy::kCompact};
  REQUIRE(SetConfig(&stricter, "kafka.max.message.bytes", "1000").ok());
  REQUIRE(broker.log().AlterTopic("t", stricter).ok());
  const std::string file = Saved(broker);
  const TestBroker other;
  Ask(other, "POST /records.jsonl", absl::StrReplaceAll(file, {{R"(,"force":true)", ""}}), 400);
  Ask(other, "POST /records.jsonl", file);
  CHECK(other.Records("t").size() == 3);
  CHECK(Saved(other) == file);
}

TEST_CASE("loading keeps free schema IDs and rewrites those that are taken", "[kafka]") {
  TestBroker broker;
  const auto order = RegisterRecord(broker, "orders-value", "Order");
  const auto key = RegisterRecord(broker, "orders-key", "Key");
  RegisterRecord(broker, "unused", "Unused");
  broker.Append("orders", {.key = WithSchemaId(key), .value = WithSchemaId(order)});
  CHECK_THAT(Saved(broker, "?topic=orders"), !Catch::Contains("Unused"));

  const TestBroker other;
  RegisterRecord(other, "refunds-value", "Refund");
  Ask(other, "POST /records.jsonl", Saved(broker));
  const Record loaded = other.Records("orders").at(0);
  CHECK(loaded.key == WithSchemaId(key));
  CHECK(SchemaNameOf(other, loaded.key) == "Key");
  CHECK(SchemaNameOf(other, loaded.value) == "Order");
  CHECK(loaded.value.value().substr(5) == "\x06\x9e\x1f");
  CHECK(Ask(other, "GET /subjects").size() == 4);
}

TEST_CASE("loading rewrites schema IDs only in data that a serializer wrote", "[kafka]") {
  TestBroker broker;
  const auto order = RegisterRecord(broker, "orders-value", "Order");
  const auto event = RegisterRecord(broker, "Event", "Event");
  const std::string longer = "\x86\x01\x9e\x1f";
  const std::string in_header = WithSchemaId(order, "");
  // As a long, WithSchemaId(order) is 17,210,911.
  broker.Append("orders", {.key = WithSchemaId(order), .value = WithSchemaId(order)});
  broker.Append("orders-count", {.value = WithSchemaId(order)});
  broker.Append("longs", {.value = WithSchemaId(event, std::string(3, '\0'))});
  broker.Append("structs", {.value = WithSchemaId(order, "1234567")});
  broker.Append("orders.DLT", {.value = "not Avro"});
  broker.Append("orders.DLT", {.value = WithSchemaId(order)});
  broker.Append("failed", {.value = WithSchemaId(order),
                           .headers = {{"kafka_dlt-original-topic", "orders"}}});
  broker.Append("copies", {.value = WithSchemaId(order, longer)});
  broker.Append("events", {.value = WithSchemaId(event)});
  broker.Append("headers",
                {.value = WithSchemaId(order), .headers = {{"__value_schema_id", in_header}}});

  const TestBroker other;
  RegisterRecord(other, "a", "A");
  RegisterRecord(other, "b", "B");
  Ask(other, "POST /records.jsonl", Saved(broker));
  for (const char* const topic : {"orders", "orders.DLT", "failed", "copies"}) {
    INFO(topic);
    CHECK(SchemaNameOf(other, other.Records(topic).back().value) == "Order");
  }
  CHECK(SchemaNameOf(other, other.Records("events").at(0).value) == "Event");
  const Record with_header = other.Records("headers").at(0);
  CHECK(SchemaNameOf(other, std::string((*with_header.headers.view().begin()).value.view())) ==
        "Order");
  CHECK(other.Records("orders").at(0).key == WithSchemaId(order));
  for (const char* const topic : {"orders-count", "longs", "structs", "headers"}) {
    INFO(topic);
    CHECK(other.Records(topic).at(0).value == broker.Records(topic).at(0).value);
  }
}

TEST_CASE("IsAvroDatum accepts a complete value, and no shorter or longer data", "[kafka]") {
  const std::pair<std::string, std::string> values[] = {
      {R"("boolean")", "01"},
      {R"("double")", "0102030405060708"},
      {R"(["null", "string"])", "02046869"},
      {R"({"type": "enum", "name": "E", "symbols": ["A", "B"]})", "02"},
      {R"({"type": "fixed", "name": "F", "size": 2})", "ffff"},
      {R"({"type": "array", "items": "long"})", "04029e1f01020600"},
      {R"({"type": "map", "values": "float"})", "02026b0102030400"}};
  for (const auto& [text, hex] : values) {
    INFO(text);
    const AvroSchema schema = *ParseAvro(text);
    const std::string bytes = *text::BytesFromHex(hex);
    CHECK(IsAvroDatum(schema, bytes));
    CHECK(!IsAvroDatum(schema, bytes + '\0'));
    CHECK(!IsAvroDatum(schema, bytes.substr(0, bytes.size() - 1)));
  }
  CHECK(!IsAvroDatum(*ParseAvro(R"({"type": "array", "items": "null"})"),
                     *text::BytesFromHex("feffffffffffffff7f00")));
}

TEST_CASE("a fixture carries referenced schemas, and rewrites a GUID that changes", "[kafka]") {
  TestBroker broker;
  RegisterRecord(broker, "money", "Money");
  const auto references =
      nlohmann::json::parse(R"([{"name": "Money", "subject": "money", "version": 1}])");
  const auto header_of = [](const nlohmann::json& schema) {
    const std::string guid = schema.at("guid");
    return "\x01" + *text::BytesFromHex(absl::StrReplaceAll(guid, {{"-", ""}}));
  };
  const std::string header =
      header_of(RegisterRecord(broker, "Bill", "Bill", {"Money"}, references));
  broker.Append("bills", {.value = "\x06\x06", .headers = {{"__value_schema_id", header}}});

  const TestBroker other;
  RegisterRecord(other, "money", "Money", {"string"});
  Ask(other, "POST /records.jsonl", Saved(broker, "?topic=bills"));
  const nlohmann::json bill = Ask(other, "GET /subjects/Bill/versions/1");
  CHECK(bill.at("references").at(0).at("version") == 2);
  CHECK(header_of(bill) != header);
  const Record loaded = other.Records("bills").at(0);
  CHECK((*loaded.headers.view().begin()).value.view() == header_of(bill));
}

TEST_CASE("a fixture carries a schema from before a reset without listing its subject", "[kafka]") {
  TestBroker broker;
  const auto order = RegisterRecord(broker, "orders-value", "Order");
  broker.Reset();
  broker.Append("orders", {.value = WithSchemaId(order)});
  const TestBroker other;
  RegisterRecord(other, "refunds-value", "Refund");
  Ask(other, "POST /records.jsonl", Saved(broker));
  CHECK(SchemaNameOf(other, other.Records("orders").at(0).value) == "Order");
  CHECK(Ask(other, "GET /subjects") == nlohmann::json::array({"refunds-value"}));
}

TEST_CASE("a fixture keeps the versions of a schema that was deleted and registered again",
          "[kafka]") {
  const TestBroker broker;
  RegisterRecord(broker, "s", "R", {"int"});
  RegisterRecord(broker, "s", "R", {"long"});
  Ask(broker, "DELETE /subjects/s/versions/1");
  Ask(broker, "PUT /config", R"({"compatibility": "NONE"})");
  RegisterRecord(broker, "s", "R", {"int"});
  const std::string file = Saved(broker);
  const TestBroker other;
  for (int load = 0; load < 2; ++load) {
    Ask(other, "POST /records.jsonl", file);
    CHECK(Ask(other, "GET /subjects/s/versions") == nlohmann::json({2, 3}));
    CHECK(Saved(other) == file);
  }
}

TEST_CASE("a fixture does not add a version for a schema that its subject has", "[kafka]") {
  const TestBroker broker;
  Ask(broker, "POST /subjects/s/versions", R"({"schema": "\"int\""})");
  Ask(broker, "POST /records.jsonl", R"({"subject": "s", "version": 5, "schema": "\"int\""})");
  CHECK(Ask(broker, "GET /subjects/s/versions") == nlohmann::json::array({1}));
}

TEST_CASE("a chain of 200 schema references is saved, and a longer one is rejected", "[kafka]") {
  const auto line = [](int level) {
    nlohmann::json fields = {
        {"subject", std::to_string(level)}, {"schemaType", "JSON"}, {"schema", "{}"}};
    if (level > 0) {
      fields["references"].push_back({{"name", "a"}, {"subject", std::to_string(level - 1)}});
    }
    return fields.dump() + "\n";
  };
  std::string file;
  for (int level = 0; level <= 200; ++level) file += line(level);
  const TestBroker broker;
  Ask(broker, "POST /records.jsonl", file);
  Ask(broker, "POST /records.jsonl", Saved(broker));
  CHECK_THAT(Ask(broker, "POST /records.jsonl", line(201), 400).value("error", ""),
             Catch::Contains("more than 200 levels"));
}

TEST_CASE("concatenated fixtures may use one schema ID for different schemas", "[kafka]") {
  std::string file;
  for (const char* const name : {"First", "Second"}) {
    TestBroker broker;
    broker.Append("t", {.value = WithSchemaId(RegisterRecord(broker, "t-value", name))});
    file += Saved(broker);
  }
  const TestBroker broker;
  Ask(broker, "POST /records.jsonl", file);
  CHECK(SchemaNameOf(broker, broker.Records("t").at(0).value) == "First");
  CHECK(SchemaNameOf(broker, broker.Records("t").at(1).value) == "Second");
}

template <typename T>
T PickOneOf(const std::vector<T>& choices, std::mt19937_64* random) {
  return choices[(*random)() % choices.size()];
}

// Returns null, data that is special in JSON or looks like a schema ID, or random bytes.
std::optional<std::string> RandomFixtureData(std::mt19937_64* random) {
  std::string bytes((*random)() % 20, '\0');
  for (char& byte : bytes) byte = static_cast<char>((*random)());
  return PickOneOf<std::optional<std::string>>(
      {std::nullopt, "", "null", R"({"base64":"YQ=="})", " [ 18446744073709551617, 1e400 ]\r\n",
       "\xef\xbb\xbf\"\\", "\xed\xa0\x80", std::string("\0\0\0\0\1\0\0\0", 8), bytes, bytes},
      random);
}

Record RandomFixtureRecord(std::mt19937_64* random) {
  using Limits = std::numeric_limits<int64_t>;
  const auto time_ms = PickOneOf<int64_t>(
      {Limits::min(), -1, 0, 1'700'000'000'123, Limits::max(), static_cast<int64_t>((*random)())},
      random);
  Record record = {.timestamp = absl::FromUnixMillis(time_ms),
                   .key = RandomFixtureData(random),
                   .value = RandomFixtureData(random)};
  for (uint64_t left = (*random)() % 4; left > 0; --left) {
    const std::string name = RandomFixtureData(random).value_or("repeated");
    const std::optional<std::string> value = RandomFixtureData(random);
    record.headers.Add(name, value.has_value() ? BytesView(*value) : BytesView());
  }
  return record;
}

// Returns the record's contents in a form that is independent of the JSON format.
std::string FixtureContents(const Record& record) {
  const auto hex = [](BytesView bytes) {
    return bytes.is_null() ? "null " : absl::BytesToHexString(std::string(bytes.view())) + " ";
  };
  const ProducerRecord parts = record;
  std::string text = std::to_string(absl::ToUnixMillis(record.timestamp)) + " " + hex(parts.key) +
                     hex(parts.value);
  for (const Header& header : parts.headers) text += hex(header.key) + hex(header.value);
  return text;
}

TEST_CASE("random topics and records keep their contents when they are saved and loaded",
          "[kafka]") {
  const uint64_t seed = test::FromEnvironment("EVENTLOG_SEED", 1) + GENERATE(range(0U, 20U));
  INFO("seed " << seed);
  std::mt19937_64 random(seed);
  TestBroker broker;
  std::map<std::pair<std::string, int32_t>, std::vector<std::string>> expected;
  const std::vector<std::string> topics = {"a", "b", "c"};
  for (const std::string& topic : topics) {
    const auto configs = PickOneOf<std::string>(
        {"{}", R"({"message.timestamp.type": "LogAppendTime", "compression.type": "zstd"})",
         R"({"retention.ms": 86400000, "segment.bytes": 1000, "kafka.own": "x"})",
         R"({"cleanup.policy": "", "retention.bytes": 0, "min.cleanable.dirty.ratio": 0.25})"},
        &random);
    const uint64_t partitions = 1 + random() % 3;
    const nlohmann::json definition = {
        {"name", topic}, {"partitions", partitions}, {"configs", nlohmann::json::parse(configs)}};
    Ask(broker, "POST /topics", definition.dump());
    for (uint64_t left = random() % 4 * 10; left > 0; --left) {
      const Record record = RandomFixtureRecord(&random);
      ProducerRecord placed = record;
      placed.partition = static_cast<int32_t>(random() % partitions);
      broker.Append(topic, placed);
      expected[{topic, placed.partition}].push_back(FixtureContents(record));
    }
  }
  const std::string file = Saved(broker);
  const auto other = *TestBroker::Start({.num_partitions = 5});
  RegisterRecord(*other, "a-value", "Other");
  Ask(*other, "POST /records.jsonl", file);
  decltype(expected) loaded;
  for (const std::string& topic : topics) {
    const TopicDescription before = *broker.log().DescribeTopic(topic);
    const TopicDescription after = *other->log().DescribeTopic(topic);
    CHECK(after.partitions.size() == before.partitions.size());
    CHECK(after.options.retention == before.options.retention);
    CHECK(std::is_permutation(after.options.configs.begin(), after.options.configs.end(),
                              before.options.configs.begin(), before.options.configs.end()));
    for (const Record& record : other->Records(topic)) {
      loaded[{topic, record.partition}].push_back(FixtureContents(record));
    }
  }
  CHECK(loaded == expected);
}

TEST_CASE("a fixture with a timestamp in seconds is loaded with a warning", "[kafka]") {
  const TestBroker broker;
  const auto load = [&broker](const std::string& time) {
    return Ask(broker, "POST /records.jsonl", R"({"topic": "t", "value": "v", )" + time + "}");
  };
  CHECK_THAT(load(R"("timestamp": 1772600767)").value("warning", ""),
             Catch::Contains("line 1") && Catch::Contains("looks like seconds"));
  CHECK(load(R"("timestamp_ms": 1772600767)").empty());
  CHECK(load(R"("timestamp": 1772600767000)").empty());
  CHECK(broker.Records("t").at(0).timestamp == absl::FromUnixMillis(1'772'600'767));
}

}  // namespace
}  // namespace eventlog::kafka
