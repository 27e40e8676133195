// Locates the records of one partition up to the end of a cut, while the writer continues.
//
// Written bytes never change, so the result stays valid until retention or compaction removes a
// file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"
#include "format/file_names.h"
#include "format/identity.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

struct PartitionCut {
  std::string directory = {};
  PartitionIdentity identity = {};
  bool is_durable = true;  // false: power loss may truncate the partition
  PartitionCheckpoint checkpoint = {};
  int64_t end_offset = 0;
  // The segments that existed before the cut was found. A later compaction may remove a record in
  // favor of one beyond the cut, so its output must not be copied.
  std::vector<SegmentName> listed = {};
  std::vector<JournalFrame> frames = {};  // from the journal and the arena, in any order
};

struct SegmentExtent {
  // `bytes` of a finished segment, which precedes the checkpointed one and is never written again.
  static constexpr int64_t kWholeFile = -1;

  SegmentName name = {};
  int64_t bytes = kWholeFile;  // where its last batch within the cut ends
  int64_t end_offset = 0;
};

struct PartitionContents {
  std::vector<SegmentExtent> segments = {};  // in offset order
  std::vector<JournalFrame> frames = {};     // these continue the segments
  int64_t end_offset = 0;
  std::shared_ptr<const void> split_batch = {};  // owns the first frame if it is part of a batch
};

// The checkpointed segment and the later ones, up to `limit` or the first invalid batch. A batch
// that crosses the limit becomes a frame that ends there, unless a Kafka client has encoded it.
// NotFound: the checkpointed segment is missing. Unimplemented (kNewerFormat).
absl::StatusOr<PartitionContents> ScanAfterCheckpoint(FileSystem* file_system,
                                                      const PartitionCut& cut, int64_t limit);

// All records from the log start to the end of the cut, or to the first missing record after the
// checkpoint. DataLoss (kDurableDataMissing): the first segment is missing. Other errors as above.
absl::StatusOr<PartitionContents> ReadPartitionContents(FileSystem* file_system,
                                                        const PartitionCut& cut);

}  // namespace eventlog::inline v1::internal
