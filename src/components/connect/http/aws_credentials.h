// Finds AWS credentials in the locations that the AWS tools use.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "connect/http/aws_signature.h"

namespace eventlog::inline v1::internal {

// Reads the credentials of `profile` from `file`. Either argument may be empty, which selects the
// default (see S3SinkOptions). Fails with Unauthenticated if no credentials are found; the message
// lists the locations that were searched.
absl::StatusOr<AwsCredentials> FindAwsCredentials(std::string file, std::string profile);

}  // namespace eventlog::inline v1::internal
