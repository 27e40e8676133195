#include "io/secret_file.h"

#include <cstdint>
#include <string_view>

#include "base/error.h"
#include "eventlog/file_system.h"
#include "io/absolute_path.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr int64_t kMaxSecretBytes = 1 << 20;

}  // namespace

absl::StatusOr<std::string> ReadSecretFile(const std::string& path) {
  return ReadWholeFile(FileSystem::Posix(), RealPath(path), kMaxSecretBytes);
}

absl::StatusOr<std::string> ReadSecret(const std::string& path) {
  EVENTLOG_ASSIGN_OR_RETURN(std::string secret, ReadSecretFile(path));
  if (secret.starts_with("\xef\xbb\xbf")) secret.erase(0, 3);  // UTF-8 byte order mark
  if (secret.ends_with('\n')) secret.pop_back();
  if (secret.ends_with('\r')) secret.pop_back();
  // Accept a single non-empty line. Reject NUL bytes, which indicate that the file is UTF-16.
  if (!secret.empty() && secret.find_first_of(std::string_view("\n\0", 2)) == std::string::npos) {
    return secret;
  }
  return absl::FailedPreconditionError(
      path + " must contain only the password, as one line of UTF-8 text");
}

}  // namespace eventlog::inline v1::internal
