// Tests of parsing pipeline files, and of running them with the CLI.
#include "pipeline/pipeline.h"

#include <signal.h>
#include <sqlite3.h>
#include <unistd.h>

#include <future>
#include <sstream>
#include <string>

#include "components/cli/tool.h"
#include "components/connect/http/mock_server.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/paths.h"
#include "support/temp_dir.h"

namespace eventlog::pipeline {
namespace {

using Catch::Contains;
using test::TempDir;

absl::StatusOr<Pipeline> Read(const std::string& text) {
  return ParsePipeline("pipeline.toml", text);
}

std::string ErrorIn(const std::string& text) { return Read(text).status().ToString(); }

TEST_CASE("each table of a pipeline file defines a connector or HTTP topics", "[pipeline]") {
  const auto pipeline = Read(R"(
    [events]
    from = "postgres:///shop"
    table = "app.outbox"
    poll_interval = "1s"

    [changes]
    from = "mysql://reader@10.0.0.5:3307/shop"
    tables = ["orders", "stock.*"]

    [search]
    topics = ["clicks"]
    to = "elasticsearch+https://search.example:9200"
    by_key = true
    dead_letter_topic = "clicks-refused"

    [archive]
    topics = ["shop-*", "clicks"]
    to = "s3://archive/shop/"
    object_bytes = 1_000_000

    [web]
    from = "http"
    topics = ["clicks", "visits"]
    token_file = "/run/secrets/web"
  )");
  INFO(pipeline.status());
  REQUIRE(pipeline.ok());
  std::vector<std::string> names;
  for (const Plan& plan : pipeline->connectors) names.push_back(plan.name);
  CHECK(names == std::vector<std::string>{"archive", "changes", "events", "search", "web"});
  CHECK(pipeline->http_topics ==
        std::map<std::string, std::string>{{"clicks", "/run/secrets/web"},
                                           {"visits", "/run/secrets/web"}});
}

TEST_CASE("errors in a pipeline file are reported with their line numbers", "[pipeline]") {
  CHECK_THAT(ErrorIn("x = 1\n"), Contains("line 1: the key 'x' is outside of any [table]"));
  CHECK_THAT(ErrorIn("[a]\nfrom = \n"), Contains("line 2"));
  CHECK_THAT(ErrorIn("\n[a]\ntopics = ['t']\n"),
             Contains("line 2, [a]: 'from' or 'to' must be set"));
  CHECK_THAT(ErrorIn("[a]\nfrom = 'http'\nto = 's3://b'\n"), Contains("but not both"));
  CHECK_THAT(ErrorIn("[a]\nfrom = 'mysql://b:port'\n"), Contains("has no valid port"));
  CHECK_THAT(ErrorIn("[a]\nto = 'mysql://b'\n"), Contains("must begin with one of postgres:"));
  CHECK_THAT(ErrorIn("[a]\nto = 's3://b'\n"), Contains("'topics' must list"));
  CHECK_THAT(ErrorIn("[a]\ntopics = 't'\nto = 's3://b'\n"), Contains("must be a list of strings"));
  CHECK_THAT(ErrorIn("[a]\ntopics = ['t']\nto = 's3://b'\nobject_age = 5\n"),
             Contains(R"(line 4, [a]: 'object_age' must be a duration, such as "10s")"));
  CHECK_THAT(ErrorIn("[a]\ntopics = ['t']\nto = 's3://b'\nobject_byte = 5\n"),
             Contains("'object_byte' is not a known key; the valid keys are:") &&
                 Contains("object_bytes"));
  CHECK_THAT(ErrorIn("[a]\nto = 's3:b'\n"), Contains("'to' must be s3://BUCKET or"));
  CHECK_THAT(ErrorIn("# nothing yet\n"), Contains("the file has no [table]"));
  CHECK_THAT(ErrorIn("[a]\nfrom = 'http'\ntopics = ['a b']\n"),
             Contains(R"(line 3, [a]: 'topics' cannot be used: invalid topic name "a b")"));
  CHECK_THAT(ErrorIn("[a]\nfrom = 'mqtt://b:1883'\ntopic = 'a b'\n"), Contains("'topic' cannot"));
  CHECK_THAT(ErrorIn("[a]\nfrom = 'http'\ntopics = ['t']\n"
                     "[b]\nfrom = 'http'\ntopics = ['t']\ntoken_file = 'c'\n"),
             Contains("line 7, [b]: 'token_file' conflicts with an earlier table"));
}

TEST_CASE("only the first error is reported for each setting in a pipeline file", "[pipeline]") {
  const std::string errors = ErrorIn("[a]\nfrom = 'http'\ntopics = 't'\n");
  CHECK_THAT(errors, Contains("'topics' must be a list") && !Contains("'topics' must list"));
}

TEST_CASE("a password in a pipeline URL is rejected and not shown", "[pipeline]") {
  for (const std::string scheme : {"mysql", "mqtt", "postgres"}) {
    const std::string why = ErrorIn("[a]\nfrom = '" + scheme + "://b:secret@c:1/d'\n");
    CHECK_THAT(why, Contains("line 2, [a]: 'from' contains a password") && !Contains("secret"));
  }
}

TEST_CASE("checking a pipeline detects invalid connector options", "[pipeline]") {
  const auto pipeline = Read("[a]\ntopics = ['t']\nto = 's3://b'\nmax_poll_records = 0\n");
  REQUIRE(pipeline.ok());
  CHECK_THAT(pipeline->connectors.at(0).check().ToString(), Contains("max_poll_records must be"));
}

TEST_CASE("an S3 URL in a pipeline file may include a folder", "[pipeline]") {
  const TempDir directory;
  test::WriteFileText(directory / "keys",
                      "[default]\naws_access_key_id = a\naws_secret_access_key = b\n");
  std::promise<std::string> uploaded;
  const test::MockServer store([&uploaded](const test::MockServer::Request& request) {
    if (request.method == "PUT") uploaded.set_value(request.target);
    return test::MockServer::Response{};
  });
  const auto pipeline =
      Read("[a]\ntopics = ['t']\nto = 's3://b/c'\nobject_age = '1s'\nendpoint = '" + store.url() +
           "'\ncredentials_file = '" + directory / "keys" + "'\n");
  INFO(pipeline.status());
  REQUIRE(pipeline.ok());
  Log log = *Log::Open({.memory = true});
  REQUIRE(log.OpenTopic("t")->Append({.value = "v"}).ok());
  const auto archive = pipeline->connectors.at(0).start(log, /*standby=*/false);
  REQUIRE(archive.ok());
  CHECK_THAT(uploaded.get_future().get(), Catch::StartsWith("/b/c/t/date"));
}

TEST_CASE("the pipeline files in the documentation are valid", "[pipeline]") {
  int files = 0;
  for (const std::string name : {"guides/connectors", "reference/http", "reference/mqtt",
                                 "reference/mysql", "reference/postgres", "reference/s3"}) {
    std::istringstream page(test::ReadFileText(test::SourcePath("docs/" + name + ".md")));
    for (std::string line; std::getline(page, line);) {
      if (line != "```toml") continue;
      std::string text;
      while (std::getline(page, line) && line != "```") text += line + "\n";
      INFO(text);
      CHECK(Read(text).status().ToString() == "OK");
      ++files;
    }
  }
  CHECK(files == 7);
}

class Database {
 public:
  explicit Database(const std::string& path) { sqlite3_open(path.c_str(), &database_); }
  ~Database() { sqlite3_close(database_); }
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;
  void Do(const std::string& sql) const {
    INFO(sql);
    REQUIRE(sqlite3_exec(database_, sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK);
  }

 private:
  sqlite3* database_ = nullptr;
};

TEST_CASE("serve runs the connectors of a pipeline file", "[pipeline]") {
  const TempDir directory;
  const std::string file = directory / "pipeline.toml";
  test::WriteFileText(file, "[shop]\nfrom = 'sqlite:" + (directory / "shop.db") + "'\n");
  const test::ToolResult missing =
      test::RunTool({"serve", directory / "log", "--connect", file, "--check"});
  CHECK(missing.exit_code == 1);
  CHECK_THAT(missing.out, Contains("[shop] "));

  const Database shop(directory / "shop.db");
  shop.Do("PRAGMA journal_mode=WAL");
  CHECK(test::RunTool({"serve", directory / "log", "--connect", file, "--check"}).out ==
        "[shop] is fine\n");
  shop.Do("INSERT INTO eventlog_outbox(topic, key, value) VALUES ('orders', 'order-1', 'paid')");

  CHECK(test::RunTool({"serve", directory / "log", "--check"}).exit_code == 2);

  // Serve until the event is in the log.
  const std::string until = "until [ \"$(" + test::BuiltPath("bin/eventlog") + " consume " +
                            (directory / "log") + " orders 2>/dev/null)\" ]; do sleep 0.02; done";
  CHECK(test::RunTool({"serve", directory / "log", "--connect", file, "--", "sh", "-c", until})
            .exit_code == 0);
  CHECK(test::RunTool({"consume", directory / "log", "orders"}).out == "paid\n");
}

TEST_CASE("a pipeline setting of the wrong type is rejected", "[pipeline]") {
  const std::pair<std::string, std::string> settings[] = {
      {"to = 's3://b'\nendpoint = 1", "must be a string"},
      {"to = 's3://b'\nobject_bytes = 'x'", "must be an integer"},
      {"to = 's3://b'\nobject_age = 'soon'", "must be a duration"},
      {"to = 's3://b'\nmax_poll_records = 5_000_000_000", "'max_poll_records'"},
      {"to = 's3://b'\nmax_poll_records = -5_000_000_000", "'max_poll_records'"},
      {"to = 's3://b'\ntopics = [1]", "must be a list of strings"},
      {"to = 'elasticsearch://b'\nby_key = 'yes'", "must be true or false"},
      {"to = 'kafka:b'", "must be kafka://HOST:PORT"},
      {"to = 'kafka://b:1'\nconfigs = ['acks']", "must list KEY=VALUE"},
      {"from = 'mysql://b:0'", "has no valid port"},
      {"from = 'mysql://b:65536'", "has no valid port"},
      {"from = 'ftp://b'", "or be \"http\""}};
  for (const auto& [text, why] : settings) CHECK_THAT(ErrorIn("[a]\n" + text), Contains(why));
}

TEST_CASE("connect checks a mirror of a pipeline file against its cluster", "[pipeline]") {
  const TempDir directory;
  const std::string file = directory / "pipeline.toml";
  const auto check = [&](const std::string& settings) {
    const std::string script =
        "printf \"[a]\\nto = 'kafka://$KAFKA_BOOTSTRAP_SERVERS'\\ntopics = ['t']\\n" + settings +
        "\" >$1 && $0 connect $1.log $1 --check";
    return test::RunTool(
        {"serve", "--memory", "--", "sh", "-c", script, test::BuiltPath("bin/eventlog"), file});
  };
  CHECK(check("configs = ['linger.ms=1']").out == "[a] is fine\n");
  const test::ToolResult invalid = check("replication_factor = 0");
  CHECK(invalid.exit_code == 1);
  CHECK_THAT(invalid.out, Contains("replication_factor"));
}

}  // namespace
}  // namespace eventlog::pipeline
