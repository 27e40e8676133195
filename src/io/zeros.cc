#include "io/zeros.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "absl/types/span.h"
#include "base/error.h"

namespace eventlog::inline v1::internal {

absl::Status WriteZeros(File* file, int64_t begin, int64_t end) {
  // All pieces point to the same small block of zeros, which therefore remains in the CPU cache.
  std::array<std::string_view, 64> pieces;
  while (begin < end) {
    std::size_t count = 0;
    const int64_t from = begin;
    for (; count < pieces.size() && begin < end; ++count) {
      const auto bytes = std::min(static_cast<std::size_t>(end - begin), kZeros.size());
      pieces[count] = std::string_view(kZeros.data(), bytes);
      begin += static_cast<int64_t>(bytes);
    }
    EVENTLOG_RETURN_IF_ERROR(file->WriteAt(from, absl::MakeConstSpan(pieces.data(), count)));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> EraseRange(File* file, int64_t begin, int64_t end) {
  constexpr int64_t kReadBytes = 256 << 10;
  std::string buffer;
  bool has_written = false;
  for (; begin < end; begin += kReadBytes) {
    buffer.resize(static_cast<std::size_t>(std::min(end - begin, kReadBytes)));
    EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read, file->ReadAt(begin, absl::MakeSpan(buffer)));
    const std::string_view bytes(buffer.data(), read);
    std::size_t used = 0;
    for (std::size_t at = 0; at < read; at += kZeros.size()) {
      const std::string_view block = bytes.substr(at, kZeros.size());
      if (!IsAllZeros(block)) used = at + block.size();
    }
    EVENTLOG_RETURN_IF_ERROR(WriteZeros(file, begin, begin + static_cast<int64_t>(used)));
    has_written = has_written || used > 0;
  }
  return has_written;
}

absl::Status EraseContents(File* file, int64_t end) {
  EVENTLOG_ASSIGN_OR_RETURN(const bool has_written, EraseRange(file, 0, end));
  return has_written ? file->SyncData() : absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
