// Places one segment in a copy of a log, by the cheapest safe method, and verifies it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "backup/partition_contents.h"
#include "eventlog/file_system.h"
#include "format/identity.h"

namespace eventlog::inline v1::internal {

// Called regularly with the number of segment bytes completed since the last call, which may be 0.
// An error cancels the copy.
using OnCopied = std::function<absl::Status(int64_t bytes)>;

struct CopyPolicy {
  bool may_link = true;     // hard-link finished segments of the source where that is possible
  bool verify_all = false;  // also read the finished segments that the previous backup has
  OnCopied on_copied = {};
};

struct SegmentCopy {
  // The partition's directories.
  std::string source = {};
  std::string previous = {};  // in the previous backup; empty or missing if there is none
  std::string target = {};
  PartitionIdentity identity = {};
  SegmentExtent segment = {};
  int32_t max_epoch = 0;
};

// Returns whether the previous backup's file was reused. The file's name is durable only after the
// target directory is synced. NotFound: the source is gone. DataLoss (kCorruptData,
// kDurableDataMissing): the source is corrupt or ends early.
absl::StatusOr<bool> CopySegment(FileSystem* file_system, const SegmentCopy& copy,
                                 const CopyPolicy& policy);

// Removes a segment and its indexes from a copy, as far as they exist.
absl::Status RemoveCopiedSegment(FileSystem* file_system, const std::string& partition_directory,
                                 const SegmentName& segment);

// Whether both files have the bytes [begin, end) and agree in them. False after any error.
bool HaveSameBytes(File* one, File* other, int64_t begin, int64_t end);

}  // namespace eventlog::inline v1::internal
