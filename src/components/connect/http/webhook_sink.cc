#include "eventlog/webhook_sink.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/text.h"
#include "connect/http/aws_signature.h"
#include "connect/http/http_client.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/secret_file.h"

namespace eventlog::inline v1 {
namespace {

constexpr absl::Duration kMaxRetryAfter = absl::Hours(1);
// Limits the requests that a crash repeats, and those that a suspended sink sends after another has
// replaced it.
constexpr absl::Duration kMaxPutTime = absl::Milliseconds(250);
constexpr std::size_t kMaxHeaderValueBytes = 512;

absl::StatusOr<std::vector<std::string>> ReadSigningKeys(const std::string& file) {
  std::vector<std::string> keys;
  if (file.empty()) return keys;
  EVENTLOG_ASSIGN_OR_RETURN(const std::string text, internal::ReadSecretFile(file));
  for (absl::string_view line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    line = absl::StripAsciiWhitespace(line);
    std::string& key = keys.emplace_back();
    if (!absl::ConsumePrefix(&line, "whsec_") || !absl::Base64Unescape(line, &key) || key.empty()) {
      return absl::FailedPreconditionError(
          fmt::format("{}: secret {} must be \"whsec_\" followed by Base64", file, keys.size()));
    }
  }
  if (keys.empty()) return absl::FailedPreconditionError(file + " contains no secret");
  return keys;
}

// Returns the value of the record's header, or an empty string if an HTTP header cannot hold it.
std::string_view SafeHeader(const Record& record, std::string_view name) {
  const std::string_view value = record.headers.view().Last(name).value_or("");
  const bool is_safe = value.size() <= kMaxHeaderValueBytes &&
                       std::all_of(value.begin(), value.end(), absl::ascii_isprint);
  return is_safe ? value : "";
}

std::string WebhookId(const Record& record) {
  const std::string_view safe = SafeHeader(record, "id");
  // A period separates the parts of the signed text, and HTTP strips spaces.
  if (!safe.empty() && safe.find_first_of(". ") == safe.npos) return std::string(safe);
  // A restore reuses offsets, so the hash also covers the contents.
  const std::string_view id = record.headers.view().Last("id").value_or("");
  const std::string text = !id.empty()
                               ? std::string(id)
                               : fmt::format("{} {} {} {} {} {}", record.topic, record.partition,
                                             record.offset, absl::ToUnixMillis(record.timestamp),
                                             record.key.value_or(""), record.value.value_or(""));
  return "msg_" + absl::BytesToHexString(internal::Sha256(text).substr(0, 16));
}

std::vector<std::string> RequestHeaders(const Record& record, std::string_view body,
                                        const std::vector<std::string>& keys) {
  const std::string id = WebhookId(record);
  const int64_t now = absl::ToUnixSeconds(Clock::System()->Now());
  const std::string_view type = SafeHeader(record, "content-type");
  std::vector<std::string> headers = {
      fmt::format("Content-Type: {}", type.empty() ? "application/json" : type),
      "User-Agent: eventlog", "webhook-id: " + id, fmt::format("webhook-timestamp: {}", now),
      "eventlog-topic: " + internal::EncodeAwsParameter(record.topic)};
  if (record.key.has_value() && record.key->size() <= kMaxHeaderValueBytes) {
    headers.push_back("eventlog-key: " + internal::EncodeAwsParameter(*record.key));
  }
  for (const std::string_view name : {"traceparent", "tracestate"}) {
    const std::string_view value = SafeHeader(record, name);
    if (!value.empty()) headers.push_back(fmt::format("{}: {}", name, value));
  }
  if (keys.empty()) return headers;
  const std::string signed_text = fmt::format("{}.{}.{}", id, now, body);
  std::string& signatures = headers.emplace_back("webhook-signature:");
  for (const std::string& key : keys) {
    absl::StrAppend(&signatures, " v1,",
                    absl::Base64Escape(internal::HmacSha256(key, signed_text)));
  }
  return headers;
}

class Webhook final : public SinkTask {
 public:
  explicit Webhook(WebhookSinkOptions options)
      : options_(std::move(options)),
        shown_url_(options_.url.substr(0, options_.url.find('?'))),
        http_(options_.tls, {.url = options_.proxy}) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    internal::CheckServer("url", shown_url_, options_.tls, &errors);
    errors.Require(options_.timeout >= absl::Seconds(1) && options_.timeout <= absl::Hours(1),
                   "timeout must be 1 s to 1 h");
    return errors.Check("WebhookSinkOptions");
  }

  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_RETURN_IF_ERROR(ReadSigningKeys(options_.secret_file));
    return std::nullopt;
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> /*next*/) override {
    failure_ = {.stored = 0};
    EVENTLOG_ASSIGN_OR_RETURN(const auto keys, ReadSigningKeys(options_.secret_file));
    const absl::Duration end = Clock::System()->Monotonic() + kMaxPutTime;
    for (const Record& record : records) {
      failure_.is_partial_success = failure_.stored > 0 && Clock::System()->Monotonic() >= end;
      if (failure_.is_partial_success) return absl::DeadlineExceededError("the batch is slow");
      EVENTLOG_RETURN_IF_ERROR(Post(record, keys));
      ++*failure_.stored;
    }
    return absl::OkStatus();
  }

  PutFailure DescribeFailure() const override { return failure_; }
  void Wakeup() override { http_.Wakeup(); }

 private:
  absl::Status Post(const Record& record, const std::vector<std::string>& keys) {
    const std::string_view body =
        record.value.has_value() ? std::string_view(*record.value) : "null";
    EVENTLOG_ASSIGN_OR_RETURN(const internal::HttpResult result,
                              http_.Send({.method = "POST",
                                          .url = options_.url,
                                          .headers = RequestHeaders(record, body, keys),
                                          .body = body,
                                          .max_stall_seconds = static_cast<long>(
                                              absl::ToInt64Seconds(options_.timeout))}));
    const long status = result.status;
    if (status >= 200 && status < 300) return absl::OkStatus();
    failure_.retry_after = std::min(result.retry_after, kMaxRetryAfter);
    const absl::Status error = internal::HttpError(shown_url_, status, result.body);
    const bool is_rejected = status == 400 || status == 413 || status == 415 || status == 422;
    return is_rejected ? absl::InvalidArgumentError(error.message()) : error;
  }

  const WebhookSinkOptions options_;
  const std::string shown_url_;
  internal::HttpClient http_;
  PutFailure failure_;
};

}  // namespace

std::unique_ptr<SinkTask> WebhookSink(WebhookSinkOptions options) {
  return std::make_unique<Webhook>(std::move(options));
}

}  // namespace eventlog::inline v1
