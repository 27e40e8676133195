// Coordinator backed by etcd. Uses etcd's JSON API over HTTP to avoid a dependency on gRPC.
#include "eventlog/etcd_coordinator.h"

#include <algorithm>
#include <atomic>
#include <charconv>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/strip.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/no_cancellation.h"
#include "base/text.h"
#include "base/validation_errors.h"
#include "curl/curl_call.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace {

using internal::PrintableLine;
using nlohmann::json;

constexpr absl::Duration kCallTimeout = absl::Seconds(3);  // for a whole call, including retries
// With several etcd servers, the timeout for the first attempt on each of them.
constexpr absl::Duration kFirstAttemptTimeout = absl::Milliseconds(500);

absl::Duration Now() { return Clock::System()->Monotonic(); }

// Converts a timeout for libcurl. Never returns 0, which libcurl treats as no limit.
long ToMs(absl::Duration time) {
  return std::max<long>(1, static_cast<long>(absl::ToInt64Milliseconds(time)));
}

std::string Base64(std::string_view text) {
  return absl::Base64Escape(absl::string_view(text.data(), text.size()));
}

// Returns the string field `name`, or an empty string if it is missing.
std::string TextIn(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

// Parses the revision field `name`. etcd encodes numbers as JSON strings.
absl::StatusOr<int64_t> VersionIn(const json& object, const char* name) {
  const std::string text = TextIn(object, name);
  int64_t version = 0;
  std::from_chars(text.data(), text.data() + text.size(), version);
  if (version <= 0)
    return absl::DataLossError(std::string("etcd: the response has no valid ") + name);
  return version;
}

// Converts an HTTP error response to a status. The error text is in the JSON field "message" (newer
// etcd versions) or "error" (older ones). A proxy's response has neither field, so its whole body
// is used.
absl::Status Refusal(const std::string& url, long code, const json& parsed,
                     const std::string& response) {
  std::string words = PrintableLine(TextIn(parsed, "message"));
  if (words.empty()) words = PrintableLine(TextIn(parsed, "error"));
  if (words.empty()) words = PrintableLine(response);
  const std::string message = url + " returned HTTP " + std::to_string(code) + ": " + words;
  switch (code) {
    case 400:  // also returned if the credentials are missing
    case 401:
      return absl::UnauthenticatedError(message);
    case 403:
      return absl::PermissionDeniedError(message);
    case 404:
      return absl::UnimplementedError(message);
    case 429:
      return absl::ResourceExhaustedError(message);
    default:
      return absl::UnavailableError(message);
  }
}

struct Request {
  std::string path;
  std::string body;
  bool changes = false;  // true for a write, which must not be sent twice
};

// Result of one request to one server.
struct Outcome {
  absl::StatusOr<json> response = absl::UnknownError("");
  bool was_late = false;
  bool was_refused = false;  // the server returned an error response
  bool may_be_done = false;
};

class EtcdCoordinator final : public Coordinator {
 public:
  // The endpoints must not end with a slash.
  explicit EtcdCoordinator(EtcdCoordinatorOptions options)
      : options_(std::move(options)), key_(Base64(options_.key)) {}

  absl::StatusOr<Entry> Read() override EVENTLOG_LOCKS(mutex_) {
    EVENTLOG_ASSIGN_OR_RETURN(const json response,
                              Post({"/v3/kv/range", json{{"key", key_}}.dump()}));
    const json found = response.value("kvs", json::array());
    if (!found.is_array() || found.empty() || !found[0].is_object()) return Entry();
    Entry entry;
    EVENTLOG_ASSIGN_OR_RETURN(entry.version, VersionIn(found[0], "mod_revision"));
    std::string value;
    if (!absl::Base64Unescape(TextIn(found[0], "value"), &value)) {
      return absl::DataLossError("etcd: the stored value is not valid base64");
    }
    entry.value = std::move(value);
    return entry;
  }

  // A key that does not exist has revision 0.
  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override
      EVENTLOG_LOCKS(mutex_) {
    const json unchanged = {{"key", key_},
                            {"target", "MOD"},
                            {"result", "EQUAL"},
                            {"mod_revision", std::to_string(version)}};
    const json put = {{"request_put", {{"key", key_}, {"value", Base64(value)}}}};
    const json change = {{"compare", json::array({unchanged})}, {"success", json::array({put})}};
    EVENTLOG_ASSIGN_OR_RETURN(const json response,
                              Post({"/v3/kv/txn", change.dump(), /*changes=*/true}));
    if (response.value("succeeded", json()) != true) {
      return absl::AbortedError(
          "etcd: compare-and-set failed: the key was modified after it was read");
    }
    return VersionIn(response.value("header", json()), "revision");
  }

 private:
  // Sends the request. Logs in first if there is no token yet, or if etcd rejects the token. A
  // token expires after a few minutes, and when the server restarts.
  absl::StatusOr<json> Post(const Request& request) EVENTLOG_LOCKS(mutex_) {
    const absl::Duration end = Now() + kCallTimeout;
    if (options_.user.empty()) return Send(request, "", end);
    std::string token = Token();
    if (!token.empty()) {
      absl::StatusOr<json> response = Send(request, token, end);
      if (!absl::IsUnauthenticated(response.status())) return response;
    }
    EVENTLOG_ASSIGN_OR_RETURN(token, LogIn(end));
    return Send(request, token, end);
  }

  absl::StatusOr<std::string> LogIn(absl::Duration end) EVENTLOG_LOCKS(mutex_) {
    const json login = {{"name", options_.user}, {"password", options_.password}};
    EVENTLOG_ASSIGN_OR_RETURN(const json response,
                              Send({"/v3/auth/authenticate", login.dump()}, "", end));
    std::string token = TextIn(response, "token");
    if (token.empty() || !std::all_of(token.begin(), token.end(), absl::ascii_isgraph)) {
      return absl::DataLossError("etcd: the authentication response has no valid token");
    }
    internal::MutexLock lock(&mutex_);
    token_ = token;
    return token;
  }
  std::string Token() EVENTLOG_LOCKS(mutex_) {
    internal::MutexLock lock(&mutex_);
    return token_;
  }

  // Tries each server in turn until one succeeds. If any attempt timed out, tries all servers again
  // with a longer timeout. A write is not retried once a server may have applied it, because it
  // must not be applied twice.
  absl::StatusOr<json> Send(const Request& request, const std::string& token, absl::Duration end) {
    const std::size_t count = options_.endpoints.size();
    absl::Status failed =
        absl::UnavailableError("etcd: timed out before the request could be sent");
    bool has_server_error = false;
    for (const bool uses_full_timeout : {count == 1, true}) {
      bool was_late = false;
      for (std::size_t left = count; left > 0 && Now() < end; --left) {
        const std::size_t at = current_.load() % count;
        const absl::Duration share = (end - Now()) / left;
        Outcome outcome =
            SendTo(options_.endpoints[at] + request.path, request, token,
                   uses_full_timeout ? share : std::min(share, kFirstAttemptTimeout), end);
        if (outcome.response.ok()) return std::move(outcome.response);
        current_.store(at + 1);
        // Prefer a server's error response to a connection error: it is more informative.
        if (outcome.was_refused || !has_server_error) failed = outcome.response.status();
        has_server_error = has_server_error || outcome.was_refused;
        if (outcome.may_be_done && request.changes) return failed;
        was_late = was_late || outcome.was_late;
      }
      if (!was_late) break;
    }
    return failed;
  }

  // Sends the request to one server. `timeout` limits the time to connect, and the total time of a
  // read. A write cannot be retried on another server, so it may run until the deadline `end`.
  Outcome SendTo(const std::string& url, const Request& request, const std::string& token,
                 absl::Duration timeout, absl::Duration end) const {
    const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl(curl_easy_init(),
                                                                   &curl_easy_cleanup);
    std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers(nullptr,
                                                                        &curl_slist_free_all);
    if (!token.empty()) {
      headers.reset(curl_slist_append(nullptr, ("Authorization: " + token).c_str()));
    }
    internal::CurlResponse response;
    CURL* const call = curl.get();
    curl_easy_setopt(call, CURLOPT_URL, url.c_str());
    curl_easy_setopt(call, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(call, CURLOPT_POSTFIELDS, request.body.data());
    curl_easy_setopt(call, CURLOPT_POSTFIELDSIZE, static_cast<long>(request.body.size()));
    curl_easy_setopt(call, CURLOPT_NOPROXY, "*");
    curl_easy_setopt(call, CURLOPT_CONNECTTIMEOUT_MS, ToMs(timeout));
    curl_easy_setopt(call, CURLOPT_TIMEOUT_MS, ToMs(request.changes ? end - Now() : timeout));
    internal::SetUpCall(call, options_.tls, &response);
    const internal::NoCancellation no_cancellation;
    const CURLcode done = curl_easy_perform(call);
    long sent_bytes = 0;
    curl_easy_getinfo(call, CURLINFO_REQUEST_SIZE, &sent_bytes);
    if (done != CURLE_OK) {
      return {.response = response.ToStatus(url, done),
              .was_late = done == CURLE_OPERATION_TIMEDOUT,
              .may_be_done = sent_bytes > 0};
    }
    long code = 0;
    curl_easy_getinfo(call, CURLINFO_RESPONSE_CODE, &code);
    json parsed = json::parse(response.body, nullptr, /*allow_exceptions=*/false);
    if (code == 200 && parsed.is_object()) return {.response = std::move(parsed)};
    // Status codes 300 to 499, except 408, mean that the request was not executed.
    return {.response = Refusal(url, code, parsed, response.body),
            .was_refused = true,
            .may_be_done = code < 300 || code >= 500 || code == 408};
  }

  const EtcdCoordinatorOptions options_;
  const std::string key_;
  std::atomic<std::size_t> current_{0};  // the endpoint that is tried first
  internal::Mutex mutex_;
  std::string token_ ABSL_GUARDED_BY(mutex_);  // from the last authentication
};

// Returns the endpoint as a URL prefix, without surrounding whitespace or trailing slashes.
absl::StatusOr<std::string> ParseEndpoint(const std::string& text) {
  if (text.find('@') != std::string::npos) {  // checked first: later errors would print a password
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "EtcdCoordinatorOptions: an endpoint must not contain credentials; "
                               "set the options 'user' and 'password' instead");
  }
  std::string_view endpoint = internal::ToStd(absl::StripAsciiWhitespace(text));
  while (endpoint.ends_with('/')) endpoint.remove_suffix(1);
  std::string url(endpoint);
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  const bool is_url = (url.starts_with("http://") || url.starts_with("https://")) &&
                      url.find_first_of("?#") == std::string::npos &&
                      curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK;
  if (is_url) return url;
  return internal::MakeError(
      ErrorReason::kInvalidOption,
      "EtcdCoordinatorOptions: the endpoint '" + text +
          "' is not a URL such as http://10.0.0.1:2379 or https://[fd00::1]:2379");
}

}  // namespace

absl::StatusOr<std::unique_ptr<Coordinator>> NewEtcdCoordinator(
    const EtcdCoordinatorOptions& options) {
  internal::ValidationErrors errors;
  errors.Require(!options.key.empty(), "the option 'key' must be set");
  errors.Require(!options.endpoints.empty(), "the option 'endpoints' must be set");
  errors.Require(options.tls.certificate_file.empty() == options.tls.private_key_file.empty(),
                 "the options 'certificate_file' and 'private_key_file' must be set together");
  errors.Require(options.password.empty() || !options.user.empty(),
                 "the option 'password' requires the option 'user'");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("EtcdCoordinatorOptions"));
  EtcdCoordinatorOptions checked = options;
  for (std::string& endpoint : checked.endpoints) {
    EVENTLOG_ASSIGN_OR_RETURN(endpoint, ParseEndpoint(endpoint));
  }
  internal::StartCurl();
  return std::make_unique<EtcdCoordinator>(std::move(checked));
}

}  // namespace eventlog::inline v1
