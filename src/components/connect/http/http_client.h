// An HTTP client, built on libcurl, that sends one request at a time.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/validation_errors.h"
#include "curl/curl_call.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1::internal {

struct HttpCall {
  std::string method = {};
  std::string url = {};
  std::vector<std::string> headers = {};  // "Content-Type: application/json"
  std::string_view body = {};
  std::size_t max_response_bytes = CurlResponse().max_bytes;
  long max_stall_seconds = 60;  // also for connecting, which takes at most 10 s
};

struct HttpResult {
  long status = 0;
  std::string body = {};
  absl::Duration retry_after = absl::ZeroDuration();  // from the header Retry-After
};

// The default is no proxy.
struct Proxy {
  std::string url = {};
  // Without `url`, uses the one in HTTPS_PROXY or http_proxy, unless NO_PROXY lists the server.
  bool from_environment = false;
};

// One thread at a time may call the methods, except for Wakeup.
class HttpClient {
 public:
  explicit HttpClient(TlsOptions tls, Proxy proxy = {});

  // Sends the request and blocks until the server responds. Any HTTP status counts as success.
  // Errors:
  // - Unavailable: there was no response, or the transfer stalled for too long.
  // - Unauthenticated: a certificate or key file in the TLS options is unusable.
  // - Cancelled: Wakeup was called.
  absl::StatusOr<HttpResult> Send(const HttpCall& call);
  // Interrupts a blocked Send. Thread-safe.
  void Wakeup();

 private:
  CURLcode Perform();

  const TlsOptions tls_;
  const Proxy proxy_;
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> calls_;
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> call_;
  std::atomic<bool> is_woken_{false};
};

// Validates the URL of a server and its TLS files, and adds an error for each problem.
void CheckServer(std::string_view option, const std::string& url, const TlsOptions& tls,
                 ValidationErrors* errors);
// Returns `url` without trailing slashes.
std::string WithoutSlashes(std::string url);

// Converts an unsuccessful HTTP response to a status.
absl::Status HttpError(const std::string& url, long status, std::string_view words);

}  // namespace eventlog::inline v1::internal
