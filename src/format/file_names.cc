#include "format/file_names.h"

#include <algorithm>
#include <charconv>

#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::string_view kJournalSuffix = ".journal";
constexpr std::string_view kArenaSuffix = ".arena";
constexpr std::string_view kSegmentSuffix = ".log";
constexpr std::size_t kOffsetDigits = 20;

// Pads the number with leading zeros to `width` digits.
template <typename T>
std::string PaddedName(T number, std::size_t width, std::string_view suffix) {
  const fmt::format_int digits(number);
  std::string name(width - std::min(width, digits.size()), '0');
  name.append(digits.data(), digits.size());
  return name.append(suffix);
}

std::string NumberedName(uint64_t number, std::string_view suffix) {
  return PaddedName(number, 8, suffix);
}

std::string SegmentFileName(const SegmentName& segment, std::string_view suffix) {
  if (!segment.is_replacement()) return PaddedName(segment.base_offset, kOffsetDigits, suffix);
  return PaddedName(segment.base_offset, kOffsetDigits, "-") +
         PaddedName(segment.end_offset, kOffsetDigits, "-") + PaddedName(segment.pass, 1, suffix);
}

std::string PartitionName(int32_t topic_id, int32_t partition) {
  return fmt::format("{}-{}", topic_id, partition);
}

// Parses all of `digits` as one number. Callers format the number again and compare, which rejects
// non-canonical spellings.
template <typename T>
std::optional<T> ParseNumber(std::string_view digits) {
  T number = 0;
  const char* end = digits.data() + digits.size();
  const auto [stopped, error] = std::from_chars(digits.data(), end, number);
  if (digits.starts_with('-') || error != std::errc() || stopped != end) return std::nullopt;
  return number;
}

std::optional<uint64_t> ParseNumbered(std::string_view name, std::string_view suffix) {
  if (!name.ends_with(suffix)) return std::nullopt;
  const auto number = ParseNumber<uint64_t>(name.substr(0, name.size() - suffix.size()));
  if (!number || NumberedName(*number, suffix) != name) return std::nullopt;
  return number;
}

}  // namespace

bool SegmentName::Replaces(const SegmentName& other) const {
  return pass > other.pass && base_offset <= other.base_offset && other.base_offset < end_offset &&
         other.end_offset <= end_offset;
}

ListedSegments FindSegments(absl::Span<const std::string> file_names) {
  std::vector<SegmentName> found;
  for (const std::string& name : file_names) {
    if (const auto segment = ParseSegmentName(name); segment.has_value()) found.push_back(*segment);
  }
  // Among segments with the same base offset, the one that replaces the others sorts first.
  std::sort(found.begin(), found.end(), [](const SegmentName& a, const SegmentName& b) {
    return a.base_offset != b.base_offset ? a.base_offset < b.base_offset : b < a;
  });
  ListedSegments listed;
  SegmentName newest;  // the latest compacted segment seen that is not itself replaced
  for (const SegmentName& segment : found) {
    if (newest.Replaces(segment)) {
      listed.replaced.push_back(segment);
      continue;
    }
    listed.names.push_back(segment);
    if (segment.is_replacement()) newest = segment;
  }
  return listed;
}

std::string LockPath(const std::string& log_directory) { return log_directory + "/lock"; }

std::string SocketPath(const std::string& log_directory) { return log_directory + "/owner.sock"; }

std::string BackupMarkerPath(const std::string& log_directory) {
  return log_directory + "/" + kBackupMarkerName;
}

std::string CatalogPath(const std::string& log_directory) { return log_directory + "/catalog"; }

std::string CheckpointPath(const std::string& log_directory) {
  return log_directory + "/checkpoint";
}

std::string JournalDirectory(const std::string& log_directory) {
  return log_directory + "/journal";
}

std::string JournalReservePath(const std::string& log_directory) {
  return JournalDirectory(log_directory) + "/reserve";
}

std::string JournalListPath(const std::string& log_directory) {
  return JournalDirectory(log_directory) + "/files";
}

std::string JournalPath(const std::string& log_directory, uint64_t number) {
  return JournalDirectory(log_directory) + "/" + NumberedName(number, kJournalSuffix);
}

std::string ArenaDirectory(const std::string& log_directory) { return log_directory + "/arena"; }

std::string ArenaPath(const std::string& log_directory, uint64_t number) {
  return ArenaDirectory(log_directory) + "/" + NumberedName(number, kArenaSuffix);
}

std::string ReplicaDirectory(const std::string& log_directory) {
  return log_directory + "/replica";
}

std::string SegmentsDirectory(const std::string& log_directory) {
  return log_directory + "/segments";
}

std::string PartitionDirectory(const std::string& log_directory, int32_t topic_id,
                               int32_t partition) {
  return SegmentsDirectory(log_directory) + "/" + PartitionName(topic_id, partition);
}

std::string SegmentPath(const std::string& partition_directory, const SegmentName& segment) {
  return partition_directory + "/" + SegmentFileName(segment, kSegmentSuffix);
}

std::string OffsetIndexPath(const std::string& partition_directory, const SegmentName& segment) {
  return partition_directory + "/" + SegmentFileName(segment, ".index");
}

std::string TimeIndexPath(const std::string& partition_directory, const SegmentName& segment) {
  return partition_directory + "/" + SegmentFileName(segment, ".timeindex");
}

std::string KeyIndexPath(const std::string& partition_directory, const SegmentName& segment) {
  return partition_directory + "/" + SegmentFileName(segment, ".keyindex");
}

std::string KeySummaryPath(const std::string& partition_directory, const SegmentName& segment) {
  return partition_directory + "/" + SegmentFileName(segment, kKeySummarySuffix);
}

std::optional<uint64_t> ParseJournalName(std::string_view name) {
  return ParseNumbered(name, kJournalSuffix);
}

std::optional<uint64_t> ParseArenaName(std::string_view name) {
  return ParseNumbered(name, kArenaSuffix);
}

std::optional<PartitionDirectoryName> ParsePartitionDirectoryName(std::string_view name) {
  const std::size_t dash = name.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const auto topic_id = ParseNumber<int32_t>(name.substr(0, dash));
  const auto partition = ParseNumber<int32_t>(name.substr(dash + 1));
  if (!topic_id || !partition || PartitionName(*topic_id, *partition) != name) return std::nullopt;
  return PartitionDirectoryName{*topic_id, *partition};
}

std::optional<SegmentName> ParseSegmentName(std::string_view name) {
  if (!name.ends_with(kSegmentSuffix)) return std::nullopt;
  const std::string_view stem = name.substr(0, name.size() - kSegmentSuffix.size());
  const auto base_offset = ParseNumber<int64_t>(stem.substr(0, kOffsetDigits));
  if (!base_offset) return std::nullopt;
  SegmentName segment = *base_offset;
  if (stem.size() > 2 * kOffsetDigits + 2) {
    const auto end_offset = ParseNumber<int64_t>(stem.substr(kOffsetDigits + 1, kOffsetDigits));
    const auto pass = ParseNumber<int32_t>(stem.substr(2 * kOffsetDigits + 2));
    if (!end_offset || !pass || *pass == 0 || *end_offset <= *base_offset) return std::nullopt;
    segment = {*base_offset, *end_offset, *pass};
  }
  if (SegmentFileName(segment, kSegmentSuffix) != name) return std::nullopt;
  return segment;
}

}  // namespace eventlog::inline v1::internal
