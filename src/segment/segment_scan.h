// Scans a whole segment file, including corrupt parts. Used by recovery, `verify` and `dump`.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/identity.h"
#include "format/segment_header.h"
#include "segment/batch_reader.h"

namespace eventlog::inline v1::internal {

// Reads and verifies the file's header, but does not compare it with the file's name or directory.
absl::StatusOr<SegmentHeader> ReadSegmentHeader(File* file);

struct ScanResult {
  int64_t end_position = 0;  // where the scan stopped; all earlier bytes are valid
  int64_t next_offset = 0;   // the offset expected at end_position
  // The error that stopped the scan. OK if the scan reached zeros or the end of the file.
  absl::Status stopped = absl::OkStatus();
  bool newer_format = false;  // stopped at a batch of a newer version
  bool newer_epoch = false;   // stopped at a valid batch with an epoch above `max_epoch`
};

inline constexpr int32_t kAnyEpoch = std::numeric_limits<int32_t>::max();  // no limit for max_epoch

// Scans and verifies batches from `position`, where the batch with base offset `next_offset` should
// start. Stops at the first "hole", which is one of:
// - the end of the file, `max_position`, zeros or corrupt bytes;
// - a batch whose base offset is below the expected one or, unless `allow_gaps` is set, above it;
// - a batch whose leader epoch is above `max_epoch`.
//
// Calls `visit`, if given, for each batch. An error from `visit` or from a read ends the scan and
// is returned. Set `needs_records` if `visit` reads the records; a batch whose codec is not in this
// build then ends the scan.
absl::StatusOr<ScanResult> ScanSegment(
    File* file, const std::string& path, uint64_t identity_seed, int64_t position,
    int64_t next_offset, int32_t max_epoch, bool allow_gaps,
    const std::function<absl::Status(const StoredBatch&)>& visit = nullptr,
    bool needs_records = true, int64_t max_position = INT64_MAX);

}  // namespace eventlog::inline v1::internal
