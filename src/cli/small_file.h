// Reads configuration files.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::cli {

// Returns the text of a file or pipe in UTF-8. Fails with NotFound if it cannot be read, and with
// InvalidArgument if it exceeds 1 MiB or TextDecoder rejects it.
absl::StatusOr<std::string> ReadSmallFile(const std::string& path);

}  // namespace eventlog::inline v1::cli
