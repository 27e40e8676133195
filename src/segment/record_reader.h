// Reads single records of a partition's segments, without the rest of their batches, and verifies
// each by its own checksum. Records that are close to each other share one read. In files that are
// read often, so do scattered records, also of different segments.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/types/span.h"
#include "format/stored_batch.h"
#include "segment/record_locator.h"

namespace eventlog::inline v1::internal {

// Lets the device read the records concurrently, unless the first one is in the page cache.
void PrefetchRecords(absl::Span<const WantedRecord> records);

// Not thread-safe. The segments of the wanted records must outlive it.
class RecordReader {
 public:
  // This many readable bytes follow each record. The fast path of DecodeRecord needs them.
  static constexpr std::size_t kPaddingBytes = 8;

  // Reads wanted.front(). The remaining records are those that the caller will read next, may be
  // fetched in the same system call, and must stay unchanged. Sets batch->records to the record,
  // and fills batch->header from its location. Returns false if the location is empty, or the
  // record is unreadable or corrupt. The caller should then read the whole batch, which yields
  // either the record or the error.
  bool Read(absl::Span<const WantedRecord> wanted, StoredBatch* batch);

 private:
  // Returns the record's bytes in buffer_, or null.
  const char* Buffered(const WantedRecord& record);
  // These two fill buffer_ with the first record, and with as many later ones as is cheap.
  bool Gather(absl::Span<const WantedRecord> wanted);
  void ReadRange(absl::Span<const WantedRecord> wanted);
  // Returns a mapping of the segment that all `records` are in, or null.
  std::shared_ptr<const char> Map(absl::Span<const WantedRecord> records);
  absl::Span<char> ResetBuffer(std::size_t bytes);

  bool may_gather_ = true;
  const Segment* unmapped_ = nullptr;  // the last segment for which Map has returned null
  const Segment* opened_ = nullptr;
  std::shared_ptr<File> file_;      // of opened_; null if it cannot be opened
  std::shared_ptr<char[]> buffer_;  // shared with the batches that were returned
  std::size_t capacity_ = 0;
  // buffer_ holds either this range of file_, or the gathered records one after another.
  int64_t range_begin_ = 0;
  int64_t range_end_ = 0;
  absl::Span<const WantedRecord> gathered_;  // those that were not returned yet
  const char* next_gathered_ = nullptr;
};

}  // namespace eventlog::inline v1::internal
