// Reads files that contain passwords and credentials.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

// Reads the whole file, following symbolic links. Error messages include the file's path, but never
// its contents.
absl::StatusOr<std::string> ReadSecretFile(const std::string& path);
// Returns the file's only line, without the line ending.
absl::StatusOr<std::string> ReadSecret(const std::string& path);

}  // namespace eventlog::inline v1::internal
