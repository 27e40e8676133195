#include "cli/disk_usage.h"

#include <filesystem>
#include <system_error>

namespace eventlog::inline v1::cli {

int64_t BytesUnder(const std::string& directory, std::string_view suffix) {
  int64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    if (!at->path().native().ends_with(suffix)) continue;
    std::error_code gone;
    const auto file_bytes = at->is_regular_file(gone) ? at->file_size(gone) : 0;
    if (!gone) bytes += static_cast<int64_t>(file_bytes);
  }
  return bytes;
}

}  // namespace eventlog::inline v1::cli
