// Assembles the segments of a restored log from a base and the changes of later points.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/cut.h"
#include "continuous_backup/object_format.h"
#include "continuous_backup/segment_salvage.h"
#include "eventlog/continuous_backup.h"
#include "io/file_cache.h"

namespace eventlog::inline v1::internal {

// Call SetBase, AddChunk for each missing chunk, FinishBase, Apply for the base's changes and for
// each later point, and Finish. They fail with DataLoss (kCorruptData) if the objects do not fit
// together, and with the errors of the file system. Not thread-safe.
class LogBuilder {
 public:
  // Selects the topics to restore by name. Null: all.
  using TopicFilter = std::function<bool(std::string_view name)>;

  // `directory` must be empty, except for the segments of an interrupted restore.
  LogBuilder(FileSystem* file_system, std::string directory, TopicFilter includes = nullptr);

  // Returns the chunks that must be downloaded. A manifest without a catalog is an empty base.
  absl::StatusOr<std::vector<ChunkRef>> SetBase(const Manifest& manifest);
  absl::Status AddChunk(const ChunkRef& chunk, std::string_view bytes);
  // For a salvage: adds what remains of a chunk, of which only intact batches are kept.
  absl::Status AddDamagedChunk(const ChunkRef& chunk, std::string_view remains);
  absl::Status FinishBase(int64_t time_ms);
  // For a salvage: from now on, records may be missing or repeated.
  void AllowGaps() { allows_gaps_ = true; }
  absl::Status Apply(const LogChanges& changes, int64_t time_ms);
  // Makes the segments durable, and checks that they have the point's state. `ends` are the known
  // end offsets. Returns the catalog and the checkpoint, dated with the point's time.
  absl::StatusOr<LogMetadataFiles> Finish(const PointHeader& point,
                                          const std::map<PartitionKey, int64_t>& ends);
  // The records that a salvage has left out. Call it after Finish.
  const std::vector<LostRecords>& losses() const { return losses_; }

 private:
  struct Target {
    std::string directory;
    PartitionIdentity identity;
    int64_t segment_bytes = 0;
    PartitionCheckpoint entry = {};  // describes the end of the last segment
    std::deque<SegmentName> segments = {};
    bool has_directory = false;
    std::vector<LostRange> lost = {};  // ascending
  };
  struct Placement {
    SegmentId segment;
    int64_t position = 0;
    int64_t bytes = 0;
    int64_t chunk_position = 0;
  };

  absl::Status SetCatalog(const CatalogFile& catalog);
  // Returns null if the partition is not restored.
  absl::StatusOr<Target*> FindTarget(const PartitionKey& key);
  std::string PathOf(const SegmentId& segment) const;
  absl::StatusOr<std::set<SegmentId>> KeepLeftovers(const SegmentPieces& segments);
  absl::StatusOr<bool> HasChunk(const ChunkRef& chunk);
  absl::Status CreateSegment(Target* target, const SegmentName& name, bool exists = false);
  absl::Status Write(const std::string& path, int64_t position, std::string_view bytes);
  absl::Status RemoveOldestSegment(Target* target);
  absl::Status SetLogStart(Target* target, int64_t log_start);
  absl::Status RestartAt(Target* target, int64_t offset);
  absl::Status Append(Target* target, std::string_view batches, int64_t time_ms);
  absl::Status AppendAfterGap(Target* target, std::string_view batches, int64_t time_ms);
  absl::Status FillTo(Target* target, int64_t offset, int64_t time_ms);
  absl::Status CollectLosses(const std::map<PartitionKey, int64_t>& ends, int64_t time_ms);
  LogMoment MomentOf(int64_t time_ms) const;

  FileSystem* const file_system_;
  const std::string directory_;
  const TopicFilter includes_;
  FileCache files_;
  LogMetadataFiles metadata_;  // of the original log
  std::map<PartitionKey, Target> targets_;
  std::map<ChunkRef, std::vector<Placement>> placements_;
  std::map<SegmentId, int64_t> segment_ends_;  // the end offsets of the base's segments
  std::set<SegmentId> damaged_;
  bool allows_gaps_ = false;
  std::vector<LostRecords> losses_;
};

}  // namespace eventlog::inline v1::internal
