// Reads an array from an index file directly into memory, without decoding.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "base/error.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Fills `items` with the bytes at `position`. DataLoss (kCorruptData): the file is too short.
template <typename T>
absl::Status ReadArray(File* file, int64_t position, absl::Span<T> items) {
  const absl::Span<char> to(reinterpret_cast<char*>(items.data()), items.size() * sizeof(T));
  EVENTLOG_ASSIGN_OR_RETURN(const std::size_t read_bytes, file->ReadAt(position, to));
  return read_bytes == to.size() ? absl::OkStatus() : Corrupt("index", "the file is truncated");
}

}  // namespace eventlog::inline v1::internal
