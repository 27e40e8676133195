// Fetches the temporary credentials of an EKS pod, an ECS task or an EC2 instance. The environment
// variables are those of the AWS SDKs.
#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "connect/http/aws_signature.h"

namespace eventlog::inline v1::internal {

// Returns the value of an environment variable, or "".
std::string FromEnvironment(const char* name);

struct AwsRole {
  enum class Kind { kWebIdentity, kContainer, kInstance };

  Kind kind = Kind::kInstance;
  std::string url = {};  // of the service that issues the credentials
};

// Returns the role that the environment selects, if any. Sends no request. The instance's role must
// be enabled explicitly, so that a machine without one gets a quick error and sends nothing to a
// link-local address. Unauthenticated: the URL would receive a token unencrypted.
absl::StatusOr<std::optional<AwsRole>> FindAwsRole(const std::string& region);

struct RoleCredentials {
  AwsCredentials credentials = {};
  absl::Time expires = {};
};
// Blocks. Unavailable: the service does not respond. Unauthenticated: it rejects the request.
absl::StatusOr<RoleCredentials> FetchRoleCredentials(const AwsRole& role);

}  // namespace eventlog::inline v1::internal
