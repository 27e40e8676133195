// The S3 store against responses that a real server gives only rarely.
#include <deque>

#include "components/connect/http/mock_server.h"
#include "eventlog/object_store.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

struct ScriptedStore {
  using Script = std::deque<std::optional<MockServer::Response>>;

  explicit ScriptedStore(Script responses) : script(std::move(responses)) {
    WriteFileText(directory / "credentials", "[p]\naws_access_key_id=a\naws_secret_access_key=b\n");
    store = *S3Store({.bucket = "b",
                      .prefix = "a&b",
                      .endpoint = server.url(),
                      .credentials_file = directory / "credentials",
                      .profile = "p"});
  }

  Script script;  // the last response repeats
  std::vector<std::string> targets;
  TempDir directory;
  MockServer server{[this](const MockServer::Request& request) {
    targets.push_back(request.target);
    auto response = script.front();
    if (script.size() > 1) script.pop_front();
    return response;
  }};
  std::shared_ptr<ObjectStore> store;
};

MockServer::Response S3Error(int status, const std::string& code) {
  return {status, "<Error><Code>" + code + "</Code></Error>"};
}

TEST_CASE("the S3 store retries a conflict, throttling and a lost connection", "[s3]") {
  ScriptedStore scripted({S3Error(409, "ConditionalRequestConflict"), S3Error(503, "SlowDown"),
                          std::nullopt, MockServer::Response()});
  CHECK(scripted.store->PutIfAbsent("points/1", "bytes").ok());
}

TEST_CASE("the S3 store retries the errors that the AWS SDKs retry", "[s3]") {
  const auto* const code = GENERATE("Throttling", "RequestTimeout", "RequestLimitExceeded");
  ScriptedStore scripted({S3Error(400, code), S3Error(403, code), MockServer::Response()});
  CHECK(scripted.store->PutIfAbsent("points/1", "bytes").ok());
}

TEST_CASE("the S3 store signs with the server's time if its own is rejected", "[s3]") {
  const TempDir directory;
  WriteFileText(directory / "keys", "[p]\naws_access_key_id=a\naws_secret_access_key=b\n");
  std::atomic<int> requests = 0;
  const MockServer server([&requests](const MockServer::Request& request) {
    ++requests;
    if (request.headers.at("x-amz-date").starts_with("20200102T03")) return MockServer::Response();
    MockServer::Response skewed = S3Error(403, "RequestTimeTooSkewed");
    skewed.headers = "Date: Thu, 02 Jan 2020 03:04:05 GMT\r\n";
    return skewed;
  });
  const auto store = *S3Store({.bucket = "b",
                               .endpoint = server.url(),
                               .credentials_file = directory / "keys",
                               .profile = "p"});
  CHECK(store->PutIfAbsent("points/1", "bytes").ok());
  CHECK(store->PutIfAbsent("points/2", "bytes").ok());
  CHECK(requests == 3);
}

TEST_CASE("the S3 store tells missing objects and full or unsuitable servers apart", "[s3]") {
  const auto put = [](const MockServer::Response& response) {
    return ScriptedStore({response}).store->PutIfAbsent("points/1", "bytes");
  };
  const auto get = [](const MockServer::Response& response) {
    return ScriptedStore({response}).store->Get("points/1", 10).status();
  };
  CHECK(absl::IsAlreadyExists(put(S3Error(412, "PreconditionFailed"))));
  CHECK(absl::IsFailedPrecondition(put(S3Error(501, "NotImplemented"))));
  CHECK(absl::IsFailedPrecondition(put(S3Error(400, "InvalidArgument</Code><Code>If-None-Match"))));
  CHECK(absl::IsPermissionDenied(put(S3Error(400, "InvalidArgument"))));
  CHECK(absl::IsPermissionDenied(get(S3Error(301, "PermanentRedirect"))));
  CHECK(absl::IsUnauthenticated(get(S3Error(400, "ExpiredToken"))));
  CHECK(absl::IsResourceExhausted(put(S3Error(507, "XMinioStorageFull"))));
  CHECK(absl::IsNotFound(get(S3Error(404, "NoSuchKey"))));
  CHECK(absl::IsFailedPrecondition(get(S3Error(404, "NoSuchBucket"))));
  CHECK(absl::IsUnavailable(get({404, "<html>no route"})));
}

TEST_CASE("the S3 store follows short pages, and never takes garbage for an empty listing",
          "[s3]") {
  const auto page = [](const std::string& body) {
    return MockServer::Response{200, "<ListBucketResult>" + body + "</ListBucketResult>"};
  };
  ScriptedStore scripted(
      {page(
           "<IsTruncated>true</IsTruncated><NextContinuationToken>x/&amp;</NextContinuationToken>"),
       page("<Contents><Key>a&amp;b/points/</Key></Contents>"
            "<Contents><Key>a&amp;b/points/2</Key><Size>7</Size></Contents>"),
       {{200, "<html>Log in"}},
       {{200, "<ListBucketResult><Contents><Key>a&amp;b/points/3</Key></Contents>"}}});
  const auto listed = *scripted.store->ListWithSizes("points", "points/1", 5);
  REQUIRE(listed.size() == 1);
  CHECK(listed[0].name == "points/2");
  CHECK(listed[0].bytes == 7);
  CHECK(absl::IsUnavailable(scripted.store->List("points", "", 5).status()));
  CHECK(absl::IsUnavailable(scripted.store->List("points", "", 5).status()));
  CHECK_THAT(scripted.targets[0], Catch::EndsWith("&start-after=a%26b%2Fpoints%2F1"));
  CHECK_THAT(scripted.targets[1], Catch::Contains("?continuation-token=x%2F%26&"));
}

TEST_CASE("the S3 store signs its content type, and reaches a virtual host through a proxy",
          "[s3]") {
  const TempDir directory;
  WriteFileText(directory / "credentials",
                "[default]\naws_access_key_id=a\naws_secret_access_key=b\n");
  MockServer::Request seen;
  const MockServer proxy([&seen](const MockServer::Request& request) {
    seen = request;
    return MockServer::Response();
  });
  const bool virtual_host = GENERATE(false, true);
  const auto store = *S3Store({.bucket = "b",
                               .endpoint = "http://s3.invalid:9000",
                               .credentials_file = directory / "credentials",
                               .profile = "default",
                               .virtual_host = virtual_host,
                               .proxy = proxy.url()});
  REQUIRE(store->PutIfAbsent("points/1", "bytes").ok());
  CHECK(seen.target ==
        (virtual_host ? "http://b.s3.invalid:9000/points/1" : "http://s3.invalid:9000/b/points/1"));
  CHECK(seen.headers["host"] == (virtual_host ? "b.s3.invalid:9000" : "s3.invalid:9000"));
  CHECK(seen.headers["content-md5"] == "SzpiGLs+OnMD6KFxpg/Pkg==");
  CHECK(seen.headers["content-type"] == "application/octet-stream");
  CHECK_THAT(seen.headers["authorization"],
             Catch::Contains("SignedHeaders=content-md5;content-type;"));
}

}  // namespace
}  // namespace eventlog::test
