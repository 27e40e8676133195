#include "connect/http/aws_roles.h"

#include <cstdlib>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "connect/http/http_client.h"
#include "connect/http/s3_bucket.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/secret_file.h"

namespace eventlog::inline v1::internal {
namespace {

// Whether plain HTTP to this URL stays on the machine.
bool IsLocalService(std::string_view url) {
  constexpr std::string_view kScheme = "http://";
  if (!url.starts_with(kScheme) || url.find('@') != std::string_view::npos) return false;
  url.remove_prefix(kScheme.size());
  for (const std::string_view host :
       {"127.0.0.1", "localhost", "[::1]", "169.254.170.2", "169.254.170.23", "[fd00:ec2::23]"}) {
    if (url.starts_with(host) && url.substr(host.size()).find_first_not_of(":/") != 0) return true;
  }
  return false;
}

std::string WithoutWhitespace(const std::string& text) {
  return std::string(absl::StripAsciiWhitespace(text));
}

// The platform replaces the file before the token expires.
absl::StatusOr<std::string> ReadTokenFile(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadSecretFile(path);
  if (text.ok()) return WithoutWhitespace(*text);
  return absl::UnauthenticatedError("cannot read the role's token: " +
                                    std::string(text.status().message()));
}

absl::StatusOr<std::string> CallService(HttpCall call, const Proxy& proxy = {}) {
  constexpr long kMaxServiceSeconds = 5;
  call.max_stall_seconds = kMaxServiceSeconds;
  EVENTLOG_ASSIGN_OR_RETURN(HttpResult result, HttpClient({}, proxy).Send(call));
  if (result.status == 200) return std::move(result.body);
  const std::string message =
      fmt::format("cannot get the credentials of a role: {} returned HTTP {}: {}", call.url,
                  result.status, PrintableLine(result.body));
  const bool is_transient = result.status == 429 || result.status >= 500;
  return is_transient ? absl::UnavailableError(message) : absl::UnauthenticatedError(message);
}

// `field` returns the value of a field of the response.
template <typename Field>
absl::StatusOr<RoleCredentials> ToCredentials(const std::string& url, const char* token,
                                              Field field) {
  RoleCredentials role = {{field("AccessKeyId"), field("SecretAccessKey"), field(token)}};
  std::string error;
  if (!role.credentials.access_key_id.empty() && !role.credentials.secret_access_key.empty() &&
      absl::ParseTime(absl::RFC3339_full, field("Expiration"), &role.expires, &error)) {
    return role;
  }
  return absl::UnauthenticatedError(url + " has returned no credentials with an expiration");
}

absl::StatusOr<RoleCredentials> FetchJson(const HttpCall& call) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string body, CallService(call));
  const auto json = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
  return ToCredentials(call.url, "Token", [&json](const char* name) {
    const auto found = json.find(name);
    return found != json.end() && found->is_string() ? found->get<std::string>() : "";
  });
}

absl::StatusOr<RoleCredentials> AssumeRole(const std::string& url) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string token,
                            ReadTokenFile(FromEnvironment("AWS_WEB_IDENTITY_TOKEN_FILE")));
  const std::string session = FromEnvironment("AWS_ROLE_SESSION_NAME");
  const std::string form = fmt::format(
      "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}"
      "&WebIdentityToken={}",
      EncodeAwsParameter(FromEnvironment("AWS_ROLE_ARN")),
      EncodeAwsParameter(session.empty() ? "eventlog" : session), EncodeAwsParameter(token));
  EVENTLOG_ASSIGN_OR_RETURN(
      const std::string xml,
      CallService({"POST", url + "/", {"Content-Type: application/x-www-form-urlencoded"}, form},
                  {.from_environment = url.starts_with("https://")}));
  return ToCredentials(url, "SessionToken", [&xml](const char* name) {
    return WithoutWhitespace(std::string(XmlElement(xml, name)));
  });
}

absl::StatusOr<RoleCredentials> FetchForContainer(const std::string& url) {
  std::string token = FromEnvironment("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = FromEnvironment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
      !file.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(token, ReadTokenFile(file));
  }
  HttpCall call = {"GET", url};
  if (!token.empty()) call.headers.push_back("Authorization: " + token);
  return FetchJson(call);
}

// Uses version 2 of the instance metadata service, which requires a session token.
absl::StatusOr<RoleCredentials> FetchForInstance(const std::string& url) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const std::string token,
      CallService({"PUT",
                   url + "/latest/api/token",
                   {"X-aws-ec2-metadata-token-ttl-seconds: 60", "Content-Length: 0"}}));
  HttpCall call = {"GET",
                   url + "/latest/meta-data/iam/security-credentials/",
                   {"X-aws-ec2-metadata-token: " + WithoutWhitespace(token)}};
  EVENTLOG_ASSIGN_OR_RETURN(const std::string roles, CallService(call));
  call.url += EncodeAwsParameter(WithoutWhitespace(roles.substr(0, roles.find('\n'))));
  return FetchJson(call);
}

}  // namespace

std::string FromEnvironment(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): common usage
  return value == nullptr ? "" : value;
}

absl::StatusOr<std::optional<AwsRole>> FindAwsRole(const std::string& region) {
  using Kind = AwsRole::Kind;
  if (!FromEnvironment("AWS_WEB_IDENTITY_TOKEN_FILE").empty()) {
    const std::string url = WithoutSlashes(FromEnvironment("AWS_ENDPOINT_URL_STS"));
    return AwsRole{Kind::kWebIdentity,
                   url.empty() ? fmt::format("https://sts.{}.amazonaws.com", region) : url};
  }
  if (const std::string path = FromEnvironment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
      path.starts_with('/')) {
    return AwsRole{Kind::kContainer, "http://169.254.170.2" + path};
  }
  if (const std::string url = FromEnvironment("AWS_CONTAINER_CREDENTIALS_FULL_URI"); !url.empty()) {
    if (url.starts_with("https://") || IsLocalService(url)) return AwsRole{Kind::kContainer, url};
    return absl::UnauthenticatedError(
        "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, or name this machine or the agent of "
        "ECS or EKS");
  }
  const std::string disabled = absl::AsciiStrToLower(FromEnvironment("AWS_EC2_METADATA_DISABLED"));
  const std::string url = WithoutSlashes(FromEnvironment("AWS_EC2_METADATA_SERVICE_ENDPOINT"));
  if (disabled == "true" || (disabled != "false" && url.empty())) return std::nullopt;
  return AwsRole{Kind::kInstance, url.empty() ? "http://169.254.169.254" : url};
}

absl::StatusOr<RoleCredentials> FetchRoleCredentials(const AwsRole& role) {
  if (role.kind == AwsRole::Kind::kWebIdentity) return AssumeRole(role.url);
  return role.kind == AwsRole::Kind::kContainer ? FetchForContainer(role.url)
                                                : FetchForInstance(role.url);
}

}  // namespace eventlog::inline v1::internal
