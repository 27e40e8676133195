// Tests of request signing, against the examples in the S3 documentation, and of credentials over
// time. tests/system/python/aws_identities.py compares the choice of credentials with botocore.
#include <cstdlib>
#include <string>

#include "components/connect/http/mock_server.h"
#include "connect/http/aws_session.h"
#include "connect/http/aws_signature.h"
#include "eventlog/object_store.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "support/log_files.h"
#include "support/temp_dir.h"

namespace eventlog::internal {
namespace {

// Returns the signature at the end of the last header.
std::string SignatureOf(const AwsRequest& request) {
  const AwsCredentials credentials = {"AKIAIOSFODNN7EXAMPLE",
                                      "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  const std::string last =
      SignAwsRequest(request, credentials, "us-east-1", absl::FromUnixSeconds(1369353600)).back();
  CHECK_THAT(last, Catch::Contains("AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request"));
  return last.substr(last.rfind('=') + 1);
}

// Unsets the environment variables that select this machine's AWS credentials.
struct NoAwsEnvironment {
  NoAwsEnvironment() {
    std::vector<std::string> names;
    for (char** variable = environ; *variable != nullptr; ++variable) {
      const std::string_view text = *variable;
      if (text.starts_with("AWS_")) names.emplace_back(text.substr(0, text.find('=')));
    }
    for (const std::string& name : names) unsetenv(name.c_str());
    for (const char* const name : {"AWS_CONFIG_FILE", "BOTO_CONFIG"}) setenv(name, "/dev/null", 1);
  }
};

// Plays STS, the container agent and the instance metadata service on the loopback interface.
struct RoleService {
  using Source = AwsIdentity::Source;
  using Request = test::MockServer::Request;
  using Response = test::MockServer::Response;

  RoleService() {
    setenv("AWS_SHARED_CREDENTIALS_FILE", (directory / "keys").c_str(), 1);
    test::WriteFileText(directory / "token", "pod/token\n");
  }
  ~RoleService() { const NoAwsEnvironment again; }
  RoleService(const RoleService&) = delete;
  RoleService& operator=(const RoleService&) = delete;

  void Select(AwsIdentity::Source kind) const {
    const std::string token = directory / "token";
    if (kind == Source::kWebIdentity) {
      setenv("AWS_ENDPOINT_URL_STS", server.url().c_str(), 1);
      setenv("AWS_ROLE_ARN", "arn:role/a", 1);
      setenv("AWS_WEB_IDENTITY_TOKEN_FILE", token.c_str(), 1);
    } else if (kind == Source::kContainer) {
      setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", (server.url() + "/task").c_str(), 1);
      setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token.c_str(), 1);
    } else {
      setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", server.url().c_str(), 1);
    }
  }
  Response Respond(Request request) {
    if (is_down) return {400, "<Error><Code>Throttling</Code></Error>"};
    const std::string roles = "/latest/meta-data/iam/security-credentials/";
    const bool has_session = request.headers["x-aws-ec2-metadata-token"] == "session";
    if (request.method == "PUT" && request.target == "/latest/api/token") return {200, "session"};
    if (request.target == roles && has_session) return {200, "web\n"};
    const std::string end = absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", expires, absl::UTCTimeZone());
    if (request.body.ends_with(
            "RoleArn=arn%3Arole%2Fa&RoleSessionName=eventlog&WebIdentityToken=pod%2Ftoken")) {
      return {
          200,
          fmt::format(
              "<Credentials><AccessKeyId>key{}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
              "<SessionToken>t</SessionToken><Expiration>{}</Expiration></Credentials>",
              ++issued, end)};
    }
    const bool is_task =
        request.target == "/task" && request.headers["authorization"] == "pod/token";
    if (!is_task && !(request.target == roles + "web" && has_session)) return {401};
    return {200,
            fmt::format(
                R"({{"AccessKeyId":"key{}","SecretAccessKey":"s","Token":"t","Expiration":"{}"}})",
                ++issued, end)};
  }

  const NoAwsEnvironment nothing;
  const test::TempDir directory;
  const absl::Time now = absl::FromUnixSeconds(absl::ToUnixSeconds(absl::Now()));
  absl::Time expires = now + absl::Hours(1);
  std::atomic<bool> is_down = false;
  std::atomic<int> issued = 0;
  const test::MockServer server{[this](const Request& request) { return Respond(request); }};
};

}  // namespace

TEST_CASE_METHOD(RoleService, "a role's credentials are cached, and renewed before they expire",
                 "[http_sinks]") {
  const Source source = GENERATE(Source::kWebIdentity, Source::kContainer, Source::kInstance);
  Select(source);
  AwsSession session({});
  const auto key_at = [&session](absl::Time time) {
    const auto access = session.Get(time);
    return access.ok() ? access->credentials.access_key_id : access.status().ToString();
  };
  REQUIRE(key_at(now) == "key1");
  CHECK(session.Get(now)->credentials.session_token == "t");
  CHECK(key_at(expires - absl::Minutes(6)) == "key1");
  CHECK(key_at(expires - absl::Minutes(4)) == "key2");
  is_down = true;
  CHECK(key_at(expires - absl::Minutes(1)) == "key2");
  CHECK_THAT(key_at(expires),
             Catch::StartsWith(source == Source::kInstance ? "key2" : "UNAVAILABLE"));
  CHECK(absl::IsUnauthenticated(AwsSession({.profile = "named"}).Get(now).status()));
}

TEST_CASE_METHOD(RoleService, "an instance's expired credentials are not fetched for each request",
                 "[http_sinks]") {
  Select(Source::kInstance);
  AwsSession session({});
  for (int i = 0; i < 3; ++i) CHECK(session.Get(expires + absl::Seconds(i)).ok());
  CHECK(issued == 1);
}

TEST_CASE_METHOD(RoleService, "rotated keys take effect, and missing keys never select a role",
                 "[http_sinks]") {
  Select(Source::kContainer);
  AwsSession session({});
  for (const std::string key : {"old", "new"}) {
    test::WriteFileText(directory / "keys",
                        "[default]\naws_secret_access_key=s\naws_access_key_id=" + key);
    CHECK(session.Get(now)->credentials.access_key_id == key);
    test::WriteFileText(directory / "keys", "");
    CHECK_THAT(session.Get(now).status().ToString(), Catch::Contains("no longer has credentials"));
  }
  CHECK(issued == 0);
}

TEST_CASE_METHOD(RoleService, "the S3 store fetches new credentials when its token is rejected",
                 "[http_sinks]") {
  Select(Source::kContainer);
  const test::MockServer bucket([](Request request) {
    return request.headers["authorization"].find("Credential=key2/") == std::string::npos
               ? Response{400, "<Error><Code>ExpiredToken</Code></Error>"}
               : Response{200, request.headers["x-amz-security-token"]};
  });
  CHECK((*S3Store({.bucket = "b", .endpoint = bucket.url()}))->Get("points/1", 9).value_or("") ==
        "t");
}

// ChooseAwsIdentity sends no request.
TEST_CASE_METHOD(RoleService, "only a setting selects a metadata service", "[http_sinks]") {
  const auto choose = [] { return ChooseAwsIdentity({}, *AwsConfig::Load("", "")); };
  REQUIRE_THAT(choose().status().ToString(), Catch::Contains("AWS_EC2_METADATA_DISABLED=false"));
  setenv("AWS_EC2_METADATA_DISABLED", "false", 1);
  CHECK(choose()->location == "http://169.254.169.254");
  for (const char* const url :
       {"http://example.invalid/", "http://127.0.0.1.invalid/", "http://localhost:80@a.invalid/"}) {
    setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url, 1);
    CHECK(absl::IsUnauthenticated(choose().status()));
  }
  setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/x", 1);
  CHECK(choose()->location == "http://169.254.170.2/v2/x");
}

TEST_CASE("request signatures match the examples in the AWS documentation", "[http_sinks]") {
  const std::string host = "examplebucket.s3.amazonaws.com";
  CHECK(SignatureOf({.method = "GET",
                     .host = host,
                     .path = "/test.txt",
                     .headers = {{"range", "bytes=0-9"}}}) ==
        "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
  CHECK(SignatureOf({.method = "PUT",
                     .host = host,
                     .path = EncodeAwsPath("/test$file.text"),
                     .headers = {{"date", "Fri, 24 May 2013 00:00:00 GMT"},
                                 {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
                     .body = "Welcome to Amazon S3."}) ==
        "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd");
  CHECK(SignatureOf({.method = "GET", .host = host, .path = "/", .query = "lifecycle="}) ==
        "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543");
  CHECK(SignatureOf({.method = "GET", .host = host, .path = "/", .query = "max-keys=2&prefix=J"}) ==
        "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST_CASE("S3 object names are URL-encoded as AWS requires", "[http_sinks]") {
  CHECK(EncodeAwsPath("/a b/date=1/~x+\xC3\xA4%.gz") == "/a%20b/date%3D1/~x%2B%C3%A4%25.gz");
}

TEST_CASE_METHOD(RoleService, "the options credentials_file and profile outrank the environment",
                 "[http_sinks]") {
  Select(Source::kContainer);
  const std::string file = directory / "keys";
  test::WriteFileText(file,
                      "\xef\xbb\xbf[default]\naws_access_key_id = a\naws_secret_access_key=b=\n\n"
                      "[other]\r\naws_access_key_id=c\r\naws_secret_access_key=d\r\n"
                      "aws_session_token=e\r\n[empty]\n");
  setenv("AWS_ACCESS_KEY_ID", "g", 1);
  setenv("AWS_SECRET_ACCESS_KEY", "h", 1);
  const auto get = [this](S3SinkOptions options) {
    return AwsSession(std::move(options)).Get(now);
  };
  CHECK(get({})->credentials.access_key_id == "g");
  CHECK(get({.credentials_file = file})->credentials == AwsCredentials{"a", "b="});
  CHECK(get({.profile = "other"})->credentials == AwsCredentials{"c", "d", "e"});
  CHECK_THAT(get({.profile = "empty"}).status().ToString(),
             Catch::Contains("\"empty\" has no credentials in " + file));
  CHECK_THAT(get({.credentials_file = directory / "none"}).status().ToString(),
             Catch::Contains("none (not found)"));
}

}  // namespace eventlog::internal
