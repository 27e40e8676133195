// Builds every path inside a log's directory:
//
//      lock  catalog  checkpoint  owner.sock
//      journal/files  journal/00000000.journal ... reserve
//      arena/00000000.arena ...
//      segments/<topic id>-<partition>/<segment>.log .index .timeindex .keyindex .keysummary
//                                                .keyindex-partial
//
// `<segment>` is the base offset with 20 digits. For a segment that compaction wrote, it is
// followed by `-<end offset, 20 digits>-<pass>`. `<pass>` is a number that increases each time
// these offsets are compacted again.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/types/span.h"

namespace eventlog::inline v1::internal {

// Suffix of a temporary file that will replace another file once it is completely written.
inline constexpr std::string_view kTemporarySuffix = ".tmp";
// Follows the name of a key index that covers only the start of its segment.
inline constexpr std::string_view kPartialIndexSuffix = "-partial";
inline constexpr std::string_view kKeySummarySuffix = ".keysummary";

// Size limit of a catalog, checkpoint, index or list of journal files.
inline constexpr int64_t kMaxListBytes = int64_t{4} << 30;

using PartitionKey = std::pair<int32_t, int32_t>;  // topic id, partition

// The values encoded in the names of a segment's files.
struct SegmentName {
  // Names an ordinary segment, one that compaction did not write. Implicit, because the base offset
  // is its whole name.
  SegmentName(int64_t base = 0) : base_offset(base) {}
  // Names a segment that compaction wrote to replace the segments in the offset range [base, end).
  // `pass_number` must be higher than the `pass` of each replaced segment.
  SegmentName(int64_t base, int64_t end, int32_t pass_number)
      : base_offset(base), end_offset(end), pass(pass_number) {}

  bool is_replacement() const { return pass > 0; }
  // Returns whether `other` is one of the segments that this one replaces.
  bool Replaces(const SegmentName& other) const;
  friend auto operator<=>(const SegmentName&, const SegmentName&) = default;

  int64_t base_offset;
  int64_t end_offset = -1;  // -1 unless compaction wrote the segment
  int32_t pass = 0;
};

// The segments in a partition's directory.
struct ListedSegments {
  std::vector<SegmentName> names;  // sorted by offset
  // Old segments that a compacted segment has replaced, but whose files still exist, for example
  // because a crash interrupted their removal. They are ignored.
  std::vector<SegmentName> replaced;
};
// Selects the segments from the names of all files in the directory.
ListedSegments FindSegments(absl::Span<const std::string> file_names);

std::string LockPath(const std::string& log_directory);
// The socket on which the owner of a shared log listens.
std::string SocketPath(const std::string& log_directory);
// A backup has this file, and a restored log does not.
inline constexpr char kBackupMarkerName[] = "this-is-a-backup";
std::string BackupMarkerPath(const std::string& log_directory);
std::string CatalogPath(const std::string& log_directory);
std::string CheckpointPath(const std::string& log_directory);
std::string JournalDirectory(const std::string& log_directory);
std::string JournalReservePath(const std::string& log_directory);
std::string JournalListPath(const std::string& log_directory);
std::string JournalPath(const std::string& log_directory, uint64_t number);
std::string ArenaDirectory(const std::string& log_directory);
std::string ArenaPath(const std::string& log_directory, uint64_t number);
std::string SegmentsDirectory(const std::string& log_directory);
// The directory of a replica's replication state, which is itself a log. Only replicas have it.
std::string ReplicaDirectory(const std::string& log_directory);
std::string PartitionDirectory(const std::string& log_directory, int32_t topic_id,
                               int32_t partition);
std::string SegmentPath(const std::string& partition_directory, const SegmentName& segment);
std::string OffsetIndexPath(const std::string& partition_directory, const SegmentName& segment);
std::string TimeIndexPath(const std::string& partition_directory, const SegmentName& segment);
std::string KeyIndexPath(const std::string& partition_directory, const SegmentName& segment);
// `segment` is the newest segment that the key summary covers.
std::string KeySummaryPath(const std::string& partition_directory, const SegmentName& segment);

struct PartitionDirectoryName {
  int32_t topic_id = 0;
  int32_t partition = 0;
};
// Parse file and directory names. They return nullopt for a name that the functions above cannot
// produce, such as one with a sign, extra zeros or a number that overflows.
std::optional<uint64_t> ParseJournalName(std::string_view name);
std::optional<uint64_t> ParseArenaName(std::string_view name);
std::optional<PartitionDirectoryName> ParsePartitionDirectoryName(std::string_view name);
std::optional<SegmentName> ParseSegmentName(std::string_view name);  // parses a .log file name

}  // namespace eventlog::inline v1::internal
