// Helpers for all libcurl calls. Header-only, because the targets that link libcurl have no other
// library in common.
#pragma once

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <mutex>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1::internal {

// Initializes libcurl. Must be called before any other libcurl function.
inline void StartCurl() {
  static std::once_flag once;
  std::call_once(once, [] { curl_global_init(CURL_GLOBAL_DEFAULT); });
}

// Converts untrusted text from a server to one printable line of limited length.
inline std::string PrintableLine(std::string_view text) {
  constexpr std::size_t kMaxWords = 300;
  std::string words(text.substr(0, kMaxWords));
  std::replace_if(
      words.begin(), words.end(), [](unsigned char c) { return !absl::ascii_isprint(c); }, ' ');
  return words;
}

// Receives the response body, or the error if there is no response. Must outlive the call.
struct CurlResponse {
  std::string body = {};
  std::size_t max_bytes = 64 << 20;  // a longer body fails the call
  std::array<char, CURL_ERROR_SIZE> error = {};

  // Returns the error of a failed call: Unauthenticated if a local certificate, key or CA file is
  // unusable, and Unavailable otherwise.
  absl::Status ToStatus(const std::string& url, CURLcode code) const {
    const std::string why =
        url + ": " + PrintableLine(error[0] == 0 ? curl_easy_strerror(code) : error.data());
    // Newer versions of libcurl have no specific code for an unusable key.
    const bool is_own_key =
        code == CURLE_BAD_FUNCTION_ARGUMENT && why.find("private key") != std::string::npos;
    const bool is_own_file =
        is_own_key || code == CURLE_SSL_CERTPROBLEM || code == CURLE_SSL_CACERT_BADFILE;
    return is_own_file ? absl::UnauthenticatedError(why) : absl::UnavailableError(why);
  }
};

inline std::size_t AppendResponse(char* bytes, std::size_t size, std::size_t count, void* to) {
  auto* const answer = static_cast<CurlResponse*>(to);
  if (answer->body.size() + size * count > answer->max_bytes) return 0;
  answer->body.append(bytes, size * count);
  return size * count;
}

inline void SetUpCall(CURL* call, const TlsOptions& tls, CurlResponse* answer) {
  curl_easy_setopt(call, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(call, CURLOPT_WRITEFUNCTION, &AppendResponse);
  curl_easy_setopt(call, CURLOPT_WRITEDATA, answer);
  curl_easy_setopt(call, CURLOPT_ERRORBUFFER, answer->error.data());
  const auto set_file = [call](CURLoption option, const std::string& file) {
    if (!file.empty()) curl_easy_setopt(call, option, file.c_str());
  };
  set_file(CURLOPT_CAINFO, tls.ca_file);
  set_file(CURLOPT_SSLCERT, tls.certificate_file);
  set_file(CURLOPT_SSLKEY, tls.private_key_file);
  curl_easy_setopt(call, CURLOPT_KEYPASSWD, "");  // otherwise libcurl prompts on the terminal
}

}  // namespace eventlog::inline v1::internal
