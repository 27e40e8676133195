#include "connect/http/aws_endpoints.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "connect/http/url.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// From partitions.json of the AWS SDKs.
struct AwsPartition {
  std::string_view region_prefix;
  std::string_view domain;
  std::string_view dual_stack_domain;
};
constexpr AwsPartition kAwsPartitions[] = {
    {"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
    {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
    {"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
    {"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
    {"eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"},
    {"us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"},
    {"", "amazonaws.com", "api.aws"}};

std::string AmazonUrl(const AwsConfig& config, const std::string& service,
                      const std::string& region) {
  const AwsPartition& partition =
      *std::find_if(std::begin(kAwsPartitions), std::end(kAwsPartitions),
                    [&](const auto& each) { return region.starts_with(each.region_prefix); });
  const bool is_dual = config.IsTrue("AWS_USE_DUALSTACK_ENDPOINT", "use_dualstack_endpoint");
  const bool is_s3 = service == "s3";
  // GovCloud's ordinary STS endpoints are its FIPS endpoints.
  const bool is_fips = config.IsTrue("AWS_USE_FIPS_ENDPOINT", "use_fips_endpoint") &&
                       (is_s3 || is_dual || !region.starts_with("us-gov-"));
  return fmt::format("https://{}{}{}.{}.{}", service, is_fips ? "-fips" : "",
                     is_dual && is_s3 ? ".dualstack" : "", region,
                     is_dual && !is_s3 ? partition.dual_stack_domain : partition.domain);
}

absl::StatusOr<std::string> ConfiguredUrl(const AwsConfig& config, const std::string& service) {
  if (config.IsTrue("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls")) {
    return "";
  }
  std::string url = FromEnvironment(("AWS_ENDPOINT_URL_" + absl::AsciiStrToUpper(service)).c_str());
  if (url.empty()) url = FromEnvironment("AWS_ENDPOINT_URL");
  if (!url.empty()) return url;
  EVENTLOG_ASSIGN_OR_RETURN(const IniSection services, config.Services());
  url = ValueIn(services, service + ".endpoint_url");
  return url.empty() ? ValueIn(config.InBothFiles(config.profile()), "endpoint_url") : url;
}

absl::StatusOr<AwsEndpoint> ChooseEndpoint(const AwsConfig& config, const std::string& service,
                                           const std::string& region, std::string url) {
  if (url.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(url, ConfiguredUrl(config, service));
  }
  ValidationErrors errors;
  if (url.empty()) {  // the region becomes part of a host name
    errors.Require(region.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == region.npos,
                   fmt::format("the region \"{}\" is not a name such as eu-west-1", region));
  } else {
    CheckServer("the endpoint of " + absl::AsciiStrToUpper(service), url, &errors);
  }
  if (const absl::Status valid = errors.Check("AWS settings"); !valid.ok()) {
    return absl::UnauthenticatedError(valid.message());
  }
  return AwsEndpoint{.url = url.empty() ? AmazonUrl(config, service, region) : WithoutSlashes(url),
                     .is_amazon = url.empty(),
                     .ca_file = config.Get("AWS_CA_BUNDLE", "ca_bundle")};
}

}  // namespace

absl::StatusOr<AwsEndpoints> ChooseAwsEndpoints(const S3SinkOptions& options,
                                                const AwsConfig& config) {
  AwsEndpoints chosen = {.region = options.region};
  if (chosen.region.empty()) chosen.region = FromEnvironment("AWS_REGION");
  if (chosen.region.empty()) chosen.region = config.Get("AWS_DEFAULT_REGION", "region");
  if (chosen.region.empty()) chosen.region = "us-east-1";
  EVENTLOG_ASSIGN_OR_RETURN(chosen.s3,
                            ChooseEndpoint(config, "s3", chosen.region, options.endpoint));
  EVENTLOG_ASSIGN_OR_RETURN(chosen.sts, ChooseEndpoint(config, "sts", chosen.region, ""));
  if (!options.tls.ca_file.empty()) chosen.s3.ca_file = options.tls.ca_file;
  return chosen;
}

}  // namespace eventlog::inline v1::internal
