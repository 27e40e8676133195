// Sends requests to a server over HTTP, one after another, by libcurl.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mistakes.h"
#include "curl/curl_call.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1::internal {

struct HttpCall {
  std::string method = {};
  std::string url = {};
  std::vector<std::string> headers = {};  // "Content-Type: application/json"
  std::string_view body = {};
  std::size_t max_response_bytes = CurlAnswer().max_bytes;
};

struct HttpResult {
  long status = 0;
  std::string body = {};
};

// How to reach a server. By the environment: through HTTPS_PROXY or http_proxy, unless NO_PROXY has
// the server.
enum class Proxy { kNone, kFromEnvironment };

// One thread at a time calls all but Wakeup.
class HttpClient {
 public:
  explicit HttpClient(TlsOptions tls, Proxy proxy = Proxy::kNone);

  // Blocks until the server has answered, whatever it says. Unavailable: it has not, or nothing has
  // moved for a minute; Unauthenticated: a file of `tls` cannot be used; Cancelled: by Wakeup.
  absl::StatusOr<HttpResult> Send(const HttpCall& call);
  // Ends a Send that waits. From any thread.
  void Wakeup();

 private:
  CURLcode Perform();

  const TlsOptions tls_;
  const Proxy proxy_;
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> calls_;
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> call_;
  std::atomic<bool> is_woken_{false};
};

// Adds what is wrong with the address of a server and with the files for its TLS.
void CheckServer(std::string_view option, const std::string& url, const TlsOptions& tls,
                 Mistakes* mistakes);
// The same address without slashes at its end.
std::string WithoutSlashes(std::string url);

// The error for an answer whose status is not that of a success.
absl::Status RefusalOf(const std::string& url, long status, std::string_view words);

}  // namespace eventlog::inline v1::internal
