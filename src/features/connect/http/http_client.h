// An HTTP client, built on libcurl, that sends one request at a time.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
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
  absl::Duration timeout = absl::InfiniteDuration();  // for the whole call, which may then stall
  // The call succeeds once the status line has arrived. The result then has as much of the body as
  // arrives within a moment, up to max_response_bytes.
  bool needs_only_status = false;
};

struct HttpResult {
  long status = 0;
  std::string body = {};
  absl::Duration retry_after = absl::ZeroDuration();  // from the header Retry-After
  std::optional<absl::Time> date = {};                // from the header Date
};

// How to reach a server.
struct HttpRoute {
  TlsOptions tls = {};
  std::string proxy = {};
  // Without `proxy`, uses the one in HTTPS_PROXY or http_proxy, unless NO_PROXY lists the server.
  bool uses_environment_proxy = false;
};

// One thread at a time may call the methods, except for Wakeup.
class HttpClient {
 public:
  explicit HttpClient(HttpRoute route);

  void set_route(HttpRoute route) { route_ = std::move(route); }
  // Sends the request and blocks until the server responds. Any HTTP status counts as success.
  // Errors, which show only the origin of the URL:
  // - Unavailable: there was no response, or the transfer took too long.
  // - Unauthenticated: a certificate or key file in the TLS options is unusable.
  // - Cancelled: Wakeup was called.
  absl::StatusOr<HttpResult> Send(const HttpCall& call);
  // Interrupts a blocked Send. Thread-safe.
  void Wakeup();

 private:
  void SetUp(const HttpCall& call, CurlResponse* response);
  CURLcode Perform(const HttpCall& call);
  long ResponseStatus() const;
  HttpResult ResultWith(std::string body) const;

  HttpRoute route_;
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> calls_;
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> call_;
  std::atomic<bool> is_woken_{false};
};

// Converts an unsuccessful HTTP response to a status, which shows only the origin of `url`.
absl::Status HttpError(const std::string& url, long status, std::string_view words);

}  // namespace eventlog::inline v1::internal
