// Remembers the positions and checksums of records in a segment that has no key index yet. A batch
// is added after it has been read and verified once. Later key lookups can then read and verify a
// single record without its batch.
#pragma once

#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "base/mutex.h"
#include "format/key_index_file.h"
#include "segment/batch_reader.h"

namespace eventlog::inline v1::internal {

class Segment;

// A record that a key lookup is about to read.
struct WantedRecord {
  int64_t offset = 0;
  RecordPlace place = {};
  const Segment* segment = nullptr;  // null if the partition has none
};

// Returns the location of `record`, which points into batch.records. The result is empty if the
// record cannot be read without the rest of its batch.
RecordPlace PlaceOfRecord(const StoredBatch& batch, std::string_view record,
                          uint64_t identity_seed);

// Thread-safe. Uses 8 bytes per record and 32 per batch.
class RecordLocator {
 public:
  // Adds the records of a batch. Ignores a batch that was added before, has offset gaps, or whose
  // records cannot be read individually.
  void Add(const StoredBatch& batch, uint64_t identity_seed);
  // Fills in the empty locations of the records whose batches were added.
  void Find(absl::Span<WantedRecord> records) const;

 private:
  struct Batch {
    int64_t base_offset = 0;
    int64_t base_timestamp_ms = 0;
    int32_t leader_epoch = 0;
    uint32_t position = 0;      // position of its first record in the segment file
    uint32_t first_record = 0;  // an index into records_
    uint32_t record_count = 0;

    std::size_t IndexOf(int64_t offset) const {
      return first_record + static_cast<std::size_t>(offset - base_offset);
    }
  };
  struct Record {
    uint32_t end_position = 0;
    uint32_t hash = 0;
  };

  // The first batch that begins after `offset`.
  std::vector<Batch>::const_iterator After(int64_t offset) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // The batch that contains `offset`, or null.
  const Batch* BatchOf(int64_t offset) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable Mutex mutex_;
  std::vector<Batch> batches_ ABSL_GUARDED_BY(mutex_);  // by base offset
  std::deque<Record> records_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
