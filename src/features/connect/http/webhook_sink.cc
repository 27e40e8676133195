#include "eventlog/webhook_sink.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "connect/http/http_client.h"
#include "connect/http/url.h"
#include "connect/http/webhook_headers.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1 {
namespace {

constexpr absl::Duration kMaxRetryAfter = absl::Hours(1);
// Limits the requests that a crash repeats, and those that a suspended sink sends after another has
// replaced it.
constexpr absl::Duration kMaxPutTime = absl::Milliseconds(250);
constexpr std::size_t kMaxResponseBytes = 64 << 10;

class Webhook final : public SinkTask {
 public:
  explicit Webhook(WebhookSinkOptions options)
      : options_(std::move(options)), http_({options_.tls, options_.proxy}) {}

  absl::Status CheckOptions() const override {
    internal::ValidationErrors errors;
    errors.Require(!internal::OriginOf(options_.url).empty(),
                   "url must be a URL such as https://shipping.example/hooks");
    internal::CheckRoute(options_.tls, options_.proxy, &errors);
    errors.Require(options_.timeout >= absl::Seconds(1) && options_.timeout <= absl::Hours(1),
                   "timeout must be 1 s to 1 h");
    return errors.Check("WebhookSinkOptions");
  }

  absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> Open() override {
    EVENTLOG_RETURN_IF_ERROR(gone_);
    EVENTLOG_RETURN_IF_ERROR(internal::WebhookHeaders::Read(options_));
    return std::nullopt;
  }

  absl::Status Put(absl::Span<const Record> records,
                   absl::Span<const TopicPartitionOffset> /*next*/) override {
    failure_ = {.stored = 0};
    EVENTLOG_RETURN_IF_ERROR(gone_);
    EVENTLOG_ASSIGN_OR_RETURN(const auto headers, internal::WebhookHeaders::Read(options_));
    const absl::Duration end = Clock::System()->Monotonic() + kMaxPutTime;
    for (const Record& record : records) {
      failure_.is_partial_success = failure_.stored > 0 && Clock::System()->Monotonic() >= end;
      if (failure_.is_partial_success) return absl::DeadlineExceededError("the batch is slow");
      EVENTLOG_RETURN_IF_ERROR(Post(record, headers));
      ++*failure_.stored;
    }
    return absl::OkStatus();
  }

  PutFailure DescribeFailure() const override { return failure_; }
  void Wakeup() override { http_.Wakeup(); }

 private:
  absl::Status Post(const Record& record, const internal::WebhookHeaders& headers) {
    const std::string_view body =
        record.value.has_value() ? std::string_view(*record.value) : "null";
    EVENTLOG_ASSIGN_OR_RETURN(const internal::HttpResult result,
                              http_.Send({.method = "POST",
                                          .url = options_.url,
                                          .headers = headers.For(record, body),
                                          .body = body,
                                          .max_response_bytes = kMaxResponseBytes,
                                          .timeout = options_.timeout,
                                          .needs_only_status = true}));
    const long status = result.status;
    if (status >= 200 && status < 300) return absl::OkStatus();
    failure_.retry_after = std::min(result.retry_after, kMaxRetryAfter);
    if (status == 410) {
      gone_ = absl::FailedPreconditionError(
          internal::OriginOf(options_.url) +
          " returned HTTP 410 (Gone), so the sink sends nothing more until it is restarted");
      return gone_;
    }
    const std::string secrets =
        options_.url.substr(options_.url.find(':')) + headers.CustomValues();
    const absl::Status error =
        internal::HttpError(options_.url, status, internal::WithoutWordsOf(secrets, result.body));
    const bool is_rejected = status == 400 || status == 413 || status == 415 || status == 422;
    return is_rejected ? absl::InvalidArgumentError(error.message()) : error;
  }

  const WebhookSinkOptions options_;
  internal::HttpClient http_;
  PutFailure failure_;
  absl::Status gone_;  // set once the receiver has asked to be left alone
};

}  // namespace

std::unique_ptr<SinkTask> WebhookSink(WebhookSinkOptions options) {
  return std::make_unique<Webhook>(std::move(options));
}

}  // namespace eventlog::inline v1
