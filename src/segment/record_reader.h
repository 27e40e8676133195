// Reads single records of a segment, without the rest of their batches, and verifies each by its
// own checksum. Records that are close to each other share one read. In a file that is read often,
// so do scattered records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/types/span.h"
#include "eventlog/file_system.h"
#include "format/key_index_file.h"
#include "io/file_cache.h"
#include "segment/batch_reader.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. Keeps the data file open.
class RecordReader {
 public:
  // `path` must outlive it. If the file cannot be opened, every Read fails.
  RecordReader(FileCache* files, const std::string& path, int64_t end_position,
               uint64_t identity_seed, bool may_map)
      : files_(files),
        path_(path),
        file_(files->Open(path).value_or(nullptr)),
        end_position_(end_position),
        seed_(identity_seed),
        may_map_(may_map) {}

  // Reads the record at places.front(). The remaining `places` are those that the caller will read
  // next, may be fetched in the same system call, and must stay unchanged. Sets batch->records to
  // the record, and fills batch->header from its location. Returns false if the location is empty,
  // or the record is unreadable or corrupt. The caller should then read the whole batch, which
  // yields either the record or the error.
  bool Read(absl::Span<const RecordPlace> places, StoredBatch* batch);

 private:
  bool IsInFile(const RecordPlace& place) const;
  // Returns the record's bytes in buffer_, or null.
  const char* Buffered(const RecordPlace& place);
  // These two fill buffer_ with the first record, and with as many later ones as is cheap.
  bool Gather(absl::Span<const RecordPlace> places);
  void ReadRange(absl::Span<const RecordPlace> places);
  absl::Span<char> ResetBuffer(std::size_t bytes);

  FileCache* const files_;
  const std::string& path_;
  const std::shared_ptr<File> file_;
  const int64_t end_position_;
  const uint64_t seed_;
  bool may_map_;
  std::shared_ptr<const char> mapping_;
  std::shared_ptr<char[]> buffer_;  // shared with the batches that were returned
  std::size_t capacity_ = 0;
  // buffer_ holds either this range of the file, or the gathered records one after another.
  int64_t range_begin_ = 0;
  int64_t range_end_ = 0;
  absl::Span<const RecordPlace> gathered_;  // those that were not returned yet
  const char* next_gathered_ = nullptr;
};

}  // namespace eventlog::inline v1::internal
