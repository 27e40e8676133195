#include "connect/http/aws_issuers.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "connect/http/http_client.h"
#include "connect/http/secret_text.h"
#include "connect/http/shell_words.h"
#include "connect/http/url.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/child_process.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr absl::Duration kMaxServiceTime = absl::Seconds(10);
constexpr absl::Duration kMaxProcessTime = absl::Minutes(1);

std::string WithoutWhitespace(const std::string& text) {
  return std::string(absl::StripAsciiWhitespace(text));
}

bool IsPrintable(std::string_view text) {
  return std::all_of(text.begin(), text.end(), absl::ascii_isprint);
}

// The platform replaces the file before the token expires.
absl::StatusOr<std::string> ReadTokenFile(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadSecretText(path);
  if (text.ok()) return WithoutWhitespace(*text);
  return absl::UnauthenticatedError("cannot read the role's token: " +
                                    std::string(text.status().message()));
}

absl::StatusOr<std::string> BodyOf(const std::string& url, HttpResult result) {
  if (result.status == 200) return std::move(result.body);
  const std::string message =
      fmt::format("cannot get the credentials of a role: {} returned HTTP {}: {}", OriginOf(url),
                  result.status, PrintableLine(AwsErrorIn(result).Text()));
  return IsAwsTransient(result) ? absl::UnavailableError(message)
                                : absl::UnauthenticatedError(message);
}

absl::StatusOr<std::string> CallAgent(HttpCall call) {
  call.timeout = kMaxServiceTime;
  EVENTLOG_ASSIGN_OR_RETURN(HttpResult result, HttpClient({}).Send(call));
  return BodyOf(call.url, std::move(result));
}

// `field` returns the value of a field of the response.
template <typename Field>
absl::StatusOr<IssuedCredentials> ToCredentials(const std::string& issuer, const char* token,
                                                Field field) {
  IssuedCredentials issued = {{field("AccessKeyId"), field("SecretAccessKey"), field(token)}};
  const auto& [key, secret, session] = issued.credentials;
  const std::string expiration = field("Expiration");
  if (!key.empty() && !secret.empty() && IsPrintable(key) && IsPrintable(session) &&
      (expiration.empty() ||
       absl::ParseTime(absl::RFC3339_full, expiration, &issued.expires, nullptr))) {
    return issued;
  }
  return absl::UnauthenticatedError(
      issuer + " has not returned a valid AccessKeyId, SecretAccessKey and Expiration");
}

absl::StatusOr<IssuedCredentials> FromJson(const std::string& issuer, const char* token,
                                           const nlohmann::json& json) {
  return ToCredentials(issuer, token, [&json](const char* name) {
    const auto found = json.find(name);
    return found != json.end() && found->is_string() ? found->get<std::string>() : "";
  });
}

absl::StatusOr<IssuedCredentials> FetchJson(const HttpCall& call) {
  EVENTLOG_ASSIGN_OR_RETURN(const std::string body, CallAgent(call));
  return FromJson(OriginOf(call.url), "Token",
                  nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false));
}

absl::StatusOr<IssuedCredentials> FetchForContainer(const std::string& url) {
  std::string token = FromEnvironment("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  if (const std::string file = FromEnvironment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
      !file.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(token, ReadTokenFile(file));
  }
  if (!IsPrintable(token)) {
    return absl::UnauthenticatedError("the container's authorization token is not one line");
  }
  HttpCall call = {"GET", url};
  if (!token.empty()) call.headers.push_back("Authorization: " + token);
  return FetchJson(call);
}

// Uses version 2 of the instance metadata service, which requires a session token.
absl::StatusOr<IssuedCredentials> FetchForInstance(const std::string& url) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const std::string token,
      CallAgent({"PUT",
                 url + "/latest/api/token",
                 {"X-aws-ec2-metadata-token-ttl-seconds: 60", "Content-Length: 0"}}));
  HttpCall call = {"GET",
                   url + "/latest/meta-data/iam/security-credentials/",
                   {"X-aws-ec2-metadata-token: " + PrintableLine(WithoutWhitespace(token))}};
  EVENTLOG_ASSIGN_OR_RETURN(const std::string roles, CallAgent(call));
  call.url += EncodeAwsParameter(WithoutWhitespace(roles.substr(0, roles.find('\n'))));
  return FetchJson(call);
}

absl::StatusOr<IssuedCredentials> RunCredentialProcess(const std::string& command) {
  const auto failed = [](std::string_view why) {
    return absl::UnauthenticatedError("credential_process has failed: " + PrintableLine(why));
  };
  std::vector<std::string> words = ShellWords(command);
  if (words.empty()) return failed("the command is empty, or has an unclosed quote");
  const absl::StatusOr<ChildResult> result = RunChild(std::move(words), kMaxProcessTime);
  if (!result.ok()) return failed(std::string(result.status().message()));
  if (result->has_failed) return failed(WithoutWhitespace(result->errors));
  const auto json = nlohmann::json::parse(result->output, nullptr, /*allow_exceptions=*/false);
  if (!json.contains("Version") || json["Version"] != 1) {
    return failed("its output is not JSON with \"Version\": 1");
  }
  return FromJson("credential_process", "SessionToken", json);
}

std::string FormOf(const AwsRole& role, const std::string& web_token) {
  std::string form =
      fmt::format("Action=AssumeRole{}&Version=2011-06-15&RoleArn={}&RoleSessionName={}",
                  web_token.empty() ? "" : "WithWebIdentity", EncodeAwsParameter(role.arn),
                  EncodeAwsParameter(role.session_name.empty() ? "eventlog" : role.session_name));
  for (const auto& [name, value] : {std::pair{"ExternalId", role.external_id},
                                    {"DurationSeconds", role.duration_seconds},
                                    {"WebIdentityToken", web_token}}) {
    if (!value.empty()) form += fmt::format("&{}={}", name, EncodeAwsParameter(value));
  }
  return form;
}

// A request with a web identity token has no `signer`.
absl::StatusOr<IssuedCredentials> CallSts(const std::string& form, const AwsCredentials& signer,
                                          const AwsEndpoints& endpoints, AwsClock* clock) {
  constexpr char kFormType[] = "application/x-www-form-urlencoded";
  const AwsEndpoint& sts = endpoints.sts;
  const AwsAddress address = SplitAwsUrl(sts.url + "/");
  const AwsRequest request = {.service = "sts",
                              .method = "POST",
                              .host = address.host,
                              .path = address.path,
                              .headers = {{"content-type", kFormType}},
                              .body = form};
  HttpClient client(
      {.tls = {.ca_file = sts.ca_file}, .uses_environment_proxy = sts.url.starts_with("https://")});
  EVENTLOG_ASSIGN_OR_RETURN(HttpResult result, clock->Send([&](absl::Time now) {
    HttpCall call = {"POST", sts.url + "/", {std::string("Content-Type: ") + kFormType}, form};
    if (!signer.access_key_id.empty()) {
      call.headers = SignAwsRequest(request, signer, endpoints.region, now);
    }
    call.timeout = kMaxServiceTime;
    return client.Send(call);
  }));
  EVENTLOG_ASSIGN_OR_RETURN(const std::string xml, BodyOf(sts.url, std::move(result)));
  const XmlResponse response(xml);
  return ToCredentials(OriginOf(sts.url), "SessionToken", [&response](const char* name) {
    return WithoutWhitespace(response.Text(name));
  });
}

}  // namespace

absl::StatusOr<IssuedCredentials> IssueCredentials(const AwsIdentity& identity,
                                                   const AwsEndpoints& endpoints, AwsClock* clock) {
  using Source = AwsIdentity::Source;
  absl::StatusOr<IssuedCredentials> issued = IssuedCredentials{identity.keys};
  std::string web_token;
  if (identity.source == Source::kProcess) issued = RunCredentialProcess(identity.location);
  if (identity.source == Source::kContainer) issued = FetchForContainer(identity.location);
  if (identity.source == Source::kInstance) issued = FetchForInstance(identity.location);
  if (identity.source == Source::kWebIdentity) {
    EVENTLOG_ASSIGN_OR_RETURN(web_token, ReadTokenFile(identity.location));
    if (web_token.empty()) return absl::UnauthenticatedError(identity.location + " is empty");
  }
  for (const AwsRole& role : identity.roles) {
    if (!issued.ok()) break;
    issued =
        CallSts(FormOf(role, std::exchange(web_token, "")), issued->credentials, endpoints, clock);
  }
  return issued;
}

}  // namespace eventlog::inline v1::internal
