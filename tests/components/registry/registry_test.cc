// Tests the test broker's Schema Registry. tests/system/language_packages tests it with Confluent's
// clients.
#include <nlohmann/json.hpp>
#include <string>

#include "components/registry/requests.h"
#include "eventlog/kafka_server.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

using nlohmann::json;

TEST_CASE("a schema has one id in all subjects and a version in each", "[kafka]") {
  const TestBroker broker;
  CHECK(Ask(broker, "POST /subjects/a/versions", OrderWith("x"))["id"] == 1);
  CHECK(Ask(broker, "POST /subjects/a/versions?normalize=false", OrderWith("xY"))["id"] == 2);
  CHECK(Ask(broker, "POST /subjects/a/versions", OrderWith("x"))["id"] == 1);
  CHECK(Ask(broker, "POST /subjects/b%2Fc/versions", OrderWith("xY"))["id"] == 2);
  CHECK(Ask(broker, "GET /subjects") == json({"a", "b/c"}));
  CHECK(Ask(broker, "GET /subjects?subjectPrefix=b") == json::array({"b/c"}));
  CHECK(Ask(broker, "GET /subjects/a/versions") == json({1, 2}));
  const json latest = Ask(broker, "GET /subjects/a/versions/latest");
  const std::string text = latest["schema"];
  const std::string guid = latest["guid"];
  CHECK(latest ==
        json({{"subject", "a"}, {"version", 2}, {"id", 2}, {"schema", text}, {"guid", guid}}));
  CHECK(Ask(broker, "POST /subjects/a/versions", OrderWith("xY")) ==
        json({{"id", 2}, {"version", 2}, {"guid", guid}}));
  CHECK(Ask(broker, "POST /subjects/a", OrderWith("xY")) == latest);
  CHECK(Ask(broker, "GET /schemas/ids/2?fetchMaxId=false&subject=") ==
        json({{"schema", text}, {"guid", guid}}));
  CHECK(Ask(broker, "GET /schemas/guids/" + guid) == Ask(broker, "GET /schemas/ids/2"));
  CHECK(Ask(broker, "GET /schemas/guids/" + guid + "/ids") ==
        json::parse(R"([{"context": ".", "id": 2}])"));
  CHECK(CodeOf(broker, "GET /schemas/guids/00000000-0000-0000-0000-000000000000") == 40403);
  CHECK(Ask(broker, "GET /schemas/ids/2/schema") == json::parse(text));
  CHECK(Ask(broker, "GET /schemas/ids/2/subjects") == json({"a", "b/c"}));
  CHECK(Ask(broker, "GET /schemas/ids/2/versions") ==
        json::parse(R"([{"subject": "a", "version": 2}, {"subject": "b/c", "version": 1}])"));
  CHECK(Ask(broker, "GET /schemas?latestOnly=true").size() == 2);

  Ask(broker, "POST /subjects/d/versions", R"({"schema": "\ufeff\"int\""})");
  CHECK(Ask(broker, "GET /subjects/d/versions/1")["schema"] == "\"int\"");

  CHECK(CodeOf(broker, "POST /subjects/c", OrderWith("x")) == 40401);
  CHECK(CodeOf(broker, "GET /subjects/a/versions/3") == 40402);
  CHECK(CodeOf(broker, "GET /subjects/a/versions/0") == 42202);
  CHECK(CodeOf(broker, "POST /subjects/a", OrderWith("z")) == 40403);
  CHECK(CodeOf(broker, "GET /schemas/ids/4") == 40403);
}

TEST_CASE("equivalent spellings of a schema are one version", "[kafka]") {
  const TestBroker broker;
  const auto [type, first, second, returned] =
      GENERATE(table<std::string, std::string, std::string, std::string>(
          {{"AVRO", R"({"type": "string"})", R"("string")", R"("string")"},
           {"PROTOBUF", "message A {}", "// A\nmessage A {\n}", "message A {}"}}));
  for (const std::string& text : {first, second}) {
    const json body = {{"schema", text}, {"schemaType", type}};
    CHECK(Ask(broker, "POST /subjects/a/versions", body.dump())["version"] == 1);
    CHECK(Ask(broker, "POST /subjects/a", body.dump())["schema"] == returned);
  }
}

TEST_CASE("the registry rejects invalid schemas and unsupported fields", "[kafka]") {
  const TestBroker broker;
  for (const char* const body :
       {"", "{}", R"({"schema": "{"})", R"({"schema": "\"text\""})",
        R"({"schema": "[]", "schemaType": "JSON"})", R"({"schema": " ", "schemaType": "PROTOBUF"})",
        R"({"schema": "{}", "schemaType": "XML"})",
        R"({"schema": "\"int\"", "references": [{"name": "a", "subject": "a", "version": 1}]})"}) {
    INFO(body);
    CHECK(CodeOf(broker, "POST /subjects/a/versions", body) == 42201);
  }
  for (const char* const body :
       {"{", "[]", R"({"schema": {}})", R"({"schema": "\"int\"", "references": 1})"}) {
    INFO(body);
    CHECK(CodeOf(broker, "POST /subjects/a/versions", body) == 400);
  }
  CHECK(CodeOf(broker, "POST /subjects/a%00/versions", OrderWith("x")) == 42208);
  CHECK(CodeOf(broker, "POST /subjects/a/versions", R"({"schema": "\"int\"", "version": 2})") ==
        42201);
  CHECK(CodeOf(broker, "POST /subjects/a/versions", R"({"schema": "\"int\"", "id": 7})") == 42205);
  CHECK(CodeOf(broker, "POST /subjects/a/versions",
               R"({"schema": "\"int\"", "ruleSet": {"domainRules": [{"name": "a"}]}})") == 42205);
  CHECK(Ask(broker, "GET /subjects").empty());
  CHECK(CodeOf(broker, "POST /subjects/a/versions",
               R"({"schema": "\"int\"", "references": null, "metadata": null})") == 200);
  CHECK(CodeOf(broker, "POST /subjects/a/versions",
               R"({"schema": "\"long\"", "version": 2, "ruleSet": {"domainRules": []}})") == 200);
  CHECK(CodeOf(broker, "POST /subjects/b/versions", Ask(broker, "GET /schemas/ids/1").dump()) ==
        200);
}

TEST_CASE("an invalid Avro default is rejected unless validation is turned off", "[kafka]") {
  const TestBroker broker;
  const std::string schema = json({{"schema", R"({"type": "record", "name": "Order", "fields": [
    {"name": "note", "type": "string", "default": null}]})"}})
                                 .dump();
  CHECK_THAT(Ask(broker, "POST /subjects/a/versions", schema, 422).value("message", ""),
             Catch::Contains("field note") && Catch::Contains("validateNewSchemas"));
  CHECK(CodeOf(broker, "POST /compatibility/subjects/a/versions", schema) == 42201);
  Ask(broker, "PUT /config", R"({"validateNewSchemas": false})");
  CHECK(CodeOf(broker, "POST /subjects/a/versions?normalize=true", schema) == 42201);
  CHECK(CodeOf(broker, "POST /subjects/a/versions", schema) == 200);
  Ask(broker, "PUT /config/b", R"({"normalize": true})");
  CHECK(CodeOf(broker, "POST /subjects/b/versions", schema) == 42201);
}

TEST_CASE("the compatibility level determines which earlier versions a new schema must match",
          "[kafka]") {
  const auto [level, takes] =
      GENERATE(table<std::string, std::string>({{"NONE", "+++"},
                                                {"BACKWARD", "+-+"},
                                                {"FORWARD", "++-"},
                                                {"FULL", "+--"},
                                                {"FORWARD_TRANSITIVE", "-+-"},
                                                {"FULL_TRANSITIVE", "---"}}));
  std::string taken;
  for (const char* const fields : {"z", "xyz", "x"}) {
    const TestBroker broker;
    Ask(broker, "PUT /config", R"({"compatibility": "NONE"})");
    for (const char* const old : {"xz", "Xz"})
      Ask(broker, "POST /subjects/a/versions", OrderWith(old));
    Ask(broker, "PUT /config/a", json({{"compatibility", level}}).dump());
    const bool fits = Ask(broker, "POST /compatibility/subjects/a/versions", OrderWith(fields))
                          .at("is_compatible");
    CHECK(CodeOf(broker, "POST /subjects/a/versions", OrderWith(fields)) == (fits ? 200 : 409));
    taken += fits ? "+" : "-";
  }
  CHECK(taken == takes);
}

TEST_CASE("a verbose compatibility check explains why a schema is incompatible", "[kafka]") {
  const TestBroker broker;
  const std::string check = "POST /compatibility/subjects/a/versions/latest?verbose=True";
  CHECK(Ask(broker, check, OrderWith("x"))["is_compatible"] == true);
  Ask(broker, "POST /subjects/a/versions", OrderWith("x"));
  CHECK(Ask(broker, check, OrderWith("xy"))["messages"][0] ==
        "the schema is incompatible with version 1 of a (compatibility BACKWARD): it cannot read "
        "old records: field y: it is missing from the writer's schema, and has no default");
  CHECK(Ask(broker, "GET /config")["compatibilityLevel"] == "BACKWARD");
  CHECK(CodeOf(broker, "GET /config/a") == 40408);
  CHECK(Ask(broker, "GET /config/a?defaultToGlobal=true")["compatibilityLevel"] == "BACKWARD");
  CHECK(CodeOf(broker, "PUT /config/a", R"({"compatibility": "SOME"})") == 42203);
}

TEST_CASE("a breaking or unchecked JSON Schema or Protobuf change is rejected", "[kafka]") {
  const TestBroker broker;
  const auto [type, old, breaking, compatible, unchecked] =
      GENERATE(table<std::string, std::string, std::string, std::string, std::string>(
          {{"JSON", R"({"type": "integer"})", R"({"type": "string"})", R"({"type": "number"})",
            R"({"$ref": "unknown.json"})"},
           {"PROTOBUF", "message A { optional int32 x = 1; }",
            "message A { optional string x = 1; }", "message A { optional int64 x = 1; }",
            "not Protobuf"}}));
  const auto schema = [&kind = type](const std::string& text) {
    return json({{"schema", text}, {"schemaType", kind}}).dump();
  };
  const std::string add = "POST /subjects/a/versions";
  const std::string check = "POST /compatibility/subjects/a/versions/latest";
  Ask(broker, add, schema(old));
  CHECK(Ask(broker, check, schema(breaking))["is_compatible"] == false);
  CHECK(CodeOf(broker, add, schema(breaking)) == 409);
  CHECK(Ask(broker, check, schema(compatible))["is_compatible"] == true);
  CHECK(Ask(broker, add, schema(compatible))["version"] == 2);
  CHECK(CodeOf(broker, check, schema(unchecked)) == 42201);
  const json rejected = Ask(broker, add, schema(unchecked), 422);
  CHECK(rejected["error_code"] == 42201);
  CHECK_THAT(rejected["message"].get<std::string>(),
             Catch::Contains("cannot check") && Catch::Contains("PUT /config/a"));
  Ask(broker, "PUT /config/a", R"({"compatibility": "NONE"})");
  CHECK(Ask(broker, add, schema(unchecked))["version"] == 3);
  Ask(broker, "PUT /config/a", R"({"compatibility": "BACKWARD"})");
  CHECK(Ask(broker, check, schema(unchecked))["is_compatible"] == true);
  CHECK(Ask(broker, "GET /schemas/ids/2")["schemaType"] == type);
  CHECK(CodeOf(broker, add, OrderWith("x")) == 409);
}

TEST_CASE("a breaking change in a referenced JSON Schema is rejected", "[kafka]") {
  const TestBroker broker;
  for (const std::string kind : {"integer", "string"}) {
    json body = {{"schema", json({{"type", kind}}).dump()}, {"schemaType", "JSON"}};
    Ask(broker, "POST /subjects/" + kind + "/versions", body.dump());
    body["schema"] = R"({"type": "array", "items": {"$ref": "item.json"}})";
    body["references"].push_back({{"name", "item.json"}, {"subject", kind}, {"version", 1}});
    CHECK(CodeOf(broker, "POST /subjects/a/versions", body.dump()) ==
          (kind == "integer" ? 200 : 409));
  }
}

TEST_CASE("a schema can use the named types of the schemas that it references", "[kafka]") {
  const TestBroker broker;
  Ask(broker, "POST /subjects/order/versions", OrderWith("x"));
  const std::string orders = R"({"schema": "{\"type\": \"array\", \"items\": \"Order\"}",
    "references": [{"name": "Order", "subject": "order", "version": -1}]})";
  CHECK(Ask(broker, "POST /subjects/orders/versions", orders)["id"] == 2);
  CHECK(Ask(broker, "GET /schemas/ids/2")["references"][0]["version"] == 1);
  CHECK(Ask(broker, "GET /subjects/order/versions/1/referencedby") == json::array({2}));
  CHECK(CodeOf(broker, "DELETE /subjects/order") == 42206);
  Ask(broker, "PUT /config/order", R"({"compatibility": "NONE"})");
  Ask(broker, "POST /subjects/order/versions", OrderWith("y"));
  CHECK(CodeOf(broker, "POST /subjects/orders/versions", orders) == 409);
}

// Returns an array of `items` that references version 1 of the subject "order".
std::string ArrayReferencingOrder(const json& items) {
  const json reference = {{"name", "Order"}, {"subject", "order"}, {"version", 1}};
  return json({{"schema", json({{"type", "array"}, {"items", items}}).dump()},
               {"references", json::array({reference})}})
      .dump();
}

TEST_CASE("an Avro schema with inline types matches the version that references them", "[kafka]") {
  const TestBroker broker;
  Ask(broker, "POST /subjects/order/versions", OrderWith("x"));
  const json added = Ask(broker, "POST /subjects/orders/versions", ArrayReferencingOrder("Order"));
  json resolved = Ask(broker, "GET /schemas/ids/2/schema?format=resolved");
  CHECK(resolved["items"] == Ask(broker, "GET /schemas/ids/1/schema"));
  const std::string body = json({{"schema", resolved.dump()}}).dump();
  CHECK(Ask(broker, "POST /subjects/orders", body)["id"] == 2);
  CHECK(Ask(broker, "POST /subjects/orders/versions", body) == added);
  resolved["items"]["doc"] = "changed";
  CHECK(CodeOf(broker, "POST /subjects/orders", json({{"schema", resolved.dump()}}).dump()) ==
        40403);
}

TEST_CASE("the references of a schema resolve after a reset replaced their versions", "[kafka]") {
  TestBroker broker;
  Ask(broker, "POST /subjects/order/versions", OrderWith("x"));
  Ask(broker, "POST /subjects/orders/versions", ArrayReferencingOrder("Order"));
  broker.Reset();
  CHECK(CodeOf(broker, "GET /subjects/order/versions/1") == 40401);
  CHECK(Ask(broker, "GET /subjects/order/versions/1?deleted=true")["id"] == 1);
  Ask(broker, "POST /subjects/order/versions", OrderWith("y"));
  json reference = Ask(broker, "GET /schemas/ids/2")["references"][0];
  CHECK(Ask(broker, "GET /subjects/" + reference.value("subject", "") + "/versions/" +
                        reference["version"].dump())["id"] == 1);
  CHECK(Ask(broker, "GET /subjects") == json::array({"order"}));
}

TEST_CASE("a soft-deleted schema is readable by id until it is permanently deleted", "[kafka]") {
  const TestBroker broker;
  for (const char* const fields : {"x", "xY"})
    Ask(broker, "POST /subjects/a/versions", OrderWith(fields));
  CHECK(CodeOf(broker, "DELETE /subjects/a?permanent=true") == 40405);
  CHECK(Ask(broker, "DELETE /subjects/a/versions/latest") == 2);
  CHECK(CodeOf(broker, "DELETE /subjects/a/versions/2") == 40406);
  CHECK(Ask(broker, "DELETE /subjects/a") == json::array({1}));
  CHECK(Ask(broker, "GET /subjects").empty());
  CHECK(Ask(broker, "GET /subjects/a/versions?deleted=true") == json({1, 2}));
  CHECK(CodeOf(broker, "GET /schemas/ids/1") == 200);
  CHECK(Ask(broker, "DELETE /subjects/a?permanent=true") == json({1, 2}));
  CHECK(CodeOf(broker, "GET /schemas/ids/1") == 40403);
}

TEST_CASE("Reset deletes all subjects, but schemas stay readable by their ids", "[kafka]") {
  TestBroker broker;
  Ask(broker, "POST /subjects/a/versions", OrderWith("x"));
  Ask(broker, "PUT /config", R"({"compatibility": "FULL"})");
  broker.Reset();
  CHECK(Ask(broker, "GET /subjects").empty());
  CHECK(Ask(broker, "GET /config")["compatibilityLevel"] == "BACKWARD");
  CHECK(Ask(broker, "POST /subjects/a/versions", OrderWith("y"))["id"] == 2);
  CHECK(Ask(broker, "GET /schemas/ids/1/schema?subject=a")["fields"][0]["name"] == "x");
  CHECK(Ask(broker, "GET /schemas/ids/1/versions").empty());
  CHECK(Ask(broker, "POST /subjects/b/versions", OrderWith("x"))["id"] == 1);
}

TEST_CASE("only a test broker serves the Schema Registry", "[kafka]") {
  Log log = *Log::Open({.memory = true});
  const KafkaServer server = *KafkaServer::Start(log, {});
  int status = 0;
  HttpText(server.address(), "GET /subjects", "", &status);
  CHECK(status == 404);
}

}  // namespace
}  // namespace eventlog::kafka
