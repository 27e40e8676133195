// Makes one part at a time of a valid request or schema invalid.
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "components/registry/requests.h"
#include "support/catch.h"
#include "test_broker/fixtures/avro_datum.h"
#include "test_broker/registry/protobuf_parser.h"

namespace eventlog::kafka {
namespace {

using nlohmann::json;

// Returns copies of the document in which one value, at any depth, is a fraction.
std::set<std::string> WithOneWrongType(const std::string& text) {
  const json valid = json::parse(text), leaves = valid.flatten();
  std::set<std::string> documents = {"1.5"};
  for (const auto& leaf : leaves.items()) {
    for (json::json_pointer at(leaf.key()); !at.empty(); at.pop_back()) {
      json wrong = valid;
      wrong[at] = 1.5;
      documents.insert(wrong.dump());
    }
  }
  return documents;
}

int StatusOf(const TestBroker& broker, const std::string& route, const std::string& body) {
  int status = 0;
  HttpText(broker.address(), route, body, &status);
  return status;
}

TEST_CASE("every HTTP route of the test broker rejects a field of the wrong type", "[kafka]") {
  const char* const schema = R"({"schema": "[\"Order\"]", "schemaType": "AVRO",
      "references": [{"name": "Order", "subject": "a", "version": 1}]})";
  const std::pair<const char*, const char*> requests[] = {
      {"POST /subjects/b/versions", schema},
      {"POST /subjects/c/versions", R"({"schema": "\"int\"", "version": 1})"},
      {"POST /subjects/b", schema},
      {"POST /compatibility/subjects/b/versions/latest", schema},
      {"PUT /config",
       R"({"compatibility": "NONE", "normalize": true, "validateNewSchemas": true})"},
      {"PUT /config/a", R"({"compatibilityLevel": "NONE"})"},
      {"POST /faults", R"({"api": "Fetch", "topic": "t", "client_id": "c", "times": 1, "broker": 1,
          "error": "UNKNOWN_SERVER_ERROR", "delay_ms": 1, "disconnect": true})"},
      {"POST /leaders", R"({"topic": "t", "partition": 0, "broker": 1})"},
      {"POST /coordinators", R"({"key": "g", "broker": 1})"},
      {"POST /time", R"({"advance_ms": 1})"},
      {"POST /wait", R"({"topic": "t", "count": 1, "timeout_ms": 1000})"},
      {"POST /topics", R"({"name": "u", "partitions": 2.0})"},
      {"POST /records.jsonl", R"({"topic": "v", "key_schema_ids": [], "partitions": 1})"},
      {"POST /records.jsonl", R"({"subject": "d", "version": 1, "id": 9, "deleted": false,
          "guid": "", "schemaType": "AVRO", "schema": "[\"Order\", \"int\"]",
          "references": [{"name": "Order", "subject": "a", "version": 1, "id": 1}]})"}};
  TestBroker broker;
  broker.Append("t", {.value = "v"});
  Ask(broker, "POST /subjects/a/versions", OrderWith("x"));
  for (const auto& [route, valid] : requests) {
    std::set<std::string> bodies = WithOneWrongType(valid);
    json extended = json::parse(valid);
    extended["unknown"] = 1;
    if (route != std::string("POST /time")) bodies.insert(extended.dump());
    for (const std::string& body : bodies) {
      const int status = StatusOf(broker, route, body);
      CAPTURE(route, body, status);
      CHECK((status == 400 || status == 422));
    }
    Ask(broker, route, json::parse(valid).dump());
  }
  CHECK(broker.Faults().size() == 1);
}

TEST_CASE("the registry rejects unknown and invalid names in a path", "[kafka]") {
  const std::pair<const char*, int> requests[] = {
      {"GET /subjects/missing/versions", 40401},
      {"DELETE /subjects/missing", 40401},
      {"DELETE /subjects/a/versions/2", 40402},
      {"GET /subjects/a/versions/2/referencedby", 40402},
      {"POST /compatibility/subjects/a/versions/2", 40402},
      {"GET /schemas/ids/one", 40403},
      {"GET /schemas/ids/9/subjects", 40403},
      {"GET /schemas/ids/9/versions", 40403},
      {"GET /schemas/guids/none/ids", 40403},
      {"DELETE /subjects/a?permanent=true", 40405},
      {"DELETE /subjects/a/versions/1?permanent=true", 40407},
      {"DELETE /subjects/a/versions/0", 42202},
      {"POST /compatibility/subjects/a/versions/first", 42202},
      {"POST /subjects/__GLOBAL/versions", 42208},
      {"POST /subjects/__EMPTY/versions", 42208},
      {"GET /subjects?offset=first", 400}};
  const TestBroker broker;
  Ask(broker, "POST /subjects/a/versions", OrderWith("x"));
  for (const auto& [route, code] : requests) {
    CAPTURE(route);
    CHECK(CodeOf(broker, route, route[0] == 'P' ? OrderWith("x") : "") == code);
  }
  CHECK(Ask(broker, "GET /subjects") == json({"a"}));
}

constexpr char kAvroOfAllKinds[] = R"({"type": "error", "name": "R", "aliases": ["S"], "fields": [
    {"name": "a_", "aliases": ["z"], "type": "boolean", "order": "ignore"},
    {"name": "b", "type": {"type": "enum", "name": "E", "symbols": ["A", "B"]}},
    {"name": "c", "type": ["null", "bytes"], "order": "descending"},
    {"name": "d", "type": {"type": "map", "values": "int"}},
    {"name": "e", "type": {"type": "array", "items": "long"}},
    {"name": "f", "type": {"type": "fixed", "name": "F", "size": 1}}]})";

TEST_CASE("an Avro schema with an attribute of the wrong type is invalid", "[kafka]") {
  REQUIRE(ParseAvro(kAvroOfAllKinds).status() == absl::OkStatus());
  for (const std::string& text : WithOneWrongType(kAvroOfAllKinds)) {
    CAPTURE(text);
    CHECK(absl::IsInvalidArgument(ParseAvro(text).status()));
  }
}

TEST_CASE("truncated or out-of-range bytes are not an Avro datum", "[kafka]") {
  const AvroSchema schema = *ParseAvro(kAvroOfAllKinds);
  // The array has a block with a negative count, which is followed by its size.
  const std::string datum = {1, 2, 2, 2, 'x', 2, 2, 'k', 4, 0, 1, 2, 6, 0, 'f'};
  CHECK(IsAvroDatum(schema, datum));
  CHECK_FALSE(IsAvroDatum(schema, datum + "x"));
  for (std::size_t size = 0; size < datum.size(); ++size) {
    CHECK_FALSE(IsAvroDatum(schema, datum.substr(0, size)));
  }
  for (std::size_t at = 0; at < 4; ++at) {
    for (const char* number : {"\x03", "\x7e", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff"}) {
      CHECK_FALSE(IsAvroDatum(schema, std::string(datum).replace(at, 1, number)));
    }
  }
}

TEST_CASE("a Protobuf schema with a misplaced token or a long name is unchecked", "[kafka]") {
  const std::vector<std::string> tokens = absl::StrSplit(
      "package p . q ; enum E { } message M { map < K , M > a = 0X1 [ ] ; "
      "oneof o { ; E b = 2 ; } message N { } }",
      ' ');
  REQUIRE(ParseProtobuf(absl::StrJoin(tokens, " ")).status() == absl::OkStatus());
  for (std::size_t at = 0; at < tokens.size(); ++at) {
    for (const std::string& wrong : {std::string("?"), std::string(2000, 'n')}) {
      std::vector<std::string> changed = tokens;
      changed[at] = wrong;
      CAPTURE(at, wrong.size());
      CHECK(absl::IsUnimplemented(ParseProtobuf(absl::StrJoin(changed, " ")).status()));
    }
  }
}

}  // namespace
}  // namespace eventlog::kafka
