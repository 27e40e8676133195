// Tests of request signing, against the examples in the S3 documentation, and of credential lookup.
#include <cstdlib>
#include <string>

#include "connect/http/aws_credentials.h"
#include "connect/http/aws_signature.h"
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
          "AWS_SHARED_CREDENTIALS_FILE"}) {
      unsetenv(name);
    }
  }
};

}  // namespace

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
