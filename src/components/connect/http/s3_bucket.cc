#include "connect/http/s3_bucket.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "connect/http/aws_signature.h"
#include "eventlog/clock.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr long kHttpOk = 200;
constexpr long kHttpBadRequest = 400;
constexpr long kHttpForbidden = 403;
constexpr long kHttpNotFound = 404;
constexpr long kHttpConflict = 409;  // a concurrent request has changed the object
constexpr long kHttpPreconditionFailed = 412;
constexpr long kHttpNotImplemented = 501;

}  // namespace

std::string_view XmlElement(std::string_view xml, std::string_view name) {
  const std::string open = fmt::format("<{}>", name);
  const std::size_t begin = xml.find(open);
  const std::size_t end = xml.find(fmt::format("</{}>", name));
  if (begin == std::string_view::npos || end == std::string_view::npos) return {};
  return xml.substr(begin + open.size(), std::max(end, begin + open.size()) - begin - open.size());
}

bool IsConditionRejected(const HttpResult& result) {
  const std::string_view code = XmlElement(result.body, "Code");
  return result.status == kHttpNotImplemented ||
         (result.status == kHttpBadRequest &&
          (code == "NotImplemented" || code == "InvalidArgument" || code == "InvalidRequest"));
}

bool IsTokenRejected(const HttpResult& result) {
  if (result.status != kHttpBadRequest && result.status != kHttpForbidden) return false;
  const std::string_view code = XmlElement(result.body, "Code");
  return code == "ExpiredToken" || code == "InvalidToken" || code == "TokenRefreshRequired" ||
         code == "InvalidAccessKeyId";
}

S3Bucket::S3Bucket(S3SinkOptions options, long max_stall_seconds,
                   std::shared_ptr<AwsCredentialSource> credentials)
    : options_(std::move(options)),
      max_stall_seconds_(max_stall_seconds),
      credentials_(std::move(credentials)),
      http_(options_.tls, {options_.proxy, /*from_environment=*/options_.endpoint.empty()}) {
  if (credentials_ == nullptr) {
    credentials_ = std::make_shared<AwsCredentialSource>(options_.credentials_file,
                                                         options_.profile, options_.region);
  }
  // Amazon's wildcard TLS certificate would not match a host name with a bucket that has a dot.
  const bool is_in_host = options_.virtual_host || (options_.endpoint.empty() &&
                                                    options_.bucket.find('.') == std::string::npos);
  url_ = !options_.endpoint.empty() ? WithoutSlashes(options_.endpoint)
                                    : fmt::format("https://s3.{}.amazonaws.com", options_.region);
  const std::size_t host = std::min(url_.find("://") + 3, url_.size());
  if (is_in_host) url_.insert(host, options_.bucket + ".");
  const std::size_t path = std::min(url_.find('/', host), url_.size());
  host_ = url_.substr(host, path - host);
  path_ = url_.substr(path) + (is_in_host ? "" : "/" + options_.bucket);
  url_.resize(path);
}

void S3Bucket::CheckOptions(ValidationErrors* errors) const {
  errors->Require(!options_.bucket.empty(), "bucket must not be empty");
  errors->Require(!options_.region.empty(), "region must not be empty");
  CheckServer("endpoint", url_, options_.tls, errors);
  errors->Require(options_.proxy.empty() || options_.proxy.find("://") != std::string::npos,
                  "proxy must be a URL such as http://10.0.0.1:3128");
}

absl::Status S3Bucket::CheckAccess() {
  EVENTLOG_ASSIGN_OR_RETURN(const HttpResult result, Send({"GET", "/", "list-type=2&max-keys=0"}));
  // The sink does not need permission to list the bucket. An AccessDenied response still proves
  // that the credentials are valid.
  const bool is_valid =
      result.status == kHttpOk || XmlElement(result.body, "Code") == "AccessDenied";
  return is_valid ? absl::OkStatus() : ErrorOf("/", result);
}

absl::StatusOr<S3Bucket::Creation> S3Bucket::Create(const std::string& name,
                                                    std::string_view body) {
  constexpr int kMaxAttempts = 3;  // after that, fail; the connector retries with backoff
  for (int attempt = 1;; ++attempt) {
    EVENTLOG_ASSIGN_OR_RETURN(HttpResult read, Send({"GET", name}));
    if (read.status == kHttpOk && !read.body.empty()) {
      return Creation{Creation::Outcome::kExists, std::move(read.body)};
    }
    // Only 404 proves that the object is absent. If the user may not list the bucket, S3 responds
    // with 403 whether or not the object exists.
    const bool is_absent = read.status == kHttpNotFound;
    if (!is_absent && read.status != kHttpForbidden && read.status != kHttpOk) {
      return ErrorOf(name, read);
    }
    if (!is_absent && rejects_conditions_) return Creation{Creation::Outcome::kUnreadable};
    EVENTLOG_ASSIGN_OR_RETURN(const HttpResult put, Put(name, body, /*may_replace=*/is_absent));
    if (put.status == kHttpOk) return Creation{Creation::Outcome::kCreated};
    const bool exists = put.status == kHttpPreconditionFailed;
    if (!is_absent && (exists || IsConditionRejected(put))) {
      return Creation{Creation::Outcome::kUnreadable};
    }
    const bool has_raced = exists || put.status == kHttpConflict;
    if (!has_raced || attempt == kMaxAttempts) return ErrorOf(name, put);
  }
}

absl::Status S3Bucket::CreateContentAddressed(const std::string& name, std::string_view body) {
  EVENTLOG_ASSIGN_OR_RETURN(const HttpResult put, Put(name, body, /*may_replace=*/true));
  const bool is_stored = put.status == kHttpOk || put.status == kHttpPreconditionFailed;
  return is_stored ? absl::OkStatus() : ErrorOf(name, put);
}

absl::StatusOr<HttpResult> S3Bucket::Put(const std::string& name, std::string_view body,
                                         bool may_replace) {
  if (!rejects_conditions_ || !may_replace) {
    EVENTLOG_ASSIGN_OR_RETURN(HttpResult put, Send({"PUT", name, "", body, kIfAbsentHeader}));
    if (!may_replace || !IsConditionRejected(put)) return put;
  }
  EVENTLOG_ASSIGN_OR_RETURN(HttpResult put, Send({"PUT", name, "", body}));
  rejects_conditions_ = put.status == kHttpOk;
  return put;
}

absl::StatusOr<HttpResult> S3Bucket::Send(const S3Request& unsigned_request) {
  const auto& [method, name, query, body, header] = unsigned_request;
  // Size limit for a downloaded object. The option object_bytes is at most 1 GiB, and an object
  // exceeds it by at most the records of one poll.
  constexpr std::size_t kMaxObjectBytes = (std::size_t{2} << 30) - 1;
  EVENTLOG_ASSIGN_OR_RETURN(const AwsCredentials credentials,
                            credentials_->Get(Clock::System()->Now()));
  AwsRequest request = {.method = method,
                        .host = host_,
                        .path = EncodeAwsPath(path_ + name),
                        .query = query,
                        .body = body};
  if (method == "PUT") {
    // libcurl's default is the type of a form, and it would not be signed.
    request.headers["content-type"] = "application/octet-stream";
    // Buckets with Object Lock require a checksum.
    request.headers["x-amz-checksum-sha256"] = absl::Base64Escape(Sha256(body));
  }
  HttpCall call = {
      .method = method,
      .url = url_ + request.path + (query.empty() ? "" : "?" + query),
      .headers = SignAwsRequest(request, credentials, options_.region, Clock::System()->Now()),
      .body = body,
      .max_response_bytes = kMaxObjectBytes,
      .max_stall_seconds = max_stall_seconds_};
  if (!header.empty()) call.headers.push_back(header);
  absl::StatusOr<HttpResult> result = http_.Send(call);
  if (result.ok() && IsTokenRejected(*result)) credentials_->NoteRejection();
  return result;
}

absl::Status S3Bucket::ErrorOf(const std::string& name, const HttpResult& result) const {
  return HttpError(
      url_ + path_ + name, result.status,
      fmt::format("{}: {}", XmlElement(result.body, "Code"), XmlElement(result.body, "Message")));
}

}  // namespace eventlog::inline v1::internal
