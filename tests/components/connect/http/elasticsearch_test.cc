// Tests of the Elasticsearch sink's requests and response handling. The index is a mock that
// follows the rules of the real one, which real_elasticsearch_test.cc verifies.
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "components/connect/http/killed_program.h"
#include "components/connect/http/mock_server.h"
#include "eventlog/elasticsearch_sink.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using nlohmann::json;

// Stores documents by ID with external versioning, as Elasticsearch does. The field "n" accepts
// only numbers.
class MockIndex {
 public:
  std::optional<MockServer::Response> Response(const MockServer::Request& request) {
    const std::lock_guard lock(mutex_);
    if (request.body == "\n") {
      return MockServer::Response{400,
                                  R"({"error":{"type":"action_request_validation_exception"}})"};
    }
    if (!absl::StrContains(request.target, "/_bulk")) return MockServer::Response{403, "{}"};
    last = request;
    if (next.has_value()) return *std::exchange(next, std::nullopt);
    json items = json::array();
    std::istringstream lines(request.body);
    for (std::string line; std::getline(lines, line);) {
      const json action = json::parse(line);
      const std::string kind = action.begin().key();
      const json& to = action.begin().value();
      json document;
      if (kind == "index") {
        // Catch2 assertions are allowed only on the main thread.
        if (!std::getline(lines, line)) return MockServer::Response{400, "{}"};
        document = json::parse(line);
      }
      items.push_back({{kind, Store(to["_index"], to["_id"], to["version"], document)}});
    }
    return MockServer::Response{200, json{{"items", items}}.dump()};
  }
  std::size_t size() {
    const std::lock_guard lock(mutex_);
    return documents.size();
  }
  // Returns a copy of the documents. Safe while the server is handling requests.
  auto Copy() {
    const std::lock_guard lock(mutex_);
    return documents;
  }
  // Safe while the server is handling requests.
  void SetVersion(const std::string& id, int64_t version) {
    const std::lock_guard lock(mutex_);
    documents[id].first = version;
  }

  std::map<std::string, std::pair<int64_t, json>> documents;  // versions and documents
  std::vector<std::string> indexes;                           // one for each document that was sent
  std::optional<MockServer::Response> next;                   // overrides the next response
  MockServer::Request last;

 private:
  json Store(const std::string& index, const std::string& id, int64_t version,
             const json& document) {
    indexes.push_back(index);
    if (document.contains("n") && !document["n"].is_number()) {
      return {{"status", 400},
              {"error", {{"type", "document_parsing_exception"}, {"reason", "field [n]"}}}};
    }
    const auto known = documents.find(id);
    if (known != documents.end() && known->second.first >= version) {
      const std::string reason = "[" + id + "]: version conflict, current version [" +
                                 std::to_string(known->second.first) +
                                 "] is higher or equal to the one provided [" +
                                 std::to_string(version) + "]";
      return {{"status", 409},
              {"error", {{"type", "version_conflict_engine_exception"}, {"reason", reason}}}};
    }
    documents[id] = {version, document};
    return {{"status", document.is_null() ? 404 : 201}};
  }

  std::mutex mutex_;
};

struct Search {
  Search() { topic = *log.OpenTopic("clicks", {.key_index = true}); }
  void Append(const std::vector<ProducerRecord>& records) const {
    REQUIRE(topic.AppendAll(records).ok());
  }
  Connector Start(ElasticsearchSinkOptions options = {}, const std::string& dead_letters = "") {
    options.url = server.url();
    return *Connector::Start(log, ElasticsearchSink(options),
                             {.name = "search",
                              .topics = {"clicks"},
                              .dead_letter_topic = dead_letters,
                              .retry_backoff = absl::Milliseconds(1)});
  }
  // Waits until CatchUp times out, and returns the error that blocks the connector.
  std::string BlockingError(Connector* connector) const {
    const absl::Status late = connector->CatchUp(absl::Milliseconds(300));
    CHECK(absl::IsDeadlineExceeded(late));
    return std::string(late.message());
  }

  MockIndex index;
  MockServer server{[this](const auto& request) { return index.Response(request); }};
  Log log = *Log::Open({.memory = true});
  Topic topic;
};

const absl::Duration kLong = absl::Seconds(60);

}  // namespace

TEST_CASE("the Elasticsearch sink indexes each record as a document", "[http_sinks]") {
  Search search;
  search.Append({{.value = "{\"n\": 1,\n \"t\": \"a\\n b\"}", .timestamp = absl::FromUnixMillis(7)},
                 {.value = "{}", .timestamp = absl::FromUnixMillis(8)}});
  Connector connector = search.Start();
  REQUIRE(connector.CatchUp(kLong).ToString() == "OK");
  REQUIRE(search.index.documents.size() == 2);
  CHECK(search.index.documents["clicks-0-0-7"] ==
        std::pair<int64_t, json>(0, json::parse(R"({"n": 1, "t": "a\n b"})")));
  CHECK(search.index.documents["clicks-0-1-8"].first == 1);
  CHECK(search.index.indexes.front() == "clicks");
}

TEST_CASE("with by_key, each Elasticsearch document holds the newest value of its record key",
          "[http_sinks]") {
  Search search;
  search.Append({{.key = "a", .value = "{\"n\":1}"},
                 {.key = "b", .value = "{\"n\":2}"},
                 {.key = "a", .value = "{\"n\":3}"},
                 {.key = "b", .value = nullptr}});
  Connector connector = search.Start({.index = "stock", .by_key = true});
  REQUIRE(connector.CatchUp(kLong).ToString() == "OK");
  CHECK(search.index.documents["a"] == std::pair<int64_t, json>(2, {{"n", 3}}));
  CHECK(search.index.documents["b"].second.is_null());
  CHECK(search.index.indexes.front() == "stock");
}

TEST_CASE("the Elasticsearch sink with by_key detects documents that another log has written",
          "[http_sinks]") {
  Search search;
  search.Append({{.key = "a", .value = "{\"n\":1}"}, {.key = "b", .value = "{\"n\":2}"}});
  search.index.documents["a"] = {100, json{{"n", 9}}};  // written by another log
  Connector connector = search.Start({.by_key = true});
  CHECK_THAT(
      search.BlockingError(&connector),
      Contains("the index contains documents from another log") &&
          Contains("ignores the records of clicks-0 up to offset 100; use a separate index"));
  CHECK(search.index.Copy()["b"].first == 1);
  // A document that this log has written itself is not an error.
  search.index.SetVersion("a", 0);
  REQUIRE(connector.Close().ok());
  REQUIRE(search.log.DeleteGroup("search").ok());
  connector = search.Start({.by_key = true});
  CHECK(connector.CatchUp(kLong).ToString() == "OK");
}

TEST_CASE("only the documents that Elasticsearch rejects become dead letters", "[http_sinks]") {
  Search search;
  search.Append({{.value = "{\"n\":1}"},
                 {.value = "{\"n\":\"text\"}"},
                 {.value = "no JSON"},
                 {.value = "[1]"},
                 {.value = nullptr},
                 {.value = "{\"n\":2}"}});
  Connector connector = search.Start({}, "refused");
  REQUIRE(connector.CatchUp(kLong).ToString() == "OK");
  CHECK(search.index.documents.size() == 2);
  CHECK(connector.Describe().dead_letters == 4);
  Consumer refused = *search.log.NewConsumer({.topics = {"refused"}});
  ConsumerRecords records;
  REQUIRE(refused.Poll(absl::ZeroDuration(), &records).ok());
  REQUIRE(records.size() == 4);
  const std::vector<std::string> reasons = {"document_parsing_exception: field [n]",
                                            "not a JSON object: at byte", "not a JSON object",
                                            "a tombstone"};
  for (std::size_t i = 0; i < reasons.size(); ++i) {
    CHECK_THAT(std::string(*records[i].headers().Last("__dlq.errors.message")),
               Contains(reasons[i]));
  }
}

TEST_CASE("with by_key, the Elasticsearch sink rejects keys that are not valid document IDs",
          "[http_sinks]") {
  Search search;
  search.Append({{.value = "{}"},
                 {.key = "\xff", .value = "{}"},
                 {.key = std::string(513, 'a'), .value = "{}"},
                 {.key = std::string(512, 'a'), .value = "{}"}});
  Connector connector = search.Start({.by_key = true}, "refused");
  REQUIRE(connector.CatchUp(kLong).ToString() == "OK");
  CHECK(connector.Describe().dead_letters == 3);
  CHECK(search.index.documents.size() == 1);
}

TEST_CASE("Elasticsearch errors that are not caused by the document are reported and retried",
          "[http_sinks]") {
  Search search;
  search.Append({{.value = "{}"}});
  const auto [response, why] = GENERATE(values<std::pair<MockServer::Response, std::string>>({
      {{401, R"({"error":{"type":"security_exception","reason":"missing credentials"}})"},
       "returned HTTP 401: security_exception: missing credentials"},
      {{400, "The plain HTTP request was sent to HTTPS port"}, "returned HTTP 400: The plain"},
      {{503, "<html>\r\n"}, "returned HTTP 503: <html>"},
      {{200, "{}"}, "returned HTTP 200"},
      {{200, R"({"items":[{"index":{"status":429,"error":{"type":"too","reason":"busy"}}}]})"},
       "returned HTTP 429: too: busy"},
      {{200, R"({"items":[{"index":{"status":400,"error":
             {"type":"invalid_index_name_exception","reason":"must be lowercase"}}}]})"},
       "must be lowercase"},
      {{200, R"({"items":[{"index":{"status":400,"error":
             {"type":"index_closed_exception","reason":"closed"}}}]})"},
       "returned HTTP 400: index_closed_exception: closed"},
      {{200, R"({"items":[{"index":{"status":400,"error":
             {"type":"illegal_argument_exception","reason":"no write index is defined"}}}]})"},
       "no write index"},
  }));
  search.index.next = response;
  Connector connector = search.Start({}, "refused");
  std::string error;
  for (int i = 0; i < 10'000 && error.empty(); ++i) {
    absl::SleepFor(absl::Microseconds(100));
    if (const auto now = connector.Describe(); !now.error.ok()) error = now.error.ToString();
    if (search.index.size() > 0) break;  // the retry has already succeeded
  }
  if (!error.empty()) CHECK_THAT(error, Contains(why));
  CHECK(connector.CatchUp(kLong).ToString() == "OK");
  CHECK(search.index.documents.size() == 1);
  CHECK(connector.Describe().dead_letters == 0);
}

TEST_CASE("the Elasticsearch sink detects an unusable server before the first record",
          "[http_sinks]") {
  const auto [response, why] = GENERATE(values<std::pair<MockServer::Response, std::string>>({
      {{401, R"({"error":{"type":"security_exception","reason":"missing credentials"}})"},
       "returned HTTP 401: security_exception: missing credentials"},
      {{200, "<html>Welcome"}, "returned HTTP 200: <html>Welcome"},
      {{400, R"({"error":"no route"})"}, "returned HTTP 400"},
  }));
  const MockServer server([&response = response](const auto& /*request*/) { return response; });
  const auto opened = ElasticsearchSink({.url = server.url()})->Open();
  CHECK_THAT(opened.status().ToString(), Contains(why));
}

TEST_CASE("the Elasticsearch password is read from its file and not shown", "[http_sinks]") {
  const TempDir directory;
  const std::string file = directory / "password";
  Search search;
  search.Append({{.value = "{}"}});
  Connector connector = search.Start({.user = "alice", .password_file = file});
  CHECK_THAT(search.BlockingError(&connector), Contains(file));
  WriteFileText(file, "secret\n");
  REQUIRE(connector.CatchUp(kLong).ToString() == "OK");
  CHECK(search.index.last.headers["authorization"] == "Basic YWxpY2U6c2VjcmV0");
}

TEST_CASE("invalid Elasticsearch sink options are rejected", "[http_sinks]") {
  Log log = *Log::Open({.memory = true});
  const auto start = [&log](const ElasticsearchSinkOptions& options) {
    const auto status =
        Connector::Start(log, ElasticsearchSink(options), {.name = "search", .topics = {"clicks"}})
            .status();
    CHECK(ReasonOf(status) == ErrorReason::kInvalidOption);
    return std::string(status.message());
  };
  for (const std::string url : {"", "search", "ftp://a", "http://alice:secret@a", "http://a?b"}) {
    const std::string why = start({.url = url});
    CHECK_THAT(why, Contains("url"));
    CHECK_THAT(why, !Contains("secret"));
  }
  CHECK_THAT(start({.user = "alice"}), Contains("password_file"));
  CHECK_THAT(start({.tls = {.certificate_file = "a"}}), Contains("private_key_file"));
}

TEST_CASE("killing the Elasticsearch sink neither loses nor duplicates documents", "[http_sinks]") {
  const TempDir directory;
  MockIndex index;
  const MockServer server(
      DropConnections([&](const auto& request) { return index.Response(request); }));
  const RecordOffsets records = KillSinkProgram("elasticsearch", server.url(), directory / "log");
  RecordOffsets documents;
  for (const auto& [id, document] : index.Copy()) {
    documents.emplace(std::stoi(id.substr(id.find('-') + 1)), document.first);
  }
  CHECK(records.size() > 300);
  CHECK(documents == records);
}

}  // namespace eventlog::test
