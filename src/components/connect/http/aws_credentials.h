// Finds AWS credentials in the locations that the AWS tools use.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "connect/http/aws_roles.h"
#include "connect/http/aws_signature.h"

namespace eventlog::inline v1::internal {

// Reads the credentials of `profile` from `file`. Either argument may be empty, which selects the
// default (see S3SinkOptions). Fails with Unauthenticated if no credentials are found; the message
// lists the locations that were searched.
absl::StatusOr<AwsCredentials> FindAwsCredentials(std::string file, std::string profile);

// Provides the credentials for each request: those of FindAwsCredentials or, if there are none and
// neither `file` nor `profile` is set, those of a role. Thread-safe.
class AwsCredentialSource {
 public:
  AwsCredentialSource(std::string file, std::string profile, std::string region)
      : file_(std::move(file)), profile_(std::move(profile)), region_(std::move(region)) {}

  // Blocks if a role's credentials expire soon. Fails like FindAwsCredentials and
  // FetchRoleCredentials.
  absl::StatusOr<AwsCredentials> Get(absl::Time now) EVENTLOG_LOCKS(mutex_);
  // Makes the next Get fetch a role's credentials again.
  void NoteRejection() EVENTLOG_LOCKS(mutex_);

 private:
  const std::string file_;
  const std::string profile_;
  const std::string region_;
  Mutex mutex_;
  std::optional<RoleCredentials> role_ ABSL_GUARDED_BY(mutex_);
  absl::Time next_fetch_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
};

}  // namespace eventlog::inline v1::internal
