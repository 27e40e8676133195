#include "cli/linked_segments.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "cli/output.h"
#include "eventlog/file_system.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "inspect/stored_log.h"

namespace eventlog::inline v1::cli {

LinkedSegments::LinkedSegments(const std::string& log_directory) {
  const auto log = inspect::StoredLog::Read(FileSystem::Posix(), log_directory);
  if (!log.ok()) return;
  for (const internal::CatalogTopic* const topic : log->Topics()) {
    for (int32_t number = 0; number < topic->partitions; ++number) {
      AddPartition({topic->name, number},
                   internal::PartitionDirectory(log_directory, topic->id, number));
    }
  }
}

void LinkedSegments::AddPartition(const TopicPartition& partition, const std::string& directory) {
  const auto names = FileSystem::Posix()->List(directory);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    if (!internal::ParseSegmentName(name).has_value()) continue;
    std::string path = directory + "/" + name;
    std::error_code error;
    if (std::filesystem::hard_link_count(path, error) < 2 || error) continue;
    const auto bytes = static_cast<int64_t>(std::filesystem::file_size(path, error));
    const auto identity = internal::IdentityOf(path);
    if (error || !identity.has_value()) continue;
    segments_.push_back({partition, std::move(path), *identity, bytes});
  }
}

std::map<TopicPartition, int64_t> LinkedSegments::HeldBytes() const {
  std::map<TopicPartition, int64_t> held;
  for (const Segment& segment : segments_) {
    const bool is_deleted = internal::IdentityOf(segment.path) != segment.identity;
    if (is_deleted) held[segment.partition] += segment.bytes;
  }
  return held;
}

void LinkedSegments::PrintWarning() const {
  int64_t total = 0;
  for (const auto& [partition, bytes] : HeldBytes()) total += bytes;
  if (total == 0) return;
  Note(fmt::format(
      "{} bytes of deleted segments are not freed, because hard links still refer to them; to free "
      "the space, update or delete the backups on this file system",
      total));
}

}  // namespace eventlog::inline v1::cli
