#include "connect/http/aws_response.h"

#include <algorithm>

#include "eventlog/clock.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

XmlResponse::XmlResponse(std::string_view xml) {
  if (!document_.load_buffer(xml.data(), xml.size())) document_.reset();
}

std::string XmlResponse::Text(std::string_view name) const {
  return document_.find_node([name](pugi::xml_node node) { return node.name() == name; })
      .child_value();
}

AwsError AwsErrorIn(const HttpResult& result) {
  if (result.status / 100 == 2) return {};
  if (result.body.find('<') == std::string::npos) return {.message = result.body};
  const XmlResponse response(result.body);
  return {response.Text("Code"), response.Text("Message")};
}

bool IsAwsTransient(const HttpResult& result) {
  // botocore's standard retry mode, and the errors of a transfer that the other SDKs add.
  constexpr std::string_view kCodes[] = {"BadDigest",
                                         "BandwidthLimitExceeded",
                                         "EC2ThrottledException",
                                         "IDPCommunicationError",
                                         "IncompleteBody",
                                         "InvalidIdentityToken",
                                         "LimitExceededException",
                                         "PriorRequestNotComplete",
                                         "RequestLimitExceeded",
                                         "RequestThrottled",
                                         "RequestThrottledException",
                                         "RequestTimeTooSkewed",
                                         "RequestTimeout",
                                         "RequestTimeoutException",
                                         "SlowDown",
                                         "ThrottledException",
                                         "Throttling",
                                         "ThrottlingException",
                                         "TooManyRequestsException",
                                         "XAmzContentSHA256Mismatch"};
  return result.status == 408 || result.status == 429 || result.status >= 500 ||
         std::count(std::begin(kCodes), std::end(kCodes), AwsErrorIn(result).code) > 0;
}

absl::Time AwsClock::Now() const {
  return Clock::System()->Now() + absl::Seconds(skew_seconds_.load());
}

absl::StatusOr<HttpResult> AwsClock::Send(
    absl::FunctionRef<absl::StatusOr<HttpResult>(absl::Time now)> send) {
  constexpr absl::Duration kMaxSkew = absl::Minutes(4);  // some services allow only 5
  const absl::Time signed_at = Now();
  EVENTLOG_ASSIGN_OR_RETURN(HttpResult result, send(signed_at));
  const bool is_rejected = result.status == 400 || result.status == 401 || result.status == 403;
  if (!is_rejected || !result.date.has_value() ||
      absl::AbsDuration(*result.date - signed_at) < kMaxSkew) {
    return result;
  }
  skew_seconds_ = absl::ToInt64Seconds(*result.date - Clock::System()->Now());
  return send(Now());
}

}  // namespace eventlog::inline v1::internal
