// Signs AWS requests with Signature Version 4. libcurl can do that too, but version 7.88 repeats
// the header X-Amz-Date if it is given a time, which a corrected clock needs.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

namespace eventlog::inline v1::internal {

struct AwsCredentials {
  std::string access_key_id = {};
  std::string secret_access_key = {};
  std::string session_token = {};  // empty for long-term credentials

  bool operator==(const AwsCredentials&) const = default;
};

// The parts of an HTTP request that the signature covers, exactly as they are sent.
struct AwsRequest {
  std::string service = "s3";
  std::string method = {};
  std::string host = {};                            // with the port, unless it is the default
  std::string path = {};                            // URL-encoded
  std::string query = {};                           // URL-encoded, with sorted parameters
  std::map<std::string, std::string> headers = {};  // additional headers, with lowercase names
  std::string_view body = {};
};

// The parts of "https://host:port/path".
struct AwsAddress {
  std::string scheme = {};  // with "://"
  std::string host = {};
  std::string path = {};
};
AwsAddress SplitAwsUrl(const std::string& url);

// URL-encodes a path: "a b/c" becomes "a%20b/c".
std::string EncodeAwsPath(std::string_view path);
// Like EncodeAwsPath, but also encodes '/'.
std::string EncodeAwsParameter(std::string_view text);

// These return raw bytes.
std::string Sha256(std::string_view text);
std::string Md5(std::string_view text);  // empty if OpenSSL is restricted to FIPS algorithms
std::string HmacSha256(const std::string& key, const std::string& text);

// Returns all headers of the request, including its signature for `region`.
std::vector<std::string> SignAwsRequest(const AwsRequest& request,
                                        const AwsCredentials& credentials,
                                        const std::string& region, absl::Time now);

}  // namespace eventlog::inline v1::internal
