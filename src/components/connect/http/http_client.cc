#include "connect/http/http_client.h"

#include <algorithm>
#include <utility>

#include "base/no_cancellation.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr long kMaxConnectSeconds = 10;
constexpr int kMaxPollMs = 1000;  // libcurl checks its timeouts at least this often

CURLM* NewCalls() {
  StartCurl();
  return curl_multi_init();
}

}  // namespace

HttpClient::HttpClient(TlsOptions tls, Proxy proxy)
    : tls_(std::move(tls)),
      proxy_(std::move(proxy)),
      calls_(NewCalls(), &curl_multi_cleanup),
      call_(curl_easy_init(), &curl_easy_cleanup) {}

absl::StatusOr<HttpResult> HttpClient::Send(const HttpCall& call) {
  is_woken_.store(false);
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(nullptr,
                                                                      &curl_slist_free_all);
  // Suppress the "Expect" header, so that libcurl sends a large body without first waiting for "100
  // Continue".
  headers.reset(curl_slist_append(nullptr, "Expect:"));
  for (const std::string& header : call.headers) curl_slist_append(headers.get(), header.c_str());
  CurlResponse response = {.max_bytes = call.max_response_bytes};
  CURL* const curl = call_.get();
  curl_easy_reset(curl);  // resets the options but keeps the connection open
  curl_easy_setopt(curl, CURLOPT_URL, call.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L);
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, call.method.c_str());
  if (!call.body.empty() || call.method == "POST") {
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(call.body.size()));
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, call.body.empty() ? "" : call.body.data());
  }
  if (!proxy_.url.empty()) {
    curl_easy_setopt(curl, CURLOPT_PROXY, proxy_.url.c_str());
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "");
  } else if (!proxy_.from_environment) {
    curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
  }
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT,
                   std::min(kMaxConnectSeconds, call.max_stall_seconds));
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, call.max_stall_seconds);
  SetUpCall(curl, tls_, &response);
  curl_multi_add_handle(calls_.get(), curl);
  const CURLcode done = Perform();
  curl_multi_remove_handle(calls_.get(), curl);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, nullptr);
  if (done == CURLE_OK) {
    HttpResult result = {.body = std::move(response.body)};
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &result.status);
    curl_off_t seconds = 0;
    curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &seconds);
    result.retry_after = absl::Seconds(seconds);
    return result;
  }
  const std::string url = call.url.substr(0, call.url.find('?'));
  if (done == CURLE_ABORTED_BY_CALLBACK) return absl::CancelledError(url);
  return response.ToStatus(url, done);
}

CURLcode HttpClient::Perform() {
  const internal::NoCancellation no_cancellation;
  for (int running = 1;;) {
    if (curl_multi_perform(calls_.get(), &running) != CURLM_OK) return CURLE_FAILED_INIT;
    if (running == 0) break;
    if (is_woken_.load()) return CURLE_ABORTED_BY_CALLBACK;
    curl_multi_poll(calls_.get(), nullptr, 0, kMaxPollMs, nullptr);
  }
  int left = 0;
  const CURLMsg* const message = curl_multi_info_read(calls_.get(), &left);
  return message == nullptr ? CURLE_FAILED_INIT : message->data.result;
}

void HttpClient::Wakeup() {
  is_woken_.store(true);
  curl_multi_wakeup(calls_.get());
}

void CheckServer(std::string_view option, const std::string& url, const TlsOptions& tls,
                 ValidationErrors* errors) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  // Reject credentials in the URL, because error messages include the URL.
  const bool is_server = (url.starts_with("http://") || url.starts_with("https://")) &&
                         url.find_first_of("?#@") == std::string::npos &&
                         curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK;
  errors->Require(
      is_server,
      fmt::format("{} must be an address such as https://10.0.0.1:9200, without credentials",
                  option));
  errors->Require(tls.certificate_file.empty() == tls.private_key_file.empty(),
                  "certificate_file and private_key_file must be set together");
}

std::string WithoutSlashes(std::string url) {
  while (url.ends_with('/')) url.pop_back();
  return url;
}

absl::Status HttpError(const std::string& url, long status, std::string_view words) {
  const bool has_words = words.find_first_not_of(": ") != std::string_view::npos;
  const std::string message = fmt::format("{} returned HTTP {}{}", url, status,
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
