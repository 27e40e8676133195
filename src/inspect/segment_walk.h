// Iterates over a segment file from start to end, including any corrupt parts, for `eventlog dump`.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/record_batch.h"
#include "format/segment_header.h"
#include "inspect/stored_record.h"

namespace eventlog::inline v1::inspect {

struct SegmentPart {
  enum class Kind {
    kBatch,       // a batch with a valid header
    kDamage,      // corrupt bytes without a valid batch header
    kUnwritten,   // zeros up to the end of the file
    kUnfinished,  // an incomplete batch at the end, still being written by another process
  };
  Kind kind = Kind::kBatch;
  int64_t position = 0;
  int64_t end_position = 0;
  absl::Status damage = {};           // why the part is not a batch, or why its body is invalid
  internal::BatchHeader header = {};  // set for kBatch
  // Set for a batch with an intact body. The views are valid until the next call to Next. Decoding
  // can fail even if the checksum matches.
  absl::StatusOr<std::vector<StoredRecord>> records = std::vector<StoredRecord>();
};

class SegmentWalk {
 public:
  // `holder` is the process that has the log open (see FindHolder). Fails only on read errors.
  static absl::StatusOr<SegmentWalk> Open(std::unique_ptr<File> file, std::string holder);

  const std::string& holder() const { return holder_; }
  int64_t size() const { return size_; }
  // DataLoss if the segment header is corrupt, Unimplemented if it has a newer format. The walk
  // then has no parts, because batches cannot be verified without the header.
  const absl::StatusOr<internal::SegmentHeader>& header() const { return header_; }
  bool at_end() const { return !header_.ok() || position_ >= size_; }
  // Returns the next part. Requires !at_end().
  absl::StatusOr<SegmentPart> Next();

 private:
  SegmentWalk() = default;
  absl::StatusOr<SegmentPart> ReadPart();
  absl::StatusOr<SegmentPart> ReadHole(std::string_view bytes, const absl::Status& damage);
  absl::Status ReadBody(SegmentPart* part);

  std::unique_ptr<File> file_;
  std::string holder_;
  int64_t size_ = 0;
  absl::StatusOr<internal::SegmentHeader> header_;
  uint64_t seed_ = 0;
  int64_t position_ = internal::kSegmentHeaderBytes;
  // The records of the most recent part point into these buffers.
  std::string body_;
  std::string uncompressed_;
};

}  // namespace eventlog::inline v1::inspect
