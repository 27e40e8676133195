// Fetches temporary credentials: from STS, a container's agent, an instance's metadata service or a
// credential process.
#pragma once

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "connect/http/aws_endpoints.h"
#include "connect/http/aws_identity.h"
#include "connect/http/aws_response.h"

namespace eventlog::inline v1::internal {

struct IssuedCredentials {
  AwsCredentials credentials = {};
  absl::Time expires = absl::InfiniteFuture();
};

// Blocks. Unavailable: a service does not respond, or asks for a retry. Unauthenticated: it rejects
// the request.
absl::StatusOr<IssuedCredentials> IssueCredentials(const AwsIdentity& identity,
                                                   const AwsEndpoints& endpoints, AwsClock* clock);

}  // namespace eventlog::inline v1::internal
