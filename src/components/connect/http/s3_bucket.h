// The S3 requests of the sink. They create objects, and never replace one by different data.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/http/http_client.h"
#include "eventlog/s3_sink.h"

namespace eventlog::inline v1::internal {

// Requests block, and fail with the errors of HttpClient::Send and RefusalOf. Names begin with '/'.
// One thread at a time may call the methods, except for Wakeup.
class S3Bucket {
 public:
  struct Creation {
    enum class Outcome {
      kCreated,
      kExists,  // nothing was written; `existing` is the object
      // Nothing was written, because an object that cannot be read has the name, or may have it.
      kUnreadable,
    };
    Outcome outcome = Outcome::kCreated;
    std::string existing = {};
  };

  explicit S3Bucket(S3SinkOptions options);

  const std::string& server_url() const { return url_; }
  // Fails if the bucket does not exist or the credentials are invalid.
  absl::Status CheckAccess();
  // Creates the object unless its name is in use. Reads the name first, which protects existing
  // objects in stores that ignore or reject `If-None-Match`.
  absl::StatusOr<Creation> Create(const std::string& name, std::string_view body);
  // Creates an object whose name is derived from `body`, so an existing one is identical.
  absl::Status CreateContentAddressed(const std::string& name, std::string_view body);
  // Interrupts a request. Thread-safe.
  void Wakeup() { http_.Wakeup(); }

 private:
  enum class Condition { kNone, kIfAbsent };

  // A conditional PUT. If the store rejects the condition and `may_replace` is set, repeats the
  // request without it.
  absl::StatusOr<HttpResult> Put(const std::string& name, std::string_view body, bool may_replace);
  absl::StatusOr<HttpResult> Send(const std::string& method, const std::string& name,
                                  const std::string& query, std::string_view body = {},
                                  Condition condition = Condition::kNone);
  absl::Status ErrorOf(const std::string& name, const HttpResult& result) const;

  const S3SinkOptions options_;
  std::string url_;   // of the server
  std::string host_;  // in url_
  std::string path_;  // of the bucket. Empty: the bucket is part of the host name
  HttpClient http_;
  bool rejects_conditions_ = false;  // a PUT has succeeded only without `If-None-Match`
};

}  // namespace eventlog::inline v1::internal
