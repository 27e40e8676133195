#include "connect/http/aws_config.h"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "connect/http/secret_text.h"
#include "connect/http/shell_words.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

IniSection SectionOf(const std::map<std::string, IniSection>& sections, const std::string& name) {
  const auto found = sections.find(name);
  return found == sections.end() ? IniSection() : found->second;
}

std::string OrDefault(std::string value, const char* otherwise) {
  return value.empty() ? otherwise : std::move(value);
}

}  // namespace

std::string FromEnvironment(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): common usage
  return value == nullptr ? "" : value;
}

std::string WithHome(const std::string& path) {
  if (!path.starts_with("~/")) return path;
  std::string home = FromEnvironment("HOME");
  if (home.empty()) {  // as in a systemd unit
    std::array<char, 4096> strings = {};
    passwd user = {};
    passwd* found = nullptr;
    getpwuid_r(getuid(), &user, strings.data(), strings.size(), &found);
    if (found != nullptr) home = found->pw_dir;
  }
  return home + path.substr(1);
}

std::string ValueIn(const IniSection& section, const std::string& name) {
  const auto found = section.find(name);
  return found == section.end() ? "" : found->second;
}

absl::StatusOr<AwsConfig::Sections> AwsConfig::ReadFile(const std::string& path) {
  absl::StrAppend(&files_, files_.empty() ? "" : " or ", path);
  const absl::StatusOr<std::string> text = ReadSecretText(path);
  if (text.ok()) return ParseIni(path, *text);
  if (absl::IsDataLoss(text.status())) return absl::UnauthenticatedError(text.status().message());
  if (absl::IsResourceExhausted(text.status()) || absl::IsInternal(text.status())) {
    return absl::UnavailableError(text.status().message());
  }
  absl::StrAppend(&files_, " (", absl::IsNotFound(text.status()) ? "not found" : "not readable",
                  ")");
  return Sections();
}

absl::StatusOr<AwsConfig> AwsConfig::Load(const std::string& credentials_file,
                                          const std::string& profile) {
  AwsConfig config;
  const std::string usual =
      WithHome(OrDefault(FromEnvironment("AWS_SHARED_CREDENTIALS_FILE"), "~/.aws/credentials"));
  EVENTLOG_ASSIGN_OR_RETURN(config.credentials_,
                            config.ReadFile(credentials_file.empty() ? usual : credentials_file));
  EVENTLOG_ASSIGN_OR_RETURN(
      const Sections sections,
      config.ReadFile(WithHome(OrDefault(FromEnvironment("AWS_CONFIG_FILE"), "~/.aws/config"))));
  for (const auto& [title, section] : sections) {
    std::vector<std::string> words = ShellWords(title);
    if (title == "default") words = {"profile", "default"};
    if (words.size() == 2 && words[0] == "services") config.services_[words[1]] = section;
    if (words.size() != 2 || words[0] != "profile") continue;
    if (!config.profiles_.emplace(words[1], section).second) {
      return absl::UnauthenticatedError(
          fmt::format("the AWS config file has two sections for the profile \"{}\"", words[1]));
    }
  }
  config.profile_ = profile;
  for (const char* const variable : {"AWS_DEFAULT_PROFILE", "AWS_PROFILE"}) {
    if (config.profile_.empty()) config.profile_ = FromEnvironment(variable);
  }
  if (!config.profile_.empty() && !config.HasProfile(config.profile_)) {
    return absl::UnauthenticatedError(
        fmt::format("the AWS profile \"{}\" is not in {}", config.profile_, config.files_));
  }
  if (config.profile_.empty()) config.profile_ = "default";
  return config;
}

bool AwsConfig::HasProfile(const std::string& name) const {
  return credentials_.contains(name) || profiles_.contains(name);
}

IniSection AwsConfig::InCredentialsFile(const std::string& name) const {
  return SectionOf(credentials_, name);
}

IniSection AwsConfig::InConfigFile(const std::string& name) const {
  return SectionOf(profiles_, name);
}

IniSection AwsConfig::InBothFiles(const std::string& name) const {
  IniSection both = InCredentialsFile(name);
  both.merge(InConfigFile(name));
  return both;
}

absl::StatusOr<IniSection> AwsConfig::Services() const {
  const std::string name = ValueIn(InBothFiles(profile_), "services");
  if (name.empty() || services_.contains(name)) return SectionOf(services_, name);
  return absl::UnauthenticatedError(fmt::format(
      "the AWS profile \"{}\" refers to [services {}], which does not exist", profile_, name));
}

std::string AwsConfig::Get(const char* variable, const std::string& setting) const {
  const std::string value = FromEnvironment(variable);
  return value.empty() ? ValueIn(InBothFiles(profile_), setting) : value;
}

bool AwsConfig::IsTrue(const char* variable, const std::string& setting) const {
  return absl::AsciiStrToLower(Get(variable, setting)) == "true";
}

}  // namespace eventlog::inline v1::internal
