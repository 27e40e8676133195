#include <algorithm>
#include <list>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/mutex.h"
#include "base/no_cancellation.h"
#include "connect/http/aws_signature.h"
#include "connect/http/s3_bucket.h"
#include "connect/http/url.h"
#include "eventlog/clock.h"
#include "eventlog/object_store.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

// Appends the objects in one page of a listing.
void AppendListed(pugi::xml_node page, const std::string& folder,
                  std::vector<ListedObject>* objects) {
  for (const pugi::xml_node entry : page.children("Contents")) {
    const std::string_view key = entry.child_value("Key");
    const std::string_view file = key.substr(key.rfind('/') + 1);
    const int64_t bytes = entry.child("Size").text().as_llong(-1);
    if (!file.empty()) objects->push_back({fmt::format("{}/{}", folder, file), bytes});
  }
}

// Servers use the same codes for other invalid headers.
bool BlamesCondition(const HttpResult& result) {
  const std::string body = absl::AsciiStrToLower(result.body);
  return IsConditionRejected(result) &&
         (result.status == 501 || body.find("notimplemented") != std::string::npos ||
          body.find("if-none-match") != std::string::npos ||
          body.find("conditional") != std::string::npos);
}

class BucketStore final : public ObjectStore {
 public:
  BucketStore(S3SinkOptions options, std::shared_ptr<AwsSession> session)
      : options_(std::move(options)), session_(std::move(session)) {}

  std::string location() const override {
    return WithoutSlashes(fmt::format("s3://{}/{}", options_.bucket, options_.prefix));
  }

  absl::Status PutIfAbsent(const std::string& name, std::string_view bytes) override
      EVENTLOG_LOCKS(mutex_) {
    return Send({.method = "PUT", .name = PathOf(name), .body = bytes, .header = kIfAbsentHeader})
        .status();
  }

  absl::StatusOr<std::string> Get(const std::string& name, int64_t max_bytes) override
      EVENTLOG_LOCKS(mutex_) {
    const std::string range = fmt::format("Range: bytes=0-{}", max_bytes - 1);
    const bool is_whole = max_bytes >= INT32_MAX;
    EVENTLOG_ASSIGN_OR_RETURN(
        std::string bytes,
        Send({.method = "GET", .name = PathOf(name), .header = is_whole ? "" : range}));
    if (std::ssize(bytes) > max_bytes) bytes.resize(static_cast<std::size_t>(max_bytes));
    return bytes;
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& folder, const std::string& after,
                                                int64_t limit) override EVENTLOG_LOCKS(mutex_) {
    EVENTLOG_ASSIGN_OR_RETURN(auto objects, ListWithSizes(folder, after, limit));
    std::vector<std::string> names;
    names.reserve(objects.size());
    for (ListedObject& object : objects) names.push_back(std::move(object.name));
    return names;
  }

  absl::StatusOr<std::vector<ListedObject>> ListWithSizes(const std::string& folder,
                                                          const std::string& after,
                                                          int64_t limit) override
      EVENTLOG_LOCKS(mutex_) {
    constexpr int64_t kMaxPageKeys = 1000;
    std::vector<ListedObject> objects;
    std::string token;
    do {
      const std::string query =
          fmt::format("{}delimiter=%2F&list-type=2&max-keys={}&prefix={}{}",
                      token.empty() ? "" : "continuation-token=" + EncodeAwsParameter(token) + "&",
                      std::min(limit - std::ssize(objects), kMaxPageKeys),
                      EncodeAwsParameter(options_.prefix + folder + "/"),
                      after.empty() || !token.empty()
                          ? ""
                          : "&start-after=" + EncodeAwsParameter(options_.prefix + after));
      EVENTLOG_ASSIGN_OR_RETURN(const auto page,
                                Send({.method = "GET", .name = "/", .query = query}));
      const XmlResponse listing(page);
      token = listing.root().child_value("NextContinuationToken");
      if (listing.root().name() != std::string_view("ListBucketResult") ||
          (listing.root().child("IsTruncated").text().as_bool() && token.empty())) {
        return absl::UnavailableError(
            fmt::format("malformed listing of {}: {}", location(), PrintableLine(page)));
      }
      AppendListed(listing.root(), folder, &objects);
    } while (!token.empty() && std::ssize(objects) < limit);
    return objects;
  }

  absl::Status Delete(const std::string& name) override EVENTLOG_LOCKS(mutex_) {
    const absl::Status deleted = Send({.method = "DELETE", .name = PathOf(name)}).status();
    return absl::IsNotFound(deleted) ? absl::OkStatus() : deleted;
  }

  void Interrupt() override {
    MutexLock lock(&mutex_);
    for (S3Bucket& client : busy_) client.Wakeup();
  }

 private:
  std::string PathOf(const std::string& name) const { return "/" + options_.prefix + name; }

  static absl::StatusOr<std::string> SendWith(S3Bucket* client, const S3Request& request) {
    EVENTLOG_ASSIGN_OR_RETURN(HttpResult result, client->Send(request));
    if (result.status / 100 == 2) return std::move(result.body);
    if (result.status == 416) return "";  // the object is empty
    const absl::Status error = client->ErrorOf(request.name, result);
    const std::string code = AwsErrorIn(result).code;
    if (result.status == 412) return absl::AlreadyExistsError(error.message());
    if (request.header == kIfAbsentHeader && BlamesCondition(result)) {
      return absl::FailedPreconditionError(
          std::string(error.message()) + "; a backup needs a server that supports `If-None-Match`");
    }
    if (code == "NoSuchBucket") return absl::FailedPreconditionError(error.message());
    if (result.status == 507 || code.find("Quota") != std::string_view::npos) {
      return absl::ResourceExhaustedError(error.message());
    }
    if (IsTokenRejected(result)) return absl::UnauthenticatedError(error.message());
    // Some providers allow one write of a name per second.
    if (result.status == 429) internal::UncancellableSleep(absl::Milliseconds(300));
    if (IsAwsTransient(result)) return absl::UnavailableError(error.message());
    if (result.status == 301 || result.status == 400) {
      return absl::PermissionDeniedError(std::string(error.message()) +
                                         "; check the region and the endpoint");
    }
    // A 404 from a proxy does not prove that the object is missing.
    if (absl::IsNotFound(error) && code != "NoSuchKey")
      return absl::UnavailableError(error.message());
    return error;
  }

  // Retries briefly, so that one lost connection or expired token does not fail a request.
  absl::StatusOr<std::string> Send(const S3Request& request) EVENTLOG_LOCKS(mutex_) {
    constexpr int kMaxAttempts = 4;
    constexpr long kMaxStallSeconds = 10;
    Clock* const clock = Clock::System();
    const absl::Duration last_retry = clock->Monotonic() + absl::Seconds(2 * kMaxStallSeconds);
    std::list<S3Bucket>::iterator client;
    {
      MutexLock lock(&mutex_);
      if (idle_.empty()) idle_.emplace_back(options_, kMaxStallSeconds, session_);
      client = idle_.begin();
      busy_.splice(busy_.end(), idle_, client);
    }
    absl::StatusOr<std::string> response = SendWith(&*client, request);
    if (absl::IsUnauthenticated(response.status())) response = SendWith(&*client, request);
    for (int i = 1; i < kMaxAttempts && absl::IsUnavailable(response.status()); ++i) {
      if (clock->Monotonic() > last_retry) break;
      internal::UncancellableSleep(absl::Milliseconds(10 << (2 * i)));
      response = SendWith(&*client, request);
    }
    MutexLock lock(&mutex_);
    idle_.splice(idle_.begin(), busy_, client);
    return response;
  }

  const S3SinkOptions options_;
  const std::shared_ptr<AwsSession> session_;
  Mutex mutex_;
  std::list<S3Bucket> idle_ ABSL_GUARDED_BY(mutex_);  // each has one connection
  std::list<S3Bucket> busy_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace
}  // namespace internal

absl::StatusOr<std::shared_ptr<ObjectStore>> S3Store(S3StoreOptions options) {
  const std::string folder = internal::WithoutSlashes(std::move(options.prefix));
  const S3SinkOptions bucket = {.bucket = std::move(options.bucket),
                                .prefix = folder.empty() ? "" : folder + "/",
                                .region = std::move(options.region),
                                .endpoint = std::move(options.endpoint),
                                .tls = std::move(options.tls),
                                .credentials_file = std::move(options.credentials_file),
                                .profile = std::move(options.profile),
                                .virtual_host = options.virtual_host,
                                .proxy = std::move(options.proxy)};
  const internal::S3Bucket client(bucket);
  internal::ValidationErrors errors;
  client.CheckOptions(&errors);
  // Servers normalize such paths, and would then list other names than those that were stored.
  for (const char* const part : {"//", "/./", "/../"}) {
    errors.Require(("/" + bucket.prefix).find(part) == std::string::npos,
                   fmt::format("prefix must not contain {}", part));
  }
  EVENTLOG_RETURN_IF_ERROR(errors.Check("S3StoreOptions"));
  return std::make_shared<internal::BucketStore>(bucket, client.session());
}

}  // namespace eventlog::inline v1
