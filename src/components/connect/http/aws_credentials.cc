#include "connect/http/aws_credentials.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "io/secret_file.h"

namespace eventlog::inline v1::internal {
namespace {

bool AreComplete(const AwsCredentials& credentials) {
  return !credentials.access_key_id.empty() && !credentials.secret_access_key.empty();
}

// Returns the credentials of `profile` from the text of an AWS credentials file:
//   [profile]
//   aws_access_key_id = ...
AwsCredentials ParseProfile(std::string_view text, const std::string& profile) {
  AwsCredentials found;
  bool is_here = false;
  for (const absl::string_view raw : absl::StrSplit(ToAbsl(text), '\n')) {
    const absl::string_view line = absl::StripAsciiWhitespace(raw);
    if (!line.empty() && line.front() == '[') {
      is_here = line == absl::StrCat("[", profile, "]");
      continue;
    }
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(line, absl::MaxSplits('=', 1));
    const absl::string_view name = absl::StripAsciiWhitespace(parts.first);
    const auto value = std::string(absl::StripAsciiWhitespace(parts.second));
    if (!is_here) continue;
    if (name == "aws_access_key_id") found.access_key_id = value;
    if (name == "aws_secret_access_key") found.secret_access_key = value;
    if (name == "aws_session_token") found.session_token = value;
  }
  return found;
}

}  // namespace

absl::StatusOr<AwsCredentials> FindAwsCredentials(std::string file, std::string profile) {
  std::string elsewhere;
  if (file.empty() && profile.empty()) {
    AwsCredentials given = {FromEnvironment("AWS_ACCESS_KEY_ID"),
                            FromEnvironment("AWS_SECRET_ACCESS_KEY"),
                            FromEnvironment("AWS_SESSION_TOKEN")};
    if (AreComplete(given)) return given;
    elsewhere = "the environment has no AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and ";
  }
  if (file.empty()) file = FromEnvironment("AWS_SHARED_CREDENTIALS_FILE");
  if (file.empty()) file = FromEnvironment("HOME") + "/.aws/credentials";
  if (profile.empty()) profile = FromEnvironment("AWS_PROFILE");
  if (profile.empty()) profile = "default";
  const absl::StatusOr<std::string> text = ReadSecretFile(file);
  if (text.ok()) {
    AwsCredentials found = ParseProfile(*text, profile);
    if (AreComplete(found)) return found;
  }
  return absl::UnauthenticatedError(fmt::format(
      "{}{} has no profile [{}] with aws_access_key_id and aws_secret_access_key{}", elsewhere,
      file, profile, text.ok() ? "" : fmt::format(" ({})", ToStd(text.status().message()))));
}

absl::StatusOr<AwsCredentials> AwsCredentialSource::Get(absl::Time now) {
  constexpr absl::Duration kRenewalMargin = absl::Minutes(5);
  constexpr absl::Duration kFetchInterval = absl::Seconds(10);
  absl::StatusOr<AwsCredentials> found = FindAwsCredentials(file_, profile_);
  if (found.ok() || !file_.empty() || !profile_.empty()) return found;
  MutexLock lock(&mutex_);
  const bool is_valid = role_.has_value() && now < role_->expires;
  if (is_valid && now < next_fetch_) return role_->credentials;
  EVENTLOG_ASSIGN_OR_RETURN(const std::optional<AwsRole> role, FindAwsRole(region_));
  if (!role.has_value()) {
    return absl::UnauthenticatedError(
        std::string(found.status().message()) +
        "; to use the role of an EC2 instance, set AWS_EC2_METADATA_DISABLED=false");
  }
  const absl::StatusOr<RoleCredentials> fetched = FetchRoleCredentials(*role);
  if (fetched.ok()) role_ = *fetched;
  if (!fetched.ok() && !is_valid) return fetched.status();
  next_fetch_ = std::max(role_->expires - kRenewalMargin, now + kFetchInterval);
  return role_->credentials;
}

void AwsCredentialSource::NoteRejection() {
  MutexLock lock(&mutex_);
  next_fetch_ = absl::InfinitePast();
}

}  // namespace eventlog::inline v1::internal
