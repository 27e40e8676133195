// The sparse offset and time index of one segment. It is kept in memory while the segment is
// active, and written to two files after the segment is rolled. It is rebuilt from the data if the
// files are missing, outdated or corrupt. A lookup returns only a lower bound; the caller verifies
// it and scans forward.
//
// The index of an active segment is also saved from time to time, so that the next process need not
// read the whole segment for its first seek. The segment may have been truncated and written again
// since. But an offset and a leader epoch identify a record and all before it, so checking the last
// indexed batch is enough.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/file_system.h"
#include "format/file_names.h"
#include "format/index_file.h"
#include "format/record_batch.h"
#include "format/segment_header.h"

namespace eventlog::inline v1::internal {

class SegmentIndex {
 public:
  // An entry is added for about every kIntervalBytes of batches.
  static constexpr int64_t kIntervalBytes = 16 << 10;

  explicit SegmentIndex(const SegmentName& segment)
      : segment_(segment), next_offset_(segment.base_offset) {}

  // Adds the batch at `position`. Must be called in file order.
  void Add(const BatchHeader& header, int64_t position);

  // Returns the position of the last indexed batch whose base offset is at most `offset`. If there
  // is none, returns `fallback`, the position of the first batch.
  int64_t FindOffset(int64_t offset, int64_t fallback) const;
  // Returns the base offset of the last indexed batch that starts at or before `position`, or the
  // segment's base offset if there is none.
  int64_t OffsetAt(int64_t position) const;
  // Returns the offset at which to start scanning for a timestamp. All records below it have
  // earlier timestamps.
  int64_t FindTimestamp(int64_t timestamp_ms) const;
  int64_t max_timestamp_ms() const { return max_timestamp_ms_; }
  // The index covers the data file up to this position.
  int64_t end_position() const { return end_position_; }

  // Returns the contents of both files for an active segment: the offset index, then the time
  // index.
  std::pair<std::string, std::string> EncodeActive(uint64_t identity_seed) const;
  // Reads such files, for a data file whose batches now end at `limit`. Scan adds the rest. Returns
  // an empty index if a file is missing, corrupt, or does not match the data.
  static SegmentIndex Resume(FileSystem* file_system, const std::string& partition_directory,
                             const SegmentName& segment, File* data, uint64_t identity_seed,
                             int64_t limit);

  // Writes both index files for a data file of `segment_bytes`. Replaces older ones.
  absl::Status Save(FileSystem* file_system, const std::string& partition_directory,
                    int64_t segment_bytes, uint64_t identity_seed) const;
  // Reads both files. After any error the caller should rebuild the index.
  static absl::StatusOr<SegmentIndex> Load(FileSystem* file_system,
                                           const std::string& partition_directory,
                                           const SegmentName& segment, int64_t segment_bytes,
                                           uint64_t identity_seed);
  // Adds the data file's batches from end_position() up to `limit`. Skips corrupt ranges without an
  // error. Corrupt records may have any timestamp, so max_timestamp_ms() is then INT64_MAX.
  absl::Status Scan(File* file, const std::string& path, uint64_t identity_seed, int64_t limit);

 private:
  // Returns the time index, with a last entry that covers the newest batch.
  std::vector<IndexEntry> AllTimes() const;

  SegmentName segment_;
  int64_t end_position_ = kSegmentHeaderBytes;
  int64_t next_offset_;        // no later batch may start below it
  int64_t indexed_to_ = -1;    // position of the last indexed batch, or of the first batch
  int64_t newest_offset_ = 0;  // the newest batch's base offset
  int64_t max_timestamp_ms_ = INT64_MIN;
  int32_t newest_epoch_ = 0;
  std::vector<IndexEntry> offsets_;
  // An entry (T, O) means that all records up to and including the batch at offset O have
  // timestamps of at most T.
  std::vector<IndexEntry> times_;
};

}  // namespace eventlog::inline v1::internal
