// Tests of the Elasticsearch sink's requests and response handling. The index is a mock that
// follows the rules of the real one, which real_elasticsearch_test.cc verifies.
#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "components/connect/http/killed_program.h"
#include "components/connect/http/mock_server.h"
#include "components/connect/systems.h"
#include "eventlog/elasticsearch_sink.h"
#include "eventlog/eventlog.h"
#include "eventlog/redrive.h"
#include "support/catch.h"
#include "support/eventually.h"
#include "support/log_files.h"
#include "support/must.h"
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
      items.push_back({{kind, Store(to, document)}});
    }
    if (fails_after_storing) return MockServer::Response{503, "{}"};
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
  // Returns the values of "n" by document ID. Safe while the server is handling requests.
  json Numbers() {
    json numbers = json::object();
    for (const auto& [id, stored] : Copy()) {
      if (!stored.second.is_null()) numbers[id] = stored.second.value("n", 0);
    }
    return numbers;
  }
  // As after index.gc_deletes.
  void ForgetDeletions() {
    const std::lock_guard lock(mutex_);
    std::erase_if(documents, [](const auto& each) { return each.second.second.is_null(); });
  }

  std::map<std::string, std::pair<int64_t, json>> documents;  // versions and documents
  std::vector<std::string> indexes;                           // one for each document that was sent
  std::optional<MockServer::Response> next;                   // overrides the next response
  MockServer::Request last;
  std::atomic<bool> fails_after_storing{false};
  std::atomic<bool> accepts_text{false};  // in "n", which is then stored as -1

 private:
  json Store(const json& action, json document) {
    const std::string id = action["_id"];
    const int64_t version = action["version"];
    indexes.push_back(action["_index"].get<std::string>());
    if (accepts_text && document.contains("n") && document["n"].is_string()) document["n"] = -1;
    if (document.contains("n") && !document["n"].is_number()) {
      return {{"status", 400},
              {"error", {{"type", "document_parsing_exception"}, {"reason", "field [n]"}}}};
    }
    const int accepts_equal = action["version_type"] == "external_gte" ? 1 : 0;
    const auto known = documents.find(id);
    if (known != documents.end() && known->second.first >= version + accepts_equal) {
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

const absl::Duration kLong = absl::Seconds(60);

struct Search {
  Search() { topic = *log.OpenTopic("clicks", {.key_index = true}); }
  // Continues with another log, and the same index.
  void Open(const LogOptions& options) {
    Must(log.Close());
    log = Must(Log::Open(options));
    topic = Must(log.OpenTopic("clicks", {.key_index = true}));
  }
  void Append(const std::vector<ProducerRecord>& records) const {
    REQUIRE(topic.AppendAll(records).ok());
  }
  Connector Start(ElasticsearchSinkOptions options = {}, const std::string& dead_letters = "") {
    options.url = server.url();
    return *Connector::Start(log, ElasticsearchSink(options),
                             {.name = "search",
                              .topics = {"clicks"},
                              .transform = transform,
                              .dead_letter_topic = dead_letters,
                              .retry_backoff = absl::Milliseconds(1)});
  }
  // Returns "OK" once all records are indexed, or else the error that blocks the connector.
  std::string Run(const ElasticsearchSinkOptions& options = {},
                  const std::string& dead_letters = "") {
    const Connector connector = Start(options, dead_letters);
    ConnectorDescription now;
    REQUIRE(Eventually([&] {
      now = connector.Describe();
      return !now.error.ok() || (now.lag == 0 && now.records + now.dead_letters > 0);
    }));
    return now.error.ToString();
  }
  void ResetTo(int64_t offset) {
    const TopicPartitionOffset next = {"clicks", 0, offset};
    Must(log.AlterOffsets("search", {&next, 1}));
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
  std::function<bool(Record&)> transform;
};

// Fills the index from a log, and then continues with a log in which the offsets from 1 on are
// unused, for each possible reason. `append` appends one record with the number `n`.
void Diverge(Search* search, const TempDir& directory, const ElasticsearchSinkOptions& options,
             const std::function<void(int n)>& append) {
  const std::string reason =
      GENERATE(as<std::string>(), "another log", "restore", "recreated topic");
  UNSCOPED_INFO(reason);
  search->Open({.directory = directory / "log"});
  append(1);
  REQUIRE(search->Run(options) == "OK");
  Must(search->log.Backup(directory / "backup"));
  for (const int n : {2, 3}) append(n);
  REQUIRE(search->Run(options) == "OK");
  if (reason == "restore") {
    Must(Log::Restore(directory / "backup", directory / "restored"));
    search->Open({.directory = directory / "restored"});
    return;
  }
  if (reason == "recreated topic") Must(search->log.DeleteTopic("clicks"));
  search->Open({.directory = directory / (reason == "another log" ? "other" : "log")});
  Must(search->topic.Append({.key = "skipped", .value = "{}"}));
  search->ResetTo(1);
}

}  // namespace

TEST_CASE("the Elasticsearch sink indexes each record as a document", "[http_sinks]") {
  Search search;
  search.Append({{.value = "{\"n\": 1,\n \"t\": \"a\\n b\"}", .timestamp = absl::FromUnixMillis(7)},
                 {.value = "{}", .timestamp = absl::FromUnixMillis(8)}});
  Connector connector = search.Start();
  REQUIRE(connector.CatchUp(kLong).ToString() == "OK");
  REQUIRE(search.index.documents.size() == 2);
  const std::string origin = "-" + Must(search.log.DescribeTopic("clicks")).topic_id + "-1";
  CHECK(search.index.documents["clicks-0-0-7" + origin] ==
        std::pair<int64_t, json>(0, json::parse(R"({"n": 1, "t": "a\n b"})")));
  CHECK(search.index.documents["clicks-0-1-8" + origin].first == 1);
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

TEST_CASE("records that share an offset and a timestamp are different Elasticsearch documents",
          "[http_sinks]") {
  const TempDir directory;
  Search search;
  const auto append = [&](int n) {
    search.Append({{.value = json{{"n", n}}.dump(), .timestamp = absl::FromUnixMillis(7)}});
  };
  Diverge(&search, directory, {}, append);
  append(4);
  REQUIRE(search.Run() == "OK");
  CHECK(search.index.size() == 4);
}

TEST_CASE("an Elasticsearch connector of 0.2.0 keeps the IDs of records from before the upgrade",
          "[http_sinks]") {
  const TempDir directory;
  Search search;
  search.Open({.directory = directory / "log"});
  const ProducerRecord record = {.value = "{}", .timestamp = absl::FromUnixMillis(7)};
  search.Append({record});
  Target target;  // has no naming scheme
  Must(Must(Connector::Start(search.log, std::make_unique<TargetTask>(&target),
                             {.name = "search", .topics = {"clicks"}}))
           .CatchUp(kLong));
  search.Append({record});  // indexed, but not committed before a crash
  search.index.documents = {{"clicks-0-0-7", {0, json::object()}},
                            {"clicks-0-1-7", {1, json::object()}}};
  search.Open({.directory = directory / "log"});
  // The first attempt indexes a new record, and then fails without a commit.
  search.Append({record});
  search.index.fails_after_storing = true;
  REQUIRE_THAT(search.Run(), Contains("HTTP 503"));
  search.index.fails_after_storing = false;
  search.Open({.directory = directory / "log"});
  REQUIRE(search.Run() == "OK");
  search.ResetTo(0);
  REQUIRE(search.Run() == "OK");
  CHECK(search.index.size() == 3);
  CHECK(search.index.Copy().rbegin()->first.starts_with("clicks-0-2-7-"));
}

TEST_CASE(
    "with by_key, the sink pauses at a value that Elasticsearch ignores for a foreign version",
    "[http_sinks]") {
  const TempDir directory;
  Search search;
  const auto append = [&](int n) { search.Append({{.key = "a", .value = json{{"n", n}}.dump()}}); };
  Diverge(&search, directory, {.by_key = true}, append);
  append(4);
  search.Append({{.key = "b", .value = "{}"}, {.key = "c", .value = "{}"}});  // pass the version
  for (int start = 0; start < 2; ++start) {
    CHECK_THAT(search.Run({.by_key = true}),
               Contains("ignores clicks-0 offset 1, because its document in the index clicks has "
                        "version 2") &&
                   Contains("Set `index` to a new index"));
  }
  search.index.documents.clear();
  REQUIRE(search.Run({.by_key = true}) == "OK");
  CHECK(search.index.Numbers()["a"] == 4);
}

TEST_CASE("with by_key, a value that reaches a foreign version replaces the document",
          "[http_sinks]") {
  const TempDir directory;
  Search search;
  const auto append = [&](int n) { search.Append({{.key = "a", .value = json{{"n", n}}.dump()}}); };
  Diverge(&search, directory, {.by_key = true}, append);
  for (const int n : {4, 5}) append(n);
  REQUIRE(search.Run({.by_key = true}) == "OK");
  CHECK(search.index.Numbers() == json{{"a", 5}});
}

TEST_CASE("with by_key, rereading a topic changes no document", "[http_sinks]") {
  Search search;
  const bool has_transform = GENERATE(false, true);
  if (has_transform) {
    search.transform = [](Record& record) {
      record.topic = "renamed";
      record.key = *record.key + "!";
      return true;
    };
  }
  search.Append({{.key = "a", .value = "{\"n\":1}"},
                 {.key = "b", .value = "{\"n\":2}"},
                 {.key = "a", .value = "{\"n\":3}"},
                 {.key = "b", .value = nullptr}});
  REQUIRE(search.Run({.by_key = true}) == "OK");
  search.ResetTo(0);
  REQUIRE(search.Run({.by_key = true}) == "OK");
  CHECK(search.index.Numbers() == json{{has_transform ? "a!" : "a", 3}});
}

TEST_CASE(
    "with by_key, a redriven dead letter neither replaces a newer value nor undoes a deletion",
    "[http_sinks]") {
  Search search;
  const std::string text = R"({"n":"text"})";
  search.Append({{.key = "updated", .value = text},
                 {.key = "deleted", .value = text},
                 {.key = "latest", .value = text},
                 {.key = "updated", .value = "{\"n\":1}"},
                 {.key = "other", .value = "{\"n\":2}"},
                 {.key = "deleted", .value = nullptr}});
  REQUIRE(search.Run({.by_key = true}, "refused") == "OK");
  Must(search.topic.DeleteRecords(0, GENERATE(0, 5)));
  search.index.ForgetDeletions();
  search.index.accepts_text = true;
  Must(
      Redrive(&search.log, {.group = "search", .dead_letter_topic = "refused", .connector = true}));
  Must(search.Start({.by_key = true}, "refused").CatchUp(kLong));
  CHECK(search.index.Numbers() == json{{"latest", -1}, {"other", 2}, {"updated", 1}});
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
