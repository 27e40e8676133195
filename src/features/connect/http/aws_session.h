// Provides the endpoint and current credentials for each request to S3.
#pragma once

#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "connect/http/aws_issuers.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class AwsSession {
 public:
  struct Access {
    AwsCredentials credentials = {};
    AwsEndpoints endpoints = {};  // the same in each result
  };

  explicit AwsSession(S3SinkOptions options) : options_(std::move(options)) {}

  // Reads the files again, so that rotated keys take effect. Blocks if temporary credentials expire
  // soon. Fails like ChooseAwsIdentity and IssueCredentials.
  absl::StatusOr<Access> Get(absl::Time now) EVENTLOG_LOCKS(mutex_);
  // Makes the next Get fetch temporary credentials again.
  void NoteRejection() EVENTLOG_LOCKS(mutex_);
  AwsClock& clock() { return clock_; }

 private:
  const S3SinkOptions options_;
  AwsClock clock_;
  Mutex mutex_;
  // These three are set once Get has succeeded.
  std::optional<AwsIdentity> identity_ ABSL_GUARDED_BY(mutex_);
  AwsEndpoints endpoints_ ABSL_GUARDED_BY(mutex_);
  IssuedCredentials issued_ ABSL_GUARDED_BY(mutex_);
  absl::Time next_fetch_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
};

}  // namespace eventlog::inline v1::internal
