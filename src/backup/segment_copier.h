// Adds one segment to a copy of a log, and verifies it. The file is hard-linked where that is safe,
// and copied otherwise.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "backup/partition_contents.h"
#include "eventlog/file_system.h"
#include "format/identity.h"
#include "io/concurrent_tasks.h"

namespace eventlog::inline v1::internal {

// Progress callback. It is called regularly with the number of segment bytes completed since the
// last call, which may be 0. If it returns an error, the copy is cancelled. With Overlap::kIfSlow,
// it must be thread-safe.
using OnCopied = std::function<absl::Status(int64_t bytes)>;

struct CopyPolicy {
  bool may_link = true;     // hard-link the source's rolled segments where possible
  bool verify_all = false;  // also verify rolled segments that are in the previous backup
  Overlap overlap = Overlap::kNever;
  OnCopied on_copied = {};
};

struct SegmentCopy {
  // The partition's directory in the source log, in the previous backup and in the new copy.
  std::string source = {};
  std::string previous = {};  // empty or nonexistent if there is no previous backup
  std::string target = {};
  PartitionIdentity identity = {};
  SegmentExtent segment = {};
  std::shared_ptr<File> file = {};  // the segment in the source log, which may have deleted it
  int32_t max_epoch = 0;
};

// Copies or hard-links one segment. Returns whether the file of the previous backup was reused. The
// new directory entry is durable only after the caller syncs the target directory. DataLoss
// (kCorruptData, kDurableDataMissing): the source file is corrupt or truncated.
absl::StatusOr<bool> CopySegment(FileSystem* file_system, const SegmentCopy& copy,
                                 const CopyPolicy& policy);

// Removes a segment and its indexes from a copy. Missing files are ignored.
absl::Status RemoveCopiedSegment(FileSystem* file_system, const std::string& partition_directory,
                                 const SegmentName& segment);

// Whether both files have identical contents in the byte range [begin, end). Returns false if a
// file is too short or cannot be read.
bool HaveSameBytes(File* one, File* other, int64_t begin, int64_t end);

}  // namespace eventlog::inline v1::internal
