#include "backup/closed_topic.h"

#include <algorithm>
#include <utility>

#include "eventlog/status_macros.h"
#include "format/file_names.h"
#include "partition/partition_recovery.h"

namespace eventlog::inline v1::internal {

absl::Status AddRestoreGap(FileSystem* file_system, const std::string& directory,
                           const CatalogTopic& topic, int32_t offsets, int64_t now_ms,
                           Checkpoint* checkpoint) {
  constexpr std::size_t kOpenFiles = 16;
  std::vector<PartitionCheckpoint>& entries = checkpoint->partitions;
  auto entry = std::find_if(entries.begin(), entries.end(),
                            [&topic](const auto& each) { return each.topic_id >= topic.id; });
  if (entry == entries.end() || entry->topic_id != topic.id) {
    entry = entries.insert(entry, {.topic_id = topic.id});
  }
  FileCache files(file_system, kOpenFiles, kOpenFiles);
  const PartitionName name = {topic.id,
                              topic.name,
                              {topic.uuid, 0},
                              PartitionDirectory(directory, topic.id, 0),
                              /*is_managed=*/true};
  EVENTLOG_ASSIGN_OR_RETURN(PartitionRecoveryResult result,
                            RecoverPartition({.files = &files,
                                              .name = name,
                                              .checkpoint = *entry,
                                              .leader_epoch = checkpoint->leader_epoch,
                                              .now_ms = now_ms,
                                              .restore_gap = offsets}));
  *entry = std::move(result.checkpoint);
  return file_system->SyncDirectory(SegmentsDirectory(directory));
}

}  // namespace eventlog::inline v1::internal
