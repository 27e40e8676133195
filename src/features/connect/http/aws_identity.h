// Chooses the source of AWS credentials, in the order of botocore.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "connect/http/aws_config.h"
#include "connect/http/aws_signature.h"
#include "eventlog/s3_sink.h"

namespace eventlog::inline v1::internal {

// The parameters of a call to STS.
struct AwsRole {
  std::string arn = {};
  std::string session_name = {};
  std::string external_id = {};
  std::string duration_seconds = {};

  bool operator==(const AwsRole&) const = default;
};

// How to get credentials.
struct AwsIdentity {
  enum class Source { kKeys, kProcess, kWebIdentity, kContainer, kInstance };

  Source source = Source::kKeys;
  AwsCredentials keys = {};   // for kKeys
  std::string location = {};  // otherwise the command, the token's file or the service's URL
  // The roles to assume, each with the credentials of the one before. With kWebIdentity, the token
  // assumes the first.
  std::vector<AwsRole> roles = {};
  bool is_machine = false;  // the role of the container or instance, for lack of anything else

  bool operator==(const AwsIdentity&) const = default;
};

// Sends no request. Unauthenticated: there is no source, or the first that is configured is
// incomplete or not supported.
absl::StatusOr<AwsIdentity> ChooseAwsIdentity(const S3SinkOptions& options,
                                              const AwsConfig& config);

}  // namespace eventlog::inline v1::internal
