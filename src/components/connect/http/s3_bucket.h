// Sends the S3 sink's requests to one bucket. The requests create objects, and never overwrite an
// object with different data.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "connect/http/http_client.h"
#include "eventlog/s3_sink.h"

namespace eventlog::inline v1::internal {

// Requests block, and fail with the errors of HttpClient::Send and HttpError. Object names begin
// with '/'. One thread at a time may call the methods, except for Wakeup.
class S3Bucket {
 public:
  struct Creation {
    enum class Outcome {
      kCreated,
      kExists,  // nothing was written; `existing` holds the content of the existing object
      // Nothing was written, because an unreadable object with this name exists or may exist.
      kUnreadable,
    };
    Outcome outcome = Outcome::kCreated;
    std::string existing = {};
  };

  explicit S3Bucket(S3SinkOptions options);

  const std::string& server_url() const { return url_; }
  // Fails if the bucket does not exist or the credentials are invalid.
  absl::Status CheckAccess();
  // Creates the object unless an object with this name exists. Sends a GET before the PUT, so that
  // existing objects are also safe on servers that ignore or reject `If-None-Match`.
  absl::StatusOr<Creation> Create(const std::string& name, std::string_view body);
  // Creates an object whose name is derived from `body`. If an object with this name exists, it has
  // the same content, so that also counts as success.
  absl::Status CreateContentAddressed(const std::string& name, std::string_view body);
  // Interrupts a request. Thread-safe.
  void Wakeup() { http_.Wakeup(); }

 private:
  enum class Condition { kNone, kIfAbsent };

  // Sends a PUT with `If-None-Match: *`. If the server does not support that header and
  // `may_replace` is set, repeats the request without it.
  absl::StatusOr<HttpResult> Put(const std::string& name, std::string_view body, bool may_replace);
  absl::StatusOr<HttpResult> Send(const std::string& method, const std::string& name,
                                  const std::string& query, std::string_view body = {},
                                  Condition condition = Condition::kNone);
  absl::Status ErrorOf(const std::string& name, const HttpResult& result) const;

  const S3SinkOptions options_;
  std::string url_;   // scheme and host of the server
  std::string host_;  // host part of url_
  std::string path_;  // path of the bucket; empty if the bucket is part of the host name
  HttpClient http_;
  bool rejects_conditions_ = false;  // the server does not support `If-None-Match` in a PUT
};

}  // namespace eventlog::inline v1::internal
