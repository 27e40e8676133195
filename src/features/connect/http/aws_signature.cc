#include "connect/http/aws_signature.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/assert.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kSha256Bytes = 32;

unsigned char* BytesOf(std::string* text) { return reinterpret_cast<unsigned char*>(text->data()); }

std::string HexSha256(std::string_view text) { return absl::BytesToHexString(Sha256(text)); }

}  // namespace

std::string HmacSha256(const std::string& key, const std::string& text) {
  std::string code(kSha256Bytes, '\0');
  EVENTLOG_ASSERT(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                       reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                       BytesOf(&code), nullptr) != nullptr);
  return code;
}

std::string Sha256(std::string_view text) {
  std::string hash(kSha256Bytes, '\0');
  EVENTLOG_ASSERT(
      EVP_Digest(text.data(), text.size(), BytesOf(&hash), nullptr, EVP_sha256(), nullptr) == 1);
  return hash;
}

std::string Md5(std::string_view text) {
  std::string hash(EVP_MAX_MD_SIZE, '\0');
  unsigned bytes = 0;
  EVP_Digest(text.data(), text.size(), BytesOf(&hash), &bytes, EVP_md5(), nullptr);
  return hash.substr(0, bytes);
}

AwsAddress SplitAwsUrl(const std::string& url) {
  const std::size_t host = std::min(url.find("://") + 3, url.size());
  const std::size_t path = std::min(url.find('/', host), url.size());
  return {url.substr(0, host), url.substr(host, path - host), url.substr(path)};
}

std::string EncodeAwsPath(std::string_view path) {
  std::string encoded;
  for (const char letter : path) {
    if (absl::ascii_isalnum(static_cast<unsigned char>(letter)) ||
        std::string_view("-._~/").find(letter) != std::string_view::npos) {
      encoded.push_back(letter);
    } else {
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(letter));
    }
  }
  return encoded;
}

std::string EncodeAwsParameter(std::string_view text) {
  return absl::StrReplaceAll(EncodeAwsPath(text), {{"/", "%2F"}});
}

std::vector<std::string> SignAwsRequest(const AwsRequest& request,
                                        const AwsCredentials& credentials,
                                        const std::string& region, absl::Time now) {
  const std::string time = absl::FormatTime("%Y%m%dT%H%M%SZ", now, absl::UTCTimeZone());
  const std::string day = time.substr(0, time.find('T'));
  const std::string body_hash = HexSha256(request.body);
  std::map<std::string, std::string> headers = request.headers;
  headers["host"] = request.host;
  headers["x-amz-content-sha256"] = body_hash;
  headers["x-amz-date"] = time;
  if (!credentials.session_token.empty()) {
    headers["x-amz-security-token"] = credentials.session_token;
  }
  std::string canonical = fmt::format("{}\n{}\n{}\n", request.method, request.path, request.query);
  std::string names;
  std::vector<std::string> sent;
  for (const auto& [name, value] : headers) {
    absl::StrAppend(&canonical, name, ":", value, "\n");
    absl::StrAppend(&names, names.empty() ? "" : ";", name);
    sent.push_back(name + ": " + value);
  }
  absl::StrAppend(&canonical, "\n", names, "\n", body_hash);

  const std::string scope = fmt::format("{}/{}/{}/aws4_request", day, region, request.service);
  std::string key = "AWS4" + credentials.secret_access_key;
  for (const std::string& part : {day, region, request.service, std::string("aws4_request")}) {
    key = HmacSha256(key, part);
  }
  const std::string signature = absl::BytesToHexString(HmacSha256(
      key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, HexSha256(canonical))));
  sent.push_back(
      fmt::format("authorization: AWS4-HMAC-SHA256 Credential={}/{},SignedHeaders={},Signature={}",
                  credentials.access_key_id, scope, names, signature));
  return sent;
}

}  // namespace eventlog::inline v1::internal
