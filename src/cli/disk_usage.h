// Measures the disk usage of a directory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace eventlog::inline v1::cli {

// Returns the total size of the files under `directory` whose names end with `suffix`. Other
// processes may create and delete files concurrently. Unreadable files are not counted.
int64_t BytesUnder(const std::string& directory, std::string_view suffix = "");

}  // namespace eventlog::inline v1::cli
