// Makes every path inside a log's directory:
//
//      lock  catalog  checkpoint  owner.sock
//      journal/files  journal/00000000.journal ... reserve
//      arena/00000000.arena ...
//      segments/<topic id>-<partition>/<segment>.log .index .timeindex .keyindex .keysummary
//
// `<segment>` is the base offset with 20 digits. When compaction has written the segment, `-<end
// offset, 20 digits>-<pass>` follows.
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

// Of a replacement file that is being written.
inline constexpr std::string_view kTemporarySuffix = ".tmp";
inline constexpr std::string_view kKeySummarySuffix = ".keysummary";

// No catalog, checkpoint, index or list of journal files is larger.
inline constexpr int64_t kMaxListBytes = int64_t{4} << 30;

using PartitionKey = std::pair<int32_t, int32_t>;  // topic id, partition

// What the names of a segment's files say.
struct SegmentName {
  // A segment that appends have written. Not explicit, because its base offset is all of its name.
  SegmentName(int64_t base = 0) : base_offset(base) {}
  // A segment that compaction has written in the place of those with the offsets [base, end).
  // `pass` is higher than theirs.
  SegmentName(int64_t base, int64_t end, int32_t pass_number)
      : base_offset(base), end_offset(end), pass(pass_number) {}

  bool is_replacement() const { return pass > 0; }
  // Whether this one was written in the place of `other`, among others.
  bool Replaces(const SegmentName& other) const;
  friend auto operator<=>(const SegmentName&, const SegmentName&) = default;

  int64_t base_offset;
  int64_t end_offset = -1;  // -1: the name does not say it
  int32_t pass = 0;
};

// The segments in a partition's directory.
struct ListedSegments {
  std::vector<SegmentName> names;  // in the order of their offsets
  // Segments whose replacement is there. They count for nothing, and a crash may have interrupted
  // their removal.
  std::vector<SegmentName> replaced;
};
// Picks the segments from the names of all files in the directory.
ListedSegments FindSegments(absl::Span<const std::string> file_names);

std::string LockPath(const std::string& log_directory);
// Where the owner of a shared log listens.
std::string SocketPath(const std::string& log_directory);
std::string CatalogPath(const std::string& log_directory);
std::string CheckpointPath(const std::string& log_directory);
std::string JournalDirectory(const std::string& log_directory);
std::string JournalReservePath(const std::string& log_directory);
std::string JournalListPath(const std::string& log_directory);
std::string JournalPath(const std::string& log_directory, uint64_t number);
std::string ArenaDirectory(const std::string& log_directory);
std::string ArenaPath(const std::string& log_directory, uint64_t number);
std::string SegmentsDirectory(const std::string& log_directory);
// Where a replica keeps what it needs besides the log: a log of its own. Other logs have none.
std::string ReplicaDirectory(const std::string& log_directory);
std::string PartitionDirectory(const std::string& log_directory, int32_t topic_id,
                               int32_t partition);
std::string SegmentPath(const std::string& partition_directory, const SegmentName& segment);
std::string OffsetIndexPath(const std::string& partition_directory, const SegmentName& segment);
std::string TimeIndexPath(const std::string& partition_directory, const SegmentName& segment);
std::string KeyIndexPath(const std::string& partition_directory, const SegmentName& segment);
// `segment`: the newest one that the summary covers.
std::string KeySummaryPath(const std::string& partition_directory, const SegmentName& segment);

struct PartitionDirectoryName {
  int32_t topic_id = 0;
  int32_t partition = 0;
};
// These return nullopt for names that the functions above never make, such as those with signs,
// extra zeros or numbers that overflow.
std::optional<uint64_t> ParseJournalName(std::string_view name);
std::optional<uint64_t> ParseArenaName(std::string_view name);
std::optional<PartitionDirectoryName> ParsePartitionDirectoryName(std::string_view name);
std::optional<SegmentName> ParseSegmentName(std::string_view name);  // of a .log

}  // namespace eventlog::inline v1::internal
