// Checks whether a write that failed because the disk was full has nevertheless stored all its data
// in the file.
#pragma once

#include <cstdint>
#include <string_view>

#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Returns true if the file contains `bytes` at `offset`, or if the file cannot be read to check
// that.
bool MayHave(File* file, int64_t offset, std::string_view bytes);

}  // namespace eventlog::inline v1::internal
