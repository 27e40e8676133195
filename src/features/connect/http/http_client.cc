#include "connect/http/http_client.h"

#include <algorithm>
#include <utility>

#include "base/no_cancellation.h"
#include "connect/http/url.h"
#include "eventlog/clock.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr long kMaxConnectSeconds = 10;
constexpr int kMaxPollMs = 1000;  // libcurl checks its timeouts at least this often
// How long to wait for a body that is not needed. Its end allows the connection to be reused.
constexpr int kBodyGraceMs = 100;

CURLM* NewCalls() {
  StartCurl();
  return curl_multi_init();
}

}  // namespace

HttpClient::HttpClient(HttpRoute route)
    : route_(std::move(route)),
      calls_(NewCalls(), &curl_multi_cleanup),
      call_(curl_easy_init(), &curl_easy_cleanup) {}

void HttpClient::SetUp(const HttpCall& call, CurlResponse* response) {
  CURL* const curl = call_.get();
  curl_easy_reset(curl);  // resets the options but keeps the connection open
  curl_easy_setopt(curl, CURLOPT_URL, call.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, call.method.c_str());
  if (!call.body.empty() || call.method == "POST") {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call.body.size()));
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, call.body.empty() ? "" : call.body.data());
  }
  if (!route_.proxy.empty()) {
    curl_easy_setopt(curl, CURLOPT_PROXY, route_.proxy.c_str());
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "");
  } else if (!route_.uses_environment_proxy) {
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  }
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT,
                   std::min(kMaxConnectSeconds, call.max_stall_seconds));
  if (call.timeout == absl::InfiniteDuration()) {
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, call.max_stall_seconds);
  } else {
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS,
                     static_cast<long>(absl::ToInt64Milliseconds(call.timeout)));
  }
  SetUpCall(curl, route_.tls, response);
}

absl::StatusOr<HttpResult> HttpClient::Send(const HttpCall& call) {
  is_woken_.store(false);
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(nullptr,
                                                                      &curl_slist_free_all);
  // Suppress the "Expect" header, so that libcurl sends a large body without first waiting for "100
  // Continue".
  headers.reset(curl_slist_append(nullptr, "Expect:"));
  for (const std::string& header : call.headers) curl_slist_append(headers.get(), header.c_str());
  CurlResponse response = {.max_bytes = call.max_response_bytes};
  SetUp(call, &response);
  CURL* const curl = call_.get();
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_multi_add_handle(calls_.get(), curl);
  const CURLcode done = Perform(call);
  curl_multi_remove_handle(calls_.get(), curl);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, nullptr);
  if (done == CURLE_OK || (call.needs_only_status && ResponseStatus() >= 200)) {
    return ResultWith(std::move(response.body));
  }
  if (done == CURLE_ABORTED_BY_CALLBACK) return absl::CancelledError(OriginOf(call.url));
  return response.ToStatus(OriginOf(call.url), done);
}

long HttpClient::ResponseStatus() const {
  long status = 0;
  curl_easy_getinfo(call_.get(), CURLINFO_RESPONSE_CODE, &status);
  return status;
}

HttpResult HttpClient::ResultWith(std::string body) const {
  HttpResult result = {.status = ResponseStatus(), .body = std::move(body)};
  curl_off_t seconds = 0;
  curl_easy_getinfo(call_.get(), CURLINFO_RETRY_AFTER, &seconds);
  result.retry_after = absl::Seconds(seconds);
  curl_header* date = nullptr;
  if (curl_easy_header(call_.get(), "Date", 0, CURLH_HEADER, -1, &date) == CURLHE_OK) {
    const int64_t unix_seconds = curl_getdate(date->value, nullptr);
    if (unix_seconds > 0) result.date = absl::FromUnixSeconds(unix_seconds);
  }
  return result;
}

CURLcode HttpClient::Perform(const HttpCall& call) {
  const internal::NoCancellation no_cancellation;
  absl::Duration grace_end = absl::InfiniteDuration();
  for (int running = 1;;) {
    if (curl_multi_perform(calls_.get(), &running) != CURLM_OK) return CURLE_FAILED_INIT;
    if (running == 0) break;
    if (is_woken_.load()) return CURLE_ABORTED_BY_CALLBACK;
    curl_off_t sent = 0;  // a server can respond before it has read the request
    curl_easy_getinfo(call_.get(), CURLINFO_SIZE_UPLOAD_T, &sent);
    const bool has_enough =
        call.needs_only_status && ResponseStatus() >= 200 && sent >= std::ssize(call.body);
    if (has_enough) {
      const absl::Duration now = Clock::System()->Monotonic();
      if (now >= grace_end) return CURLE_OK;
      grace_end = std::min(grace_end, now + absl::Milliseconds(kBodyGraceMs));
    }
    curl_multi_poll(calls_.get(), nullptr, 0, has_enough ? kBodyGraceMs : kMaxPollMs, nullptr);
  }
  int left = 0;
  const CURLMsg* const message = curl_multi_info_read(calls_.get(), &left);
  return message == nullptr ? CURLE_FAILED_INIT : message->data.result;
}

void HttpClient::Wakeup() {
  is_woken_.store(true);
  curl_multi_wakeup(calls_.get());
}

absl::Status HttpError(const std::string& url, long status, std::string_view words) {
  const bool has_words = words.find_first_not_of(": ") != std::string_view::npos;
  const std::string message = fmt::format("{} returned HTTP {}{}", OriginOf(url), status,
                                          has_words ? ": " + PrintableLine(words) : "");
  switch (status) {
    case 401:
      return absl::UnauthenticatedError(message);
    case 403:
      return absl::PermissionDeniedError(message);
    case 404:
      return absl::NotFoundError(message);
    default:
      return absl::UnavailableError(message);
  }
}

}  // namespace eventlog::inline v1::internal
