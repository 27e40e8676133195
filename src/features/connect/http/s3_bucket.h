// Sends signed requests to one bucket. The methods that create objects never overwrite an object
// with different data.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/validation_errors.h"
#include "connect/http/aws_session.h"
#include "connect/http/http_client.h"
#include "eventlog/s3_sink.h"

namespace eventlog::inline v1::internal {

inline constexpr char kIfAbsentHeader[] = "If-None-Match: *";

struct S3Request {
  std::string method = {};
  std::string name = {};
  std::string query = {};  // URL-encoded, with sorted parameters
  std::string_view body = {};
  std::string header = {};  // an additional one, which is not signed
};

// Whether this response to a conditional PUT may mean that the server does not support
// `If-None-Match`.
bool IsConditionRejected(const HttpResult& result);

// Whether the response says that the credentials have expired or were replaced.
bool IsTokenRejected(const HttpResult& result);

// Requests block, and fail with the errors of AwsSession::Get, HttpClient::Send and HttpError.
// Object names begin with '/'. One thread at a time may call the methods, except for Wakeup.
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

  // Clients of one bucket can share their `session`. Null: the client has its own.
  explicit S3Bucket(S3SinkOptions options, long max_stall_seconds = HttpCall().max_stall_seconds,
                    std::shared_ptr<AwsSession> session = nullptr);
  const std::shared_ptr<AwsSession>& session() const { return session_; }

  // Adds an error for each invalid option that concerns the bucket or its server.
  void CheckOptions(ValidationErrors* errors) const;
  // Any HTTP status counts as success. ErrorOf converts an unsuccessful one.
  absl::StatusOr<HttpResult> Send(const S3Request& unsigned_request);
  absl::Status ErrorOf(const std::string& name, const HttpResult& result) const;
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
  // Sends a PUT with `If-None-Match: *`. If the server does not support that header and
  // `may_replace` is set, repeats the request without it.
  absl::StatusOr<HttpResult> Put(const std::string& name, std::string_view body, bool may_replace);
  void Locate(const AwsEndpoint& endpoint);

  const S3SinkOptions options_;
  const long max_stall_seconds_;
  const std::shared_ptr<AwsSession> session_;
  AwsAddress address_;  // of the bucket; set by Send
  HttpClient http_{{}};
  bool rejects_conditions_ = false;  // the server does not support `If-None-Match` in a PUT
};

}  // namespace eventlog::inline v1::internal
