#include "connect/http/aws_credentials.h"

#include <cstdlib>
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

std::string FromEnvironment(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): common usage
  return value == nullptr ? "" : value;
}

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

}  // namespace eventlog::inline v1::internal
