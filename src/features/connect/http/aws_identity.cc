#include "connect/http/aws_identity.h"

#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "connect/http/secret_text.h"
#include "connect/http/url.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// Nullopt: the source is not configured, so the next one applies.
using Choice = absl::StatusOr<std::optional<AwsIdentity>>;
using Source = AwsIdentity::Source;

bool IsSettled(const Choice& choice) { return !choice.ok() || choice->has_value(); }

absl::Status ProfileError(const std::string& profile, std::string_view what) {
  return absl::UnauthenticatedError(fmt::format("the AWS profile \"{}\" {}", profile, what));
}

// `get` returns a setting, given its name in a file.
template <typename Get>
Choice KeysFrom(std::string_view place, const Get& get) {
  AwsCredentials keys = {get("aws_access_key_id"), get("aws_secret_access_key"),
                         get("aws_security_token")};
  if (keys.access_key_id.empty()) return std::nullopt;
  if (keys.secret_access_key.empty()) {
    return absl::UnauthenticatedError(
        fmt::format("{} has an access key ID, but no secret access key", place));
  }
  if (keys.session_token.empty()) keys.session_token = get("aws_session_token");
  return AwsIdentity{.keys = std::move(keys)};
}

Choice KeysInEnvironment() {
  return KeysFrom("the environment", [](const char* name) {
    return FromEnvironment(absl::AsciiStrToUpper(name).c_str());
  });
}

Choice KeysInSection(const std::string& profile, const IniSection& section) {
  if (section.contains("aws_access_key_id") && section.at("aws_access_key_id").empty()) {
    return ProfileError(profile, "has an empty aws_access_key_id");
  }
  return KeysFrom(fmt::format("the AWS profile \"{}\"", profile),
                  [&section](const char* name) { return ValueIn(section, name); });
}

Choice ContainerRole() {
  if (const std::string path = FromEnvironment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
      !path.empty()) {
    return AwsIdentity{.source = Source::kContainer,
                       .location = "http://169.254.170.2/" + path.substr(path[0] == '/' ? 1 : 0)};
  }
  const std::string url = FromEnvironment("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (url.empty()) return std::nullopt;
  // The request contains a token, so plain HTTP must stay on the machine.
  const std::string origin = OriginOf(url) + ":";
  for (const char* const safe :
       {"https://", "http://127.0.0.1:", "http://localhost:", "http://[::1]:",
        "http://169.254.170.2:", "http://169.254.170.23:", "http://[fd00:ec2::23]:"}) {
    if (origin.starts_with(safe)) return AwsIdentity{.source = Source::kContainer, .location = url};
  }
  return absl::UnauthenticatedError(
      "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, or name this machine or the agent of "
      "ECS or EKS");
}

// Unlike in the AWS tools, a setting must ask for this role, so that a machine without one gets a
// quick error and sends nothing to a link-local address.
Choice InstanceRole(const AwsConfig& config, bool is_named) {
  const std::string disabled = absl::AsciiStrToLower(FromEnvironment("AWS_EC2_METADATA_DISABLED"));
  std::string url = WithoutSlashes(
      config.Get("AWS_EC2_METADATA_SERVICE_ENDPOINT", "ec2_metadata_service_endpoint"));
  if (disabled == "true" || (disabled != "false" && url.empty() && !is_named)) return std::nullopt;
  const std::string mode = absl::AsciiStrToLower(
      config.Get("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "ec2_metadata_service_endpoint_mode"));
  if (url.empty()) url = mode == "ipv6" ? "http://[fd00:ec2::254]" : "http://169.254.169.254";
  return AwsIdentity{.source = Source::kInstance, .location = url};
}

// Returns the source of a profile that assumes no role with other credentials.
Choice OwnSourceOf(const AwsConfig& config, const std::string& profile, bool uses_environment) {
  const IniSection settings = config.InBothFiles(profile);
  const auto get = [&](const char* variable, const char* name) {
    const std::string value = uses_environment ? FromEnvironment(variable) : "";
    return value.empty() ? ValueIn(settings, name) : value;
  };
  const auto unsupported = [&profile](std::string_view method) {
    return ProfileError(
        profile, fmt::format("uses {}; select another profile that has \"credential_process = aws "
                             "configure export-credentials --profile {}\"",
                             method, profile));
  };
  if (const std::string file = get("AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file");
      !file.empty()) {
    const AwsRole role = {get("AWS_ROLE_ARN", "role_arn"),
                          get("AWS_ROLE_SESSION_NAME", "role_session_name")};
    if (role.arn.empty()) {
      return absl::UnauthenticatedError("a web identity token needs AWS_ROLE_ARN or role_arn");
    }
    return AwsIdentity{.source = Source::kWebIdentity, .location = file, .roles = {role}};
  }
  if (settings.contains("sso_role_name") || settings.contains("sso_account_id")) {
    return unsupported("SSO");
  }
  if (Choice keys = KeysInSection(profile, config.InCredentialsFile(profile)); IsSettled(keys)) {
    return keys;
  }
  if (settings.contains("login_session")) return unsupported("`aws login`");
  if (settings.contains("credential_process")) {
    return AwsIdentity{.source = Source::kProcess, .location = settings.at("credential_process")};
  }
  return KeysInSection(profile, config.InConfigFile(profile));
}

bool AssumesRole(const IniSection& settings) {
  return settings.contains("role_arn") && !settings.contains("web_identity_token_file");
}

Choice NamedSource(const AwsConfig& config, const std::string& name) {
  if (name == "environment") return KeysInEnvironment();
  if (name == "ecscontainer") return ContainerRole();
  if (name == "ec2instancemetadata") return InstanceRole(config, /*is_named=*/true);
  return std::nullopt;
}

// Follows source_profile back to the credentials that assume the first role.
Choice RoleChain(const AwsConfig& config) {
  constexpr std::size_t kMaxRoles = 20;
  std::vector<AwsRole> roles;
  for (std::string profile = config.profile(); roles.size() < kMaxRoles;) {
    const IniSection settings = config.InBothFiles(profile);
    if (settings.contains("mfa_serial")) {
      return ProfileError(profile, "needs an MFA code; use credential_process instead");
    }
    if (settings.contains("source_profile") == settings.contains("credential_source")) {
      return ProfileError(profile, "needs either source_profile or credential_source");
    }
    roles.insert(roles.begin(),
                 {settings.at("role_arn"), ValueIn(settings, "role_session_name"),
                  ValueIn(settings, "external_id"), ValueIn(settings, "duration_seconds")});
    const std::string named = ValueIn(settings, "credential_source");
    const std::string source = ValueIn(settings, "source_profile");
    const IniSection next = config.InBothFiles(source);
    if (AssumesRole(next) && !next.contains("aws_access_key_id") &&
        !next.contains("aws_secret_access_key")) {
      profile = source;
      continue;
    }
    EVENTLOG_ASSIGN_OR_RETURN(std::optional<AwsIdentity> first,
                              named.empty()
                                  ? OwnSourceOf(config, source, /*uses_environment=*/false)
                                  : NamedSource(config, absl::AsciiStrToLower(named)));
    if (!first.has_value()) {
      return ProfileError(
          profile, fmt::format("gets no credentials from its source \"{}\"", named + source));
    }
    first->roles.insert(first->roles.end(), roles.begin(), roles.end());
    return first;
  }
  return ProfileError(config.profile(), "has a loop in its source_profile settings");
}

// botocore would use these files before a machine's role.
absl::Status RejectLegacyFiles() {
  const std::string boto = FromEnvironment("BOTO_CONFIG");
  for (const std::string& path :
       {FromEnvironment("AWS_CREDENTIAL_FILE"), boto.empty() ? "/etc/boto.cfg" : boto,
        boto.empty() ? std::string("~/.boto") : boto}) {
    if (path.empty()) continue;
    const std::string text = absl::AsciiStrToLower(ReadSecretText(WithHome(path)).value_or(""));
    if (text.find("\naws_access_key_id") == std::string::npos &&
        text.find("awsaccesskeyid") == std::string::npos) {
      continue;
    }
    return absl::UnauthenticatedError(
        path + " has AWS keys in an obsolete format; move them to ~/.aws/credentials");
  }
  return absl::OkStatus();
}

Choice MachineRole(const AwsConfig& config) {
  EVENTLOG_RETURN_IF_ERROR(RejectLegacyFiles());
  Choice role = ContainerRole();
  if (!IsSettled(role)) role = InstanceRole(config, /*is_named=*/false);
  if (role.ok() && role->has_value()) (*role)->is_machine = true;
  return role;
}

}  // namespace

absl::StatusOr<AwsIdentity> ChooseAwsIdentity(const S3SinkOptions& options,
                                              const AwsConfig& config) {
  const std::string& profile = config.profile();
  const bool uses_environment = options.profile.empty() && options.credentials_file.empty();
  Choice choice = std::nullopt;
  if (!options.credentials_file.empty()) {
    choice = KeysInSection(profile, config.InCredentialsFile(profile));
  } else {
    if (uses_environment) choice = KeysInEnvironment();
    if (!IsSettled(choice) && AssumesRole(config.InBothFiles(profile))) choice = RoleChain(config);
    if (!IsSettled(choice)) choice = OwnSourceOf(config, profile, uses_environment);
    if (!IsSettled(choice) && uses_environment) choice = MachineRole(config);
  }
  if (!choice.ok()) return choice.status();
  if (choice->has_value()) return **std::move(choice);
  if (!uses_environment) return ProfileError(profile, "has no credentials in " + config.files());
  return absl::UnauthenticatedError(fmt::format(
      "the environment has no AWS_ACCESS_KEY_ID, and the AWS profile \"{}\" has no credentials in "
      "{}; to use the role of an EC2 instance, set AWS_EC2_METADATA_DISABLED=false",
      profile, config.files()));
}

}  // namespace eventlog::inline v1::internal
