#include "connect/http/s3_bucket.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "connect/http/aws_signature.h"
#include "connect/http/url.h"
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

bool IsConditionRejected(const HttpResult& result) {
  const std::string code = AwsErrorIn(result).code;
  return result.status == kHttpNotImplemented ||
         (result.status == kHttpBadRequest &&
          (code == "NotImplemented" || code == "InvalidArgument" || code == "InvalidRequest"));
}

bool IsTokenRejected(const HttpResult& result) {
  if (result.status != kHttpBadRequest && result.status != kHttpForbidden) return false;
  const std::string code = AwsErrorIn(result).code;
  return code == "ExpiredToken" || code == "InvalidToken" || code == "TokenRefreshRequired" ||
         code == "InvalidAccessKeyId";
}

S3Bucket::S3Bucket(S3SinkOptions options, long max_stall_seconds,
                   std::shared_ptr<AwsSession> session)
    : options_(std::move(options)),
      max_stall_seconds_(max_stall_seconds),
      session_(session == nullptr ? std::make_shared<AwsSession>(options_) : std::move(session)) {}

void S3Bucket::Locate(const AwsEndpoint& endpoint) {
  address_ = SplitAwsUrl(endpoint.url);
  // Amazon's wildcard TLS certificate would not match a host name with a bucket that has a dot.
  if (options_.virtual_host ||
      (endpoint.is_amazon && options_.bucket.find('.') == std::string::npos)) {
    address_.host = options_.bucket + "." + address_.host;
  } else {
    address_.path += "/" + options_.bucket;
  }
  HttpRoute route = {options_.tls, options_.proxy, /*uses_environment_proxy=*/endpoint.is_amazon};
  route.tls.ca_file = endpoint.ca_file;
  http_.set_route(std::move(route));
}

void S3Bucket::CheckOptions(ValidationErrors* errors) const {
  errors->Require(!options_.bucket.empty(), "bucket must not be empty");
  errors->Require(options_.bucket.find_first_of("/?#@\\ \r\n") == std::string::npos,
                  "bucket must be only the name of a bucket");
  if (!options_.endpoint.empty()) CheckServer("endpoint", options_.endpoint, errors);
  CheckRoute(options_.tls, options_.proxy, errors);
}

absl::Status S3Bucket::CheckAccess() {
  EVENTLOG_ASSIGN_OR_RETURN(const HttpResult result, Send({"GET", "/", "list-type=2&max-keys=0"}));
  // The sink does not need permission to list the bucket. An AccessDenied response still proves
  // that the credentials are valid.
  const bool is_valid = result.status == kHttpOk || AwsErrorIn(result).code == "AccessDenied";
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
  EVENTLOG_ASSIGN_OR_RETURN(const AwsSession::Access access,
                            session_->Get(session_->clock().Now()));
  if (address_.host.empty()) Locate(access.endpoints.s3);
  AwsRequest request = {.method = method,
                        .host = address_.host,
                        .path = EncodeAwsPath(address_.path + name),
                        .query = query,
                        .body = body};
  if (method == "PUT") {
    // libcurl's default is the type of a form, and it would not be signed.
    request.headers["content-type"] = "application/octet-stream";
    // Object Lock requires a checksum, and this is the only one that all providers accept.
    if (const std::string md5 = Md5(body); !md5.empty()) {
      request.headers["content-md5"] = absl::Base64Escape(md5);
    }
  }
  HttpCall call = {
      .method = method,
      .url = address_.scheme + address_.host + request.path + (query.empty() ? "" : "?" + query),
      .body = body,
      .max_response_bytes = kMaxObjectBytes,
      .max_stall_seconds = max_stall_seconds_};
  absl::StatusOr<HttpResult> result = session_->clock().Send([&](absl::Time now) {
    call.headers = SignAwsRequest(request, access.credentials, access.endpoints.region, now);
    if (!unsigned_request.header.empty()) call.headers.push_back(unsigned_request.header);
    return http_.Send(call);
  });
  if (result.ok() && IsTokenRejected(*result)) session_->NoteRejection();
  return result;
}

absl::Status S3Bucket::ErrorOf(const std::string& name, const HttpResult& result) const {
  const absl::Status error =
      HttpError(address_.scheme + address_.host, result.status, AwsErrorIn(result).Text());
  return {error.code(),
          fmt::format("s3://{}{}: {}", options_.bucket, name, std::string(error.message()))};
}

}  // namespace eventlog::inline v1::internal
