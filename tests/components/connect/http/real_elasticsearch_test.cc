// The sink against a real Elasticsearch server. One test case, because the server starts slowly.

#include "components/connect/http/elasticsearch_server.h"
#include "components/connect/http/killed_program.h"
#include "eventlog/elasticsearch_sink.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

const absl::Time kTime = absl::FromUnixMillis(7);

// Returns the documents of an index by ID.
std::map<std::string, nlohmann::json> Documents(const ElasticsearchServer& server,
                                                const std::string& index) {
  server.Call("POST", "/" + index + "/_refresh");
  std::map<std::string, nlohmann::json> documents;
  const auto found = server.Call("GET", "/" + index + "/_search?version=true&size=10000");
  for (const auto& hit : found["hits"]["hits"]) documents[hit["_id"]] = hit;
  return documents;
}

void TryValues(const ElasticsearchServer& server, bool by_key) {
  Log log = *Log::Open({.memory = true});
  const Topic topic = *log.OpenTopic("stock", {.key_index = true});
  const std::vector<ProducerRecord> records = {
      {.key = "a", .value = "{\"n\": 1}", .timestamp = kTime},
      {.key = "b", .value = "{\"n\": 2}"},
      {.key = "c", .value = "{\"n\": \"text\"}"},
      {.key = "a", .value = "{\n\"n\": 3}"},
      {.key = "b", .value = nullptr}};
  REQUIRE(topic.AppendAll(records).ok());
  const std::string index = by_key ? "newest" : "all";
  for (const std::string name : {"first", "again"}) {  // the second run sends everything again
    Connector connector = *Connector::Start(
        log, ElasticsearchSink({.url = server.url(), .index = index, .by_key = by_key}),
        {.name = name, .topics = {"stock"}, .dead_letter_topic = "refused"});
    REQUIRE(connector.CatchUp(absl::Seconds(60)).ToString() == "OK");
    CHECK(connector.Describe().dead_letters == (by_key ? 1 : 2));
  }
  auto documents = Documents(server, index);
  if (!by_key) {
    CHECK(documents.size() == 3);
    return;
  }
  REQUIRE(documents.size() == 1);
  CHECK(documents["a"]["_source"]["n"] == 3);
  CHECK(documents["a"]["_version"] == 3);
}

// Uses the same indexes from a second log, whose offsets are lower than those of the first.
void TryOtherLog(const ElasticsearchServer& server) {
  Log log = *Log::Open({.memory = true});
  const Topic topic = *log.OpenTopic("stock");
  const auto append = [&](const char* key) {
    REQUIRE(topic.Append({.key = key, .value = "{\"n\": 4}", .timestamp = kTime}).ok());
  };
  const auto start = [&](const std::string& index) {
    return *Connector::Start(
        log, ElasticsearchSink({.url = server.url(), .index = index, .by_key = index == "newest"}),
        {.name = index, .topics = {"stock"}});
  };
  append("a");
  REQUIRE(start("all").CatchUp(absl::Seconds(60)).ToString() == "OK");
  CHECK(Documents(server, "all").size() == 4);
  Connector connector = start("newest");
  REQUIRE(Eventually([&] { return !connector.Describe().error.ok(); }));
  CHECK_THAT(connector.Describe().error.ToString(),
             Catch::Contains("offset 0, because its document in the index newest has version 3"));
  for (const char* key : {"x", "y", "a"}) append(key);
  REQUIRE(connector.CatchUp(absl::Seconds(60)).ToString() == "OK");
  CHECK(Documents(server, "newest")["a"]["_source"]["n"] == 4);
}

struct Request {
  std::string method;
  std::string path;
  std::string body = "";
};

// While an index rejects all documents, records are retried instead of becoming dead letters.
void TryNotReady(const ElasticsearchServer& server, const std::string& topic, const Request& repair,
                 const std::string& why) {
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.OpenTopic(topic)->Append({.value = "{\"n\": 1}"}).ok());
  Connector connector = *Connector::Start(log, ElasticsearchSink({.url = server.url()}),
                                          {.name = "search",
                                           .topics = {topic},
                                           .dead_letter_topic = "refused",
                                           .retry_backoff = absl::Milliseconds(100)});
  CHECK_THAT(connector.CatchUp(absl::Seconds(3)).ToString(), Catch::Contains(why));
  server.Call(repair.method, repair.path, repair.body);
  REQUIRE(connector.CatchUp(absl::Seconds(60)).ToString() == "OK");
  CHECK(connector.Describe().dead_letters == 0);
  CHECK(Documents(server, topic).size() == 1);
}

void TryNotReady(const ElasticsearchServer& server) {
  server.Call("PUT", "/closed");
  server.Call("POST", "/closed/_close");
  TryNotReady(server, "closed", {"POST", "/closed/_open"}, "index_closed_exception");

  server.Call("PUT", "/rolled-1", R"({"aliases": {"rolled": {"is_write_index": false}}})");
  TryNotReady(server, "rolled", {"POST", "/_aliases", R"({"actions": [{"add":
                  {"index": "rolled-1", "alias": "rolled", "is_write_index": true}}]})"},
              "no write index");

  server.Call("PUT", "/_index_template/streams",
              R"({"index_patterns": ["stream"], "data_stream": {}, "priority": 500})");
  TryNotReady(server, "stream", {"DELETE", "/_index_template/streams"},
              "an index template makes stream a data stream");

  const auto limit = [](const std::string& shards) {
    return Request{"PUT", "/_cluster/settings",
                   R"({"persistent": {"cluster.max_shards_per_node": )" + shards + "}}"};
  };
  server.Call(limit("1").method, limit("1").path, limit("1").body);
  TryNotReady(server, "full", limit("null"), "this action would add");
}

}  // namespace

TEST_CASE("a real Elasticsearch server stores each record once despite kills", "[elasticsearch]") {
  const ElasticsearchServer server;
  TryValues(server, /*by_key=*/false);
  TryValues(server, /*by_key=*/true);
  TryOtherLog(server);
  TryNotReady(server);
  const TempDir directory;
  const RecordOffsets records =
      KillSinkProgram("elasticsearch", server.url(), directory / "log", /*kills=*/10);
  RecordOffsets documents;
  for (const auto& [id, document] : Documents(server, "clicks")) {
    documents.emplace(std::stoi(id.substr(id.find('-') + 1)), document["_version"]);
  }
  CHECK(documents == records);
}

}  // namespace eventlog::test
