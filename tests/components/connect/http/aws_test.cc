// Tests of request signing, against the examples in the S3 documentation, and of credential lookup.
#include <cstdlib>
#include <string>

#include "components/connect/http/mock_server.h"
#include "connect/http/aws_credentials.h"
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
    for (const char* const name :
         {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE",
          "AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ENDPOINT_URL_STS",
          "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
          "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "AWS_EC2_METADATA_SERVICE_ENDPOINT",
          "AWS_EC2_METADATA_DISABLED"}) {
      unsetenv(name);
    }
  }
};

// Plays STS, the container agent and the instance metadata service on the loopback interface.
struct RoleService {
  using Request = test::MockServer::Request;
  using Response = test::MockServer::Response;

  RoleService() {
    setenv("AWS_SHARED_CREDENTIALS_FILE", (directory / "none").c_str(), 1);
    test::WriteFileText(directory / "token", "pod/token\n");
  }
  ~RoleService() { const NoAwsEnvironment again; }
  RoleService(const RoleService&) = delete;
  RoleService& operator=(const RoleService&) = delete;

  void Select(AwsRole::Kind kind) const {
    const std::string token = directory / "token";
    if (kind == AwsRole::Kind::kWebIdentity) {
      setenv("AWS_ENDPOINT_URL_STS", server.url().c_str(), 1);
      setenv("AWS_ROLE_ARN", "arn:role/a", 1);
      setenv("AWS_WEB_IDENTITY_TOKEN_FILE", token.c_str(), 1);
    } else if (kind == AwsRole::Kind::kContainer) {
      setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", (server.url() + "/task").c_str(), 1);
      setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token.c_str(), 1);
    } else {
      setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", server.url().c_str(), 1);
    }
  }
  Response Respond(Request request) {
    if (is_down) return {503};
    const std::string roles = "/latest/meta-data/iam/security-credentials/";
    const bool has_session = request.headers["x-aws-ec2-metadata-token"] == "session";
    if (request.method == "PUT" && request.target == "/latest/api/token") return {200, "session"};
    if (request.target == roles && has_session) return {200, "web\n"};
    const std::string end = absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", expires, absl::UTCTimeZone());
    if (request.body.ends_with(
            "RoleArn=arn%3Arole%2Fa&RoleSessionName=eventlog&WebIdentityToken=pod%2Ftoken")) {
      return {200,
              fmt::format("<AccessKeyId>key{}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
                          "<SessionToken>t</SessionToken><Expiration>{}</Expiration>",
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
  const absl::Time expires = now + absl::Hours(1);
  std::atomic<bool> is_down = false;
  std::atomic<int> issued = 0;
  const test::MockServer server{[this](const Request& request) { return Respond(request); }};
};

}  // namespace

TEST_CASE_METHOD(RoleService, "a role's credentials are cached, and renewed before they expire",
                 "[http_sinks]") {
  Select(
      GENERATE(AwsRole::Kind::kWebIdentity, AwsRole::Kind::kContainer, AwsRole::Kind::kInstance));
  AwsCredentialSource source("", "", "eu-west-1");
  REQUIRE(source.Get(now).status().ToString() == "OK");
  CHECK(source.Get(now)->session_token == "t");
  CHECK(source.Get(expires - absl::Minutes(6))->access_key_id == "key1");
  CHECK(source.Get(expires - absl::Minutes(4))->access_key_id == "key2");
  is_down = true;
  CHECK(source.Get(expires - absl::Minutes(1))->access_key_id == "key2");
  CHECK(absl::IsUnavailable(source.Get(expires).status()));
  CHECK(absl::IsUnauthenticated(AwsCredentialSource("", "named", "eu-west-1").Get(now).status()));
}

TEST_CASE_METHOD(RoleService, "the S3 store fetches new credentials when its token is rejected",
                 "[http_sinks]") {
  Select(AwsRole::Kind::kContainer);
  const test::MockServer bucket([](Request request) {
    return request.headers["authorization"].find("Credential=key2/") == std::string::npos
               ? Response{400, "<Code>ExpiredToken</Code>"}
               : Response{200, request.headers["x-amz-security-token"]};
  });
  CHECK((*S3Store({.bucket = "b", .endpoint = bucket.url()}))->Get("points/1", 9).value_or("") ==
        "t");
}

// FindAwsRole sends no request.
TEST_CASE_METHOD(RoleService, "only the environment selects a role", "[http_sinks]") {
  REQUIRE_FALSE(FindAwsRole("r")->has_value());
  CHECK_THAT(AwsCredentialSource("", "", "r").Get(now).status().ToString(),
             Catch::Contains("AWS_EC2_METADATA_DISABLED=false"));
  setenv("AWS_EC2_METADATA_DISABLED", "false", 1);
  CHECK(FindAwsRole("r")->value().url == "http://169.254.169.254");
  for (const char* const url :
       {"http://example.invalid/", "http://127.0.0.1.invalid/", "http://localhost:80@a.invalid/"}) {
    setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url, 1);
    CHECK(absl::IsUnauthenticated(FindAwsRole("r").status()));
  }
  setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/x", 1);
  CHECK(FindAwsRole("r")->value().url == "http://169.254.170.2/v2/x");
  setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "token", 1);
  CHECK(FindAwsRole("r")->value().url == "https://sts.r.amazonaws.com");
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

TEST_CASE("AWS credentials are read from the environment or from the credentials file",
          "[http_sinks]") {
  const NoAwsEnvironment nothing;
  const test::TempDir directory;
  const std::string file = directory / "credentials";
  test::WriteFileText(file,
                      "[default]\naws_access_key_id = a\naws_secret_access_key=b=\n\n"
                      "[other]\r\naws_access_key_id=c\r\naws_secret_access_key=d\r\n"
                      "aws_session_token=e\r\n[half]\naws_access_key_id=f\n");
  CHECK(FindAwsCredentials(file, "")->secret_access_key == "b=");
  CHECK(FindAwsCredentials(file, "other")->session_token == "e");
  setenv("AWS_PROFILE", "other", 1);
  setenv("AWS_SHARED_CREDENTIALS_FILE", file.c_str(), 1);
  CHECK(FindAwsCredentials("", "")->access_key_id == "c");
  setenv("AWS_ACCESS_KEY_ID", "g", 1);
  CHECK(FindAwsCredentials("", "")->access_key_id == "c");  // a key ID without a secret is ignored
  setenv("AWS_SECRET_ACCESS_KEY", "h", 1);
  CHECK(FindAwsCredentials("", "")->access_key_id == "g");
  CHECK(FindAwsCredentials(file, "")->access_key_id == "c");
  CHECK(FindAwsCredentials("", "default")->access_key_id == "a");  // an explicit profile wins
  const absl::Status half = FindAwsCredentials(file, "half").status();
  CHECK(absl::IsUnauthenticated(half));
  CHECK_THAT(std::string(half.message()), Catch::Contains(file + " has no profile [half]"));
  CHECK_THAT(std::string(FindAwsCredentials(directory / "none", "").status().message()),
             Catch::Contains("none"));
  const NoAwsEnvironment again;
}

}  // namespace eventlog::internal
