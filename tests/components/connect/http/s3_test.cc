// Tests of the S3 sink against a mock bucket that verifies every signature.
#include <zlib.h>

#include <cstdlib>
#include <map>
#include <mutex>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "components/connect/http/killed_program.h"
#include "components/connect/http/mock_server.h"
#include "connect/http/aws_signature.h"
#include "connect/http/gzip_text.h"
#include "eventlog/eventlog.h"
#include "eventlog/s3_sink.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/paths.h"
#include "support/temp_dir.h"
#include "text/record_json.h"

namespace eventlog::test {
namespace {

using Catch::Contains;
using nlohmann::json;
using Strings = std::vector<std::string>;

std::string Unzip(const std::string& compressed) {
  z_stream stream = {};
  REQUIRE(inflateInit2(&stream, MAX_WBITS + 16) == Z_OK);
  std::string text(std::size_t{16} << 20, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(compressed.data()));
  stream.avail_in = static_cast<uInt>(compressed.size());
  stream.next_out = reinterpret_cast<Bytef*>(text.data());
  stream.avail_out = static_cast<uInt>(text.size());
  CHECK(inflate(&stream, Z_FINISH) == Z_STREAM_END);
  text.resize(stream.total_out);
  inflateEnd(&stream);
  return text;
}

std::vector<json> Lines(const std::string& object) {
  std::vector<json> lines;
  std::istringstream text(Unzip(object));
  for (std::string line; std::getline(text, line);) lines.push_back(json::parse(line));
  return lines;
}

// The bucket "archive", with Object Lock.
class MockBucket {
 public:
  enum class Condition { kHonored, kIgnored, kRejected };  // `If-None-Match`

  std::optional<MockServer::Response> Response(const MockServer::Request& request) {
    const std::lock_guard lock(mutex_);
    if (!IsSigned(request)) {
      return MockServer::Response{403, Error("SignatureDoesNotMatch", "wrong signature")};
    }
    if (!request.target.starts_with("/archive/")) {
      return MockServer::Response{404, Error("NoSuchBucket", "no such bucket")};
    }
    if (refusals > 0 && refusals-- > 0) return refusal;
    if (request.method == "PUT" && !request.headers.contains(kChecksum)) {
      return MockServer::Response{400, Error("InvalidRequest", "no Content-MD5 or checksum")};
    }
    const std::string name = request.target.substr(9);
    if (name.starts_with('?')) return MockServer::Response{};
    return request.method == "PUT" ? Put(name, request) : Get(name);
  }
  static std::string Error(const std::string& code, const std::string& message) {
    return "<?xml version=\"1.0\"?>\n<Error><Code>" + code + "</Code><Message>" + message +
           "</Message><StringToSign>hidden</StringToSign></Error>";
  }
  std::size_t size() {
    const std::lock_guard lock(mutex_);
    return objects.size();
  }
  // Returns a copy of the objects. Safe while the server is handling requests.
  auto Copy() {
    const std::lock_guard lock(mutex_);
    return objects;
  }
  // Safe while the server is handling requests, which can outlast their connector.
  void ChangeSecret(const std::string& secret) {
    const std::lock_guard lock(mutex_);
    credentials_.secret_access_key = secret;
  }
  Strings Names() const {
    Strings names;
    for (const auto& [name, object] : objects) names.push_back(name);
    return names;
  }

  std::map<std::string, std::string> objects;
  int refusals = 0;
  std::optional<MockServer::Response> refusal;  // nullopt: the connection is dropped
  Condition condition = Condition::kHonored;
  bool allows_reading = true;
  int conflicts = 0;       // number of PUTs that fail with 409
  int stale_reads = 0;     // number of GETs that miss an existing object
  int lost_responses = 0;  // number of PUTs that succeed without a response

 private:
  static constexpr const char* kChecksum = "content-md5";

  MockServer::Response Get(const std::string& name) {
    if (!allows_reading) return {403, Error("AccessDenied", "no")};
    const bool is_found = objects.contains(name) && !(stale_reads > 0 && stale_reads-- > 0);
    if (!is_found) return {404, Error("NoSuchKey", "no such key")};
    return {200, objects[name]};
  }

  std::optional<MockServer::Response> Put(const std::string& name,
                                          const MockServer::Request& request) {
    if (conflicts > 0 && conflicts-- > 0) {
      return MockServer::Response{409, Error("ConditionalRequestConflict", "retry")};
    }
    if (request.headers.contains("if-none-match")) {
      if (condition == Condition::kRejected) {
        return MockServer::Response{501, Error("NotImplemented", "If-None-Match")};
      }
      if (condition == Condition::kHonored && objects.contains(name)) {
        return MockServer::Response{412, Error("PreconditionFailed", "it exists")};
      }
    }
    objects[name] = request.body;
    if (lost_responses > 0 && lost_responses-- > 0) return std::nullopt;
    return MockServer::Response{};
  }

  bool IsSigned(const MockServer::Request& request) const {
    const std::pair<std::string, std::string> target =
        absl::StrSplit(request.target, absl::MaxSplits('?', 1));
    absl::Time time;
    std::string wrong;
    if (!absl::ParseTime("%E4Y%m%dT%H%M%SZ", request.headers.at("x-amz-date"), &time, &wrong)) {
      return false;
    }
    internal::AwsRequest expected = {.method = request.method,
                                     .host = request.headers.at("host"),
                                     .path = target.first,
                                     .query = target.second,
                                     .body = request.body};
    if (request.headers.contains(kChecksum)) {
      expected.headers["content-type"] = "application/octet-stream";
      expected.headers[kChecksum] = absl::Base64Escape(internal::Md5(request.body));
    }
    const auto headers = internal::SignAwsRequest(expected, credentials_, "us-east-1", time);
    return headers.back() == "authorization: " + request.headers.at("authorization");
  }

  std::mutex mutex_;
  internal::AwsCredentials credentials_ = {"id", "hidden"};
};

// Sets test credentials for this process and its children.
struct Credentials {
  Credentials() {
    setenv("AWS_ACCESS_KEY_ID", "id", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "hidden", 1);
    unsetenv("AWS_SESSION_TOKEN");
    setenv("AWS_REGION", "us-east-1", 1);
  }
};

struct Archive {
  Connector Start(S3SinkOptions options = {}) { return Start(log, std::move(options)); }
  Connector Start(Log& from, S3SinkOptions options = {}) const {
    if (options.bucket.empty()) options.bucket = "archive";
    options.endpoint = server.url();
    return *Connector::Start(
        from, S3Sink(options),
        {.name = "archive", .topics = {"clicks"}, .retry_backoff = absl::Milliseconds(1)});
  }
  void Append(const std::string& value, const std::string& time) const {
    absl::Time timestamp;
    std::string wrong;
    REQUIRE(absl::ParseTime(absl::RFC3339_full, time, &timestamp, &wrong));
    REQUIRE(topic.Append({.key = "k", .value = value, .timestamp = timestamp}).ok());
  }
  void AppendAll(const Strings& values) const {
    for (const std::string& value : values) Append(value, "2024-12-21T00:00:00Z");
  }
  // Archives everything, and returns the warning of the connector.
  std::string CatchUp(S3SinkOptions options = {}) {
    Connector connector = Start(std::move(options));
    REQUIRE(connector.CatchUp(absl::Seconds(20)).ToString() == "OK");
    return connector.Describe().warning;
  }
  // Simulates a connector that was killed before its first commit.
  void LoseCommits() { REQUIRE(log.DeleteGroup("archive").ok()); }
  // Replaces the log by one that contains other records at the same offsets and object names.
  void Restore(const Strings& values) {
    log = *Log::Open({.memory = true});
    topic = *log.OpenTopic("clicks");
    UseNamesWithoutId();
    AppendAll(values);
  }
  void UseNamesWithoutId() {
    const TopicPartitionOffset ids = {
        .topic = "eventlog.sink", .metadata = "clicks=" + log.DescribeTopic("clicks")->topic_id};
    REQUIRE(log.Write(WriteBatch().CommitOffsets({.group = "archive"}, {&ids, 1})).ok());
  }
  // The values in each object, concatenated, in the order of the object names.
  Strings Contents() {
    Strings contents;
    for (const auto& [name, object] : bucket.Copy()) {
      contents.emplace_back();
      for (const json& line : Lines(object)) contents.back() += line["value"].get<std::string>();
    }
    return contents;
  }

  Credentials credentials;
  MockBucket bucket;
  MockServer server{[this](const auto& request) { return bucket.Response(request); }};
  Log log = *Log::Open({.memory = true});
  Topic topic = *log.OpenTopic("clicks");
};

const absl::Duration kLong = absl::Seconds(60);

}  // namespace

TEST_CASE("an S3 object contains the records of one day", "[http_sinks]") {
  Archive archive;
  archive.Append("{\"n\": 1}", "2024-12-21T23:59:59Z");
  archive.Append("text", "2024-12-21T00:00:00Z");
  archive.Append("3", "2024-12-22T00:00:00Z");
  archive.Append("4", "2024-12-21T23:59:59Z");  // a late record
  Connector connector = archive.Start({.prefix = "a b/"});
  REQUIRE(connector.CatchUp(kLong).ToString() == "OK");
  const std::string end = "-" + archive.log.DescribeTopic("clicks")->topic_id + ".json.gz";
  const std::string first = "a%20b/clicks/date%3D2024-12-21/0-00000000000000000000" + end;
  CHECK(archive.bucket.Names() ==
        Strings{first, "a%20b/clicks/date%3D2024-12-22/0-00000000000000000002" + end});
  const std::vector<json> lines = Lines(archive.bucket.objects[first]);
  REQUIRE(lines.size() == 2);
  CHECK(lines[0] == json::parse(R"({"topic": "clicks", "partition": 0, "offset": 0,
    "timestamp": "2024-12-21T23:59:59.000Z", "timestamp_ms": 1734825599000, "key": "k",
    "value": {"n": 1}, "headers": []})"));
  CHECK(lines[1]["value"] == "text");
  CHECK(connector.Describe().lag == 0);
}

TEST_CASE("two logs with the same topic name write separate S3 objects", "[http_sinks]") {
  Archive archive;
  archive.Append("north", "2024-12-21T00:00:00Z");
  REQUIRE(archive.Start().CatchUp(kLong).ToString() == "OK");
  Log south = *Log::Open({.memory = true});
  const absl::Time day = absl::FromUnixSeconds(1'734'739'200);
  REQUIRE(south.OpenTopic("clicks")->Append({.value = "south", .timestamp = day}).ok());
  REQUIRE(archive.Start(south).CatchUp(kLong).ToString() == "OK");
  Strings values;
  for (const auto& [name, object] : archive.bucket.objects) {
    for (const json& line : Lines(object)) values.push_back(line["value"]);
  }
  CHECK_THAT(values, Catch::Matchers::UnorderedEquals(Strings{"north", "south"}));
}

TEST_CASE("an S3 connector that began without topic IDs in object names continues without them",
          "[http_sinks]") {
  Archive archive;
  archive.Append("1", "2024-12-21T00:00:00Z");
  const std::string id = archive.log.DescribeTopic("clicks")->topic_id;
  // The group of a connector that started without topic IDs in names. It may repeat an upload now.
  const TopicPartitionOffset begun[] = {
      {.topic = "clicks", .offset = 0, .metadata = id},
      {.topic = "eventlog.sink", .metadata = "clicks=" + id + "\n"}};
  REQUIRE(archive.log.Write(WriteBatch().CommitOffsets({.group = "archive"}, begun)).ok());
  for (int i = 0; i < 2; ++i) {
    REQUIRE(archive.Start().CatchUp(kLong).ToString() == "OK");
    archive.Append("2", "2024-12-22T00:00:00Z");
  }
  CHECK(archive.bucket.Names() ==
        Strings{"clicks/date%3D2024-12-21/0-00000000000000000000.json.gz",
                "clicks/date%3D2024-12-22/0-00000000000000000001.json.gz"});
}

TEST_CASE("one far-future timestamp does not send later records to a future S3 date folder",
          "[http_sinks]") {
  Archive archive;
  const absl::Time now = absl::Now();
  for (const absl::Time time : {now, now + absl::Hours(24 * 3650), now}) {
    REQUIRE(archive.topic.Append({.value = "v", .timestamp = time}).ok());
  }
  REQUIRE(archive.Start().CatchUp(kLong).ToString() == "OK");
  const std::string last =
      "clicks/date%3D" + absl::FormatTime("%Y-%m-%d", now + absl::Hours(48), absl::UTCTimeZone());
  CHECK(archive.bucket.Names().back() < last);
}

TEST_CASE("an S3 object is uploaded when it reaches its size or age limit", "[http_sinks]") {
  Archive archive;
  std::string value(100'000, ' ');
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  for (char& letter : value) letter = static_cast<char>('0' + random() % 64);
  archive.Append(value, "2024-12-21T00:00:00Z");
  const bool by_size = GENERATE(true, false);
  Connector connector = archive.Start(by_size ? S3SinkOptions{.object_bytes = 64 << 10}
                                              : S3SinkOptions{.object_age = absl::Seconds(1)});
  for (int i = 0; i < 1000 && archive.bucket.size() == 0; ++i) {
    absl::SleepFor(absl::Milliseconds(10));
  }
  CHECK(archive.bucket.size() == 1);
}

TEST_CASE("records that were not uploaded to S3 are read again after a restart", "[http_sinks]") {
  Archive archive;
  archive.Append("1", "2024-12-21T00:00:00Z");
  {
    Connector connector = archive.Start();
    for (int i = 0; i < 1000 && connector.Describe().records == 0; ++i) {
      absl::SleepFor(absl::Milliseconds(10));
    }
    CHECK(connector.Describe().lag == 1);
  }
  CHECK(archive.bucket.objects.empty());
  archive.Append("2", "2024-12-21T00:00:00Z");
  REQUIRE(archive.Start().CatchUp(kLong).ToString() == "OK");
  REQUIRE(archive.bucket.objects.size() == 1);
  CHECK(Lines(archive.bucket.objects.begin()->second).size() == 2);
}

TEST_CASE("the S3 sink reports access errors immediately and without secrets", "[http_sinks]") {
  Archive archive;
  const auto blocking_error = [&archive](const S3SinkOptions& options) {
    Connector connector = archive.Start(options);
    const absl::Status late = connector.CatchUp(absl::Milliseconds(300));
    CHECK(absl::IsDeadlineExceeded(late));
    CHECK_THAT(std::string(late.message()), !Contains("hidden"));
    return std::string(late.message());
  };
  CHECK_THAT(blocking_error({.bucket = "other"}), Contains("NoSuchBucket: no such bucket"));
  archive.bucket.ChangeSecret("another");
  CHECK_THAT(blocking_error({}), Contains("SignatureDoesNotMatch: wrong signature"));
  CHECK_THAT(blocking_error({.credentials_file = "/no/file"}), Contains("/no/file"));
}

TEST_CASE("the S3 sink works with credentials that may write but not list", "[http_sinks]") {
  Archive archive;
  archive.Append("1", "2024-12-21T00:00:00Z");
  archive.bucket.refusals = 1;
  archive.bucket.refusal = {403, MockBucket::Error("AccessDenied", "no")};
  CHECK(archive.Start().CatchUp(kLong).ToString() == "OK");
  CHECK(archive.bucket.objects.size() == 1);
}

TEST_CASE("a failed S3 upload is retried with all its records", "[http_sinks]") {
  Archive archive;
  archive.Append("1", "2024-12-21T00:00:00Z");
  archive.Append("2", "2024-12-22T00:00:00Z");
  archive.bucket.refusals = 5;
  if (GENERATE(true, false)) archive.bucket.refusal = {503, MockBucket::Error("SlowDown", "no")};
  CHECK(archive.Start().CatchUp(kLong).ToString() == "OK");
  CHECK(archive.bucket.objects.size() == 2);
}

TEST_CASE("the S3 sink does not overwrite objects whose records differ from a restored log",
          "[http_sinks]") {
  using Condition = MockBucket::Condition;
  Archive archive;
  archive.bucket.condition =
      GENERATE(Condition::kHonored, Condition::kIgnored, Condition::kRejected);
  archive.Restore({"a", "b", "c"});
  CHECK(archive.CatchUp().empty());
  archive.Restore({"a", "x"});
  CHECK_THAT(archive.CatchUp(), Contains("differs from the log at offset 1"));
  CHECK(archive.Contents() == Strings{"abc", "x"});
  archive.Restore({"y"});
  CHECK_THAT(archive.CatchUp(), Contains("differs from the log at offset 0"));
  CHECK(archive.Contents() == Strings{"y", "abc", "x"});
  CHECK(archive.bucket.Names()[0].ends_with("/0-00000000000000000000.2.json.gz"));
  // A crash after that upload does not duplicate it.
  archive.Restore({"y", "z"});
  archive.CatchUp();
  CHECK(archive.Contents() == Strings{"y", "abc", "z", "x"});
}

TEST_CASE("the documented re-import keeps the records of a restored log after those that it lost",
          "[http_sinks]") {
  const TempDir directory;
  Archive archive;
  const auto open = [&](const std::string& name) {
    archive.log = *Log::Open({.directory = directory / name});
    archive.topic = *archive.log.OpenTopic("clicks");
  };
  open("log");
  archive.AppendAll({"a"});
  REQUIRE(archive.log.Backup(directory / "backup").ok());
  archive.AppendAll({"b", "c", "d"});
  archive.CatchUp();
  REQUIRE(Log::Restore(directory / "backup", directory / "restored").ok());
  open("restored");
  archive.AppendAll({"x", "y"});
  archive.CatchUp();
  std::string lines;
  for (const auto& [name, object] : archive.bucket.Copy()) lines += Unzip(object);
  WriteFileText(directory / "lines", lines);
  const std::string sort = "LC_ALL=C sort -t: -k5,5n -k4,4n";
  REQUIRE_THAT(ReadFileText(SourcePath("docs/reference/s3.md")), Contains(sort + " |"));
  const std::string path = directory / "lines";
  REQUIRE(std::system((sort + " -o " + path + " " + path).c_str()) == 0);
  std::istringstream sorted(ReadFileText(path));
  std::string values;
  for (std::string line; std::getline(sorted, line);) {
    values += text::FromJson(line).value().record.value.value();
  }
  CHECK(values == "abcdxy");
}

TEST_CASE("the S3 sink catches up without uploading if a restored log is behind the bucket",
          "[http_sinks]") {
  Archive archive;
  archive.Restore({"a", "b"});
  archive.CatchUp();
  archive.Restore({"a"});
  CHECK(archive.CatchUp().empty());
  CHECK(archive.Contents() == Strings{"ab"});
}

TEST_CASE("after losing its offset commits, the S3 sink uploads only records not yet in S3",
          "[http_sinks]") {
  Archive archive;
  for (const Strings& values : {Strings{"a", "b"}, Strings{"c"}, Strings{}, Strings{"d", "e"}}) {
    archive.AppendAll(values);
    CHECK(archive.CatchUp().empty());
    archive.LoseCommits();
  }
  CHECK(archive.Contents() == Strings{"ab", "c", "de"});
}

TEST_CASE("the S3 sink commits no offset in the middle of an object that is already uploaded",
          "[http_sinks]") {
  Archive archive;
  std::string large(200'000, ' ');
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  for (char& letter : large) letter = static_cast<char>('a' + random() % 26);
  archive.AppendAll({large, "b"});
  archive.CatchUp();
  const auto task =
      S3Sink({.bucket = "archive", .endpoint = archive.server.url(), .object_bytes = 64 << 10});
  const std::string id = archive.log.DescribeTopic("clicks")->topic_id;
  CHECK_FALSE(task->Naming(std::nullopt).empty());
  const auto put = [&](int64_t offset, const std::string& value) {
    Record record;
    record.topic = "clicks";
    record.partition = 0;
    record.offset = offset;
    record.timestamp = absl::FromUnixSeconds(1'734'739'200);
    record.key = "k";
    record.value = value;
    std::vector<TopicPartitionOffset> next = {
        {.topic = "clicks", .offset = offset + 1, .metadata = id}};
    REQUIRE(task->Put({&record, 1}, next).ok());
    REQUIRE(task->PreCommit(&next).ok());
    return next[0].offset;
  };
  CHECK(put(0, large) == 0);
  CHECK(put(1, "b") == 2);
  CHECK(put(2, "c") == 2);
  REQUIRE(task->Flush().ok());
  CHECK((archive.Contents() == Strings{large + "b", "c"}));
}

TEST_CASE("the S3 sink stores each record once despite conflicts, lost responses and stale reads",
          "[http_sinks]") {
  Archive archive;
  archive.AppendAll({"a", "b"});
  archive.bucket.conflicts = GENERATE(0, 1, 5);
  archive.bucket.lost_responses = 1;
  archive.bucket.stale_reads = GENERATE(0, 1);  // the repeated PUT then fails with 412
  CHECK(archive.CatchUp().empty());
  CHECK(archive.Contents() == Strings{"ab"});
}

TEST_CASE("write-only credentials never replace an object", "[http_sinks]") {
  using Condition = MockBucket::Condition;
  Archive archive;
  archive.bucket.allows_reading = false;
  archive.bucket.condition = GENERATE(Condition::kHonored, Condition::kRejected);
  archive.Restore({"a"});
  archive.CatchUp();
  for (int i = 0; i < 2; ++i) {
    archive.Restore({"x"});
    CHECK_THAT(archive.CatchUp(), Contains("grant s3:GetObject"));
    CHECK_THAT(archive.Contents(), Catch::Matchers::UnorderedEquals(Strings{"a", "x"}));
  }
}

TEST_CASE("the S3 sink uploads records again if their existing object is truncated",
          "[http_sinks]") {
  Archive archive;
  archive.AppendAll({"a"});
  archive.CatchUp();
  archive.LoseCommits();
  archive.bucket.objects.begin()->second.pop_back();
  CHECK_FALSE(archive.CatchUp().empty());
  CHECK(archive.bucket.objects.size() == 2);
}

TEST_CASE("the S3 sink recognizes its records in an existing object whose JSON is minified",
          "[http_sinks]") {
  Archive archive;
  archive.AppendAll({R"({"n": 1})"});
  archive.CatchUp();
  archive.LoseCommits();
  std::string& object = archive.bucket.objects.begin()->second;
  internal::GzipText compacted;
  compacted.Append(nlohmann::ordered_json::parse(Unzip(object)).dump() + "\n");
  object = compacted.Finish();
  CHECK(archive.CatchUp().empty());
  CHECK(archive.bucket.objects.size() == 1);
}

TEST_CASE("invalid S3 sink options are rejected", "[http_sinks]") {
  Log log = *Log::Open({.memory = true});
  const auto status = Connector::Start(log,
                                       S3Sink({.endpoint = "127.0.0.1:9000",
                                               .object_bytes = 1,
                                               .object_age = absl::ZeroDuration()}),
                                       {.name = "archive", .topics = {"clicks"}})
                          .status();
  CHECK(ReasonOf(status) == ErrorReason::kInvalidOption);
  for (const std::string what : {"bucket", "endpoint", "object_bytes", "object_age"}) {
    CHECK_THAT(std::string(status.message()), Contains(what));
  }
}

TEST_CASE("killing the S3 sink neither loses nor duplicates records", "[http_sinks]") {
  const Credentials credentials;
  const TempDir directory;
  MockBucket bucket;
  const MockServer server(
      DropConnections([&](const auto& request) { return bucket.Response(request); }));
  const RecordOffsets records = KillSinkProgram("s3", server.url(), directory / "log");
  RecordOffsets lines;
  const auto objects = bucket.Copy();
  for (const auto& [name, object] : objects) {
    for (const json& line : Lines(object)) lines.emplace(line["partition"], line["offset"]);
  }
  CHECK(records.size() > 300);
  CHECK(objects.size() > 10);
  CHECK(lines == records);
}

}  // namespace eventlog::test
