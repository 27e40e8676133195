// Reads single records of a segment, without the rest of their batches, and verifies each by its
// own checksum. Records that are close to each other share one read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/types/span.h"
#include "eventlog/file_system.h"
#include "format/key_index_file.h"
#include "segment/batch_reader.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. Keeps the data file open.
class RecordReader {
 public:
  // `file` is null if it could not be opened, in which case every Read fails.
  RecordReader(std::shared_ptr<File> file, int64_t end_position, uint64_t identity_seed)
      : file_(std::move(file)), end_position_(end_position), seed_(identity_seed) {}

  // Reads the record at places.front(). The remaining `places` are those that the caller will read
  // next, and may be fetched in the same system call. Sets batch->records to the record, and fills
  // batch->header from its location. Returns false if the location is empty, or the record is
  // unreadable or corrupt. The caller should then read the whole batch, which yields either the
  // record or the error.
  bool Read(absl::Span<const RecordPlace> places, StoredBatch* batch);

 private:
  bool IsInFile(const RecordPlace& place) const;
  bool Fill(absl::Span<const RecordPlace> places);

  const std::shared_ptr<File> file_;
  const int64_t end_position_;
  const uint64_t seed_;
  std::shared_ptr<char[]> buffer_;  // shared with the batches that were returned
  std::size_t capacity_ = 0;
  int64_t buffered_begin_ = 0;  // the file range that buffer_ holds
  int64_t buffered_end_ = 0;
};

}  // namespace eventlog::inline v1::internal
