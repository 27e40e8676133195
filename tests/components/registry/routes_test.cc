// The Schema Registry's query parameters, settings and error responses.
#include <nlohmann/json.hpp>
#include <string>

#include "components/registry/requests.h"
#include "eventlog/testing/test_broker.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

using nlohmann::json;

TEST_CASE("offset and limit select a page of every list in the registry", "[kafka]") {
  const TestBroker broker;
  for (const std::string name : {"a", "b", "c"}) {
    Ask(broker, "POST /subjects/" + name + "/versions", OrderWith("x"));
  }
  for (const char* const fields : {"xY", "xYZ", "xYZW"}) {
    json body = json::parse(OrderWith(fields));
    Ask(broker, "POST /subjects/a/versions", body.dump());
    body["schema"] = json({{"type", "array"}, {"items", "Order"}, {"tag", fields}}).dump();
    body["references"] = json::parse(R"([{"name": "Order", "subject": "a", "version": 1}])");
    Ask(broker, "POST /subjects/d/versions", body.dump());
  }
  for (const std::string path :
       {"/subjects", "/subjects/a/versions", "/subjects/a/versions/1/referencedby", "/schemas",
        "/schemas/ids/1/subjects", "/schemas/ids/1/versions"}) {
    const json all = Ask(broker, "GET " + path);
    REQUIRE(all.size() >= 3);
    CHECK(Ask(broker, "GET " + path + "?offset=0&limit=-1") == all);
    CHECK(Ask(broker, "GET " + path + "?offset=1&limit=1") == json::array({all[1]}));
    CHECK(Ask(broker, "GET " + path + "?offset=100") == json::array());
    CHECK(CodeOf(broker, "GET " + path + "?offset=-1") == 400);
    CHECK(CodeOf(broker, "GET " + path + "?limit=all") == 400);
  }
}

TEST_CASE("deletedOnly lists the soft-deleted subjects and versions", "[kafka]") {
  const TestBroker broker;
  Ask(broker, "POST /subjects/a/versions", OrderWith("x"));
  Ask(broker, "POST /subjects/a/versions", OrderWith("xY"));
  Ask(broker, "POST /subjects/b/versions", OrderWith("x"));
  Ask(broker, "DELETE /subjects/a/versions/1");
  Ask(broker, "DELETE /subjects/b");
  for (const std::string query : {"?deletedOnly=true", "?deleted=false&deleted_only=true"}) {
    CHECK(Ask(broker, "GET /subjects" + query) == json::array({"b"}));
    CHECK(Ask(broker, "GET /subjects/a/versions" + query) == json::array({1}));
  }
  CHECK(Ask(broker, "GET /subjects?deleted=true&subjectPrefix=:*:") == json::array({"a", "b"}));
  CHECK(Ask(broker, "GET /subjects/b/versions/1/referencedby") == json::array());
}

TEST_CASE("parameters that change the form of a schema are applied or rejected", "[kafka]") {
  const TestBroker broker;
  // The second text is a FileDescriptorProto in Base64, as Python's serializer sends it.
  for (const char* const text : {"message A {}", "IgMKAUE="}) {
    Ask(broker, "POST /subjects/a/versions",
        json({{"schema", text}, {"schemaType", "PROTOBUF"}}).dump());
  }
  CHECK(Ask(broker, "GET /schemas/ids/1?fetchMaxId=true")["maxId"] == 2);
  CHECK(Ask(broker, "GET /schemas/ids/1?format=resolved")["schema"] == "message A {}");
  CHECK(Ask(broker, "GET /schemas/ids/2?format=serialized")["schema"] == "IgMKAUE=");
  CHECK(CodeOf(broker, "GET /schemas/ids/1?format=serialized") == 42205);
  CHECK(CodeOf(broker, "GET /subjects/a/versions/1?format=ignore_extensions") == 42205);
  CHECK(CodeOf(broker, "GET /subjects/a/versions/1?findTags=PII") == 42205);
  CHECK(Ask(broker, "GET /schemas?ruleType=ENCRYPT") == json::array());
}

TEST_CASE("an update of the registry's settings changes only the fields that it names", "[kafka]") {
  const TestBroker broker;
  Ask(broker, "PUT /config", R"({"compatibility": "full"})");
  CHECK(Ask(broker, "PUT /config", R"({"normalize": true})") == json({{"normalize", true}}));
  const json global = {{"compatibilityLevel", "FULL"}, {"normalize", true}};
  CHECK(Ask(broker, "GET /config") == global);
  Ask(broker, "PUT /config/a", R"({"compatibility": "NONE"})");
  CHECK(Ask(broker, "GET /config/a?defaultToGlobal=true")["normalize"] == true);
  CHECK(Ask(broker, "DELETE /config/a") == json({{"compatibilityLevel", "NONE"}}));
  CHECK(CodeOf(broker, "DELETE /config/a") == 40401);
  CHECK(CodeOf(broker, "PUT /config", R"({"normalize": []})") == 400);
  CHECK(CodeOf(broker, "PUT /config/a", R"({"alias": "b"})") == 42205);
  CHECK(CodeOf(broker, "GET /mode/a") == 40409);
  CHECK(Ask(broker, "GET /mode/a?defaultToGlobal=true")["mode"] == "READWRITE");
}

TEST_CASE("the registry's paths can end with a slash", "[kafka]") {
  const TestBroker broker;
  Ask(broker, "POST /subjects/a/versions/", OrderWith("x"));
  CHECK(Ask(broker, "POST /compatibility/subjects/a/versions/", OrderWith("y")) ==
        json({{"is_compatible", false}}));
  CHECK(Ask(broker, "GET /config/") == Ask(broker, "GET /config"));
  CHECK(CodeOf(broker, "DELETE /subjects/a/versions/") == 405);
  CHECK(Ask(broker, "GET /subjects/") == json::array({"a"}));
}

TEST_CASE("all errors on the registry's paths have its JSON form", "[kafka]") {
  const TestBroker broker;
  for (const std::string path : {"/subjects/a/metadata", "/contexts/.a/subjects", "/exporters",
                                 "/dek-registry/v1/keks", "/v1/metadata/id"}) {
    CHECK(CodeOf(broker, "GET " + path) == 404);
  }
  CHECK(CodeOf(broker, "PUT /mode") == 405);
  CHECK(Ask(broker, "PUT /mode", "", 405).contains("message"));
  CHECK(!Ask(broker, "GET /subjectsx", "", 404).contains("error_code"));
}

}  // namespace
}  // namespace eventlog::kafka
