// Chooses the region and the addresses of S3 and STS, as the AWS tools do.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "connect/http/aws_config.h"
#include "eventlog/s3_sink.h"

namespace eventlog::inline v1::internal {

struct AwsEndpoint {
  std::string url = {};    // without a trailing slash
  bool is_amazon = false;  // no setting has named another server
  std::string ca_file = {};
};

struct AwsEndpoints {
  std::string region = {};
  AwsEndpoint s3 = {};
  AwsEndpoint sts = {};
};

// An option that is set outranks `config`. Unauthenticated: a setting is invalid.
absl::StatusOr<AwsEndpoints> ChooseAwsEndpoints(const S3SinkOptions& options,
                                                const AwsConfig& config);

}  // namespace eventlog::inline v1::internal
