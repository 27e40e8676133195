// Locates the records of one partition up to the end offset of a backup's cut. The writer may
// append concurrently.
//
// Segment bytes never change once written, so the result stays valid until retention or compaction
// deletes a segment.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"
#include "format/file_names.h"
#include "format/identity.h"
#include "format/journal_group.h"
#include "format/stored_batch.h"

namespace eventlog::inline v1::internal {

struct PartitionCut {
  std::string directory = {};
  PartitionIdentity identity = {};
  bool is_durable = true;  // false: power loss may truncate the partition
  PartitionCheckpoint checkpoint = {};
  int64_t end_offset = 0;
  // The segments that existed before the cut was determined. Segments written by a later compaction
  // must not be copied, because it may have removed a record whose newer version is beyond the cut.
  std::vector<SegmentName> listed = {};
  std::map<SegmentName, std::shared_ptr<File>> open = {};  // see open_segments.h
  std::vector<JournalFrame> frames = {};  // from the journal and the arena, in any order
};

struct SegmentExtent {
  // The value of `bytes` for a segment that is copied in full. Such a segment precedes the one that
  // the checkpoint references, and is never written again.
  static constexpr int64_t kWholeFile = -1;

  SegmentName name = {};
  int64_t bytes = kWholeFile;  // file position at which the last batch within the cut ends
  int64_t end_offset = 0;
};

struct PartitionContents {
  std::vector<SegmentExtent> segments = {};  // in offset order
  std::vector<JournalFrame> frames = {};     // the records that follow the segments
  int64_t end_offset = 0;
  PartitionTransactions transactions = {};  // the state at the end of the last segment
  // If the cut ends inside a batch, the first frame points into that batch. This pointer keeps the
  // batch alive.
  std::shared_ptr<const void> split_batch = {};
};

// Opens a segment for reading, unless the cut keeps it open. NotFound: the log has deleted it.
absl::StatusOr<std::shared_ptr<File>> OpenSegment(FileSystem* file_system, const PartitionCut& cut,
                                                  const SegmentName& name);

// Appends the segments that the log has begun since `listed` was read, except compacted ones.
absl::Status AddNewSegments(FileSystem* file_system, const std::string& directory,
                            std::vector<SegmentName>* listed);

// Returns the batch as a frame, or nullopt if its records must stay together, as those of a batch
// that a Kafka client has encoded.
std::optional<JournalFrame> AsFrame(const StoredBatch& batch);

// Returns the frames that continue the partition without a gap from `offset`, in offset order, up
// to the end of the cut (R15). They may overlap, and the last one may extend beyond that end.
std::vector<const JournalFrame*> FramesFrom(const PartitionCut& cut, int64_t offset);

// Receives a batch and the base offset of its segment. An error ends the scan.
using BatchVisitor = std::function<absl::Status(int64_t segment, const StoredBatch& batch)>;

// Scans the segment that the checkpoint references and all later segments. Stops at the offset
// `limit` or at the first invalid batch. If `limit` is inside a batch, the records below it are
// returned as a frame; batches encoded by a Kafka client are never split. NotFound: the
// checkpointed segment is missing. Unimplemented (kNewerFormat).
absl::StatusOr<PartitionContents> ScanAfterCheckpoint(FileSystem* file_system,
                                                      const PartitionCut& cut, int64_t limit,
                                                      const BatchVisitor& visit = nullptr);

// Locates all records from the log start offset to the end of the cut. Stops early if a record
// beyond the checkpointed end offset is missing. DataLoss (kDurableDataMissing): the first segment
// is missing. Also returns the errors of ScanAfterCheckpoint.
absl::StatusOr<PartitionContents> ReadPartitionContents(FileSystem* file_system,
                                                        const PartitionCut& cut);

// Advances the source's checkpoint entry to the end of the copied segments. Without this, a reader
// of the backup would mistake corruption after the entry's position for a torn tail.
PartitionCheckpoint EntryOfCopy(const PartitionKey& key, PartitionCheckpoint entry,
                                const PartitionContents& contents);

}  // namespace eventlog::inline v1::internal
