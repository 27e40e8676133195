// Reads a part of an index file whose layout in the file is its layout in memory.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "base/error.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Fills `items` from `position` on. DataLoss (kCorruptData): the file ends before that.
template <typename T>
absl::Status ReadArray(File* file, int64_t position, absl::Span<T> items) {
  const absl::Span<char> to(reinterpret_cast<char*>(items.data()), items.size() * sizeof(T));
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read_bytes, file->ReadAt(position, to));
  return read_bytes == to.size() ? absl::OkStatus() : Corrupt("index", "the file is truncated");
}

}  // namespace eventlog::inline v1::internal
