#include <algorithm>
#include <list>
#include <utility>

#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "base/mutex.h"
#include "base/text.h"
#include "connect/http/aws_signature.h"
#include "connect/http/s3_bucket.h"
#include "eventlog/clock.h"
#include "eventlog/object_store.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

std::string EncodeParameter(std::string_view text) {
  return absl::StrReplaceAll(EncodeAwsPath(text), {{"/", "%2F"}});
}

// Some servers use a key as their continuation token, which may then need escaping.
std::string DecodeXmlText(std::string_view text) {
  return absl::StrReplaceAll(ToAbsl(text), {{"&amp;", "&"},
                                            {"&lt;", "<"},
                                            {"&gt;", ">"},
                                            {"&quot;", "\""},
                                            {"&apos;", "'"},
                                            {"&#34;", "\""},
                                            {"&#39;", "'"}});
}

// Appends the names in one page of a listing. Only the part after the last '/' is taken from the
// response, because the prefix may be escaped.
void AppendListedNames(std::string_view page, const std::string& folder,
                       std::vector<std::string>* names) {
  constexpr std::string_view kEnd = "</Key>";
  for (std::size_t end = page.find(kEnd); end != std::string_view::npos; end = page.find(kEnd)) {
    const std::string_view key = XmlElement(page.substr(0, end + kEnd.size()), "Key");
    const std::string_view file = key.substr(key.rfind('/') + 1);
    if (!file.empty()) names->push_back(fmt::format("{}/{}", folder, file));
    page.remove_prefix(end + kEnd.size());
  }
}

class BucketStore final : public ObjectStore {
 public:
  explicit BucketStore(S3SinkOptions options) : options_(std::move(options)) {}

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
    constexpr int64_t kMaxPageKeys = 1000;
    std::vector<std::string> names;
    std::string token;
    do {
      const std::string query =
          fmt::format("{}delimiter=%2F&list-type=2&max-keys={}&prefix={}{}",
                      token.empty() ? "" : "continuation-token=" + EncodeParameter(token) + "&",
                      std::min(limit - std::ssize(names), kMaxPageKeys),
                      EncodeParameter(options_.prefix + folder + "/"),
                      after.empty() || !token.empty()
                          ? ""
                          : "&start-after=" + EncodeParameter(options_.prefix + after));
      EVENTLOG_ASSIGN_OR_RETURN(const auto page,
                                Send({.method = "GET", .name = "/", .query = query}));
      token = DecodeXmlText(XmlElement(page, "NextContinuationToken"));
      if (page.find("</ListBucketResult>") == std::string::npos ||
          (XmlElement(page, "IsTruncated") == "true" && token.empty())) {
        return absl::UnavailableError(
            fmt::format("malformed listing of {}: {}", location(), PrintableLine(page)));
      }
      AppendListedNames(page, folder, &names);
    } while (!token.empty() && std::ssize(names) < limit);
    return names;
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
    const std::string_view code = XmlElement(result.body, "Code");
    if (result.status == 412) return absl::AlreadyExistsError(error.message());
    if (request.header == kIfAbsentHeader && IsConditionRejected(result)) {
      return absl::FailedPreconditionError(
          std::string(error.message()) + "; a backup needs a server that supports `If-None-Match`");
    }
    if (code == "NoSuchBucket") return absl::FailedPreconditionError(error.message());
    if (result.status == 507 || code.find("Quota") != std::string_view::npos) {
      return absl::ResourceExhaustedError(error.message());
    }
    // A 404 from a proxy does not prove that the object is missing.
    if (absl::IsNotFound(error) && code != "NoSuchKey")
      return absl::UnavailableError(error.message());
    return error;
  }

  // Retries briefly, so that one lost connection does not end a long restore.
  absl::StatusOr<std::string> Send(const S3Request& request) EVENTLOG_LOCKS(mutex_) {
    constexpr int kMaxAttempts = 4;
    constexpr long kMaxStallSeconds = 10;
    Clock* const clock = Clock::System();
    const absl::Duration last_retry = clock->Monotonic() + absl::Seconds(2 * kMaxStallSeconds);
    std::list<S3Bucket>::iterator client;
    {
      MutexLock lock(&mutex_);
      if (idle_.empty()) idle_.emplace_back(options_, kMaxStallSeconds);
      client = idle_.begin();
      busy_.splice(busy_.end(), idle_, client);
    }
    absl::StatusOr<std::string> response = SendWith(&*client, request);
    for (int i = 1; i < kMaxAttempts && absl::IsUnavailable(response.status()); ++i) {
      if (clock->Monotonic() > last_retry) break;
      absl::SleepFor(absl::Milliseconds(10 << (2 * i)));
      response = SendWith(&*client, request);
    }
    MutexLock lock(&mutex_);
    idle_.splice(idle_.begin(), busy_, client);
    return response;
  }

  const S3SinkOptions options_;
  Mutex mutex_;
  std::list<S3Bucket> idle_ ABSL_GUARDED_BY(mutex_);  // each has one connection
  std::list<S3Bucket> busy_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace
}  // namespace internal

absl::StatusOr<std::shared_ptr<ObjectStore>> S3Store(S3StoreOptions options) {
  const std::string folder = internal::WithoutSlashes(std::move(options.prefix));
  const S3SinkOptions bucket = {std::move(options.bucket), folder.empty() ? "" : folder + "/",
                                std::move(options.region), std::move(options.endpoint),
                                std::move(options.tls),    std::move(options.credentials_file),
                                std::move(options.profile)};
  internal::ValidationErrors errors;
  internal::S3Bucket(bucket).CheckOptions(&errors);
  // Servers normalize such paths, and would then list other names than those that were stored.
  for (const char* const part : {"//", "/./", "/../"}) {
    errors.Require(("/" + bucket.prefix).find(part) == std::string::npos,
                   fmt::format("prefix must not contain {}", part));
  }
  EVENTLOG_RETURN_IF_ERROR(errors.Check("S3StoreOptions"));
  return std::make_shared<internal::BucketStore>(bucket);
}

}  // namespace eventlog::inline v1
