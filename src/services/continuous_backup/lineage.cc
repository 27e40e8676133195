#include "continuous_backup/lineage.h"

#include "fmt/format.h"
#include "format/leader_epoch.h"

namespace eventlog::inline v1::internal {
namespace {

// A restore skips a block of leader epochs, and one of topic IDs. Manual promotions of a replica
// skip epochs too.
bool WasRestored(const PointHeader& point, const CatalogFile* stored, bool is_replica,
                 const LogCut& cut) {
  const auto skips = [](int32_t before, int32_t now) {
    return now >= NextBackupBlock(before) && now > before;
  };
  if (!is_replica) return skips(point.leader_epoch, cut.metadata.checkpoint.leader_epoch);
  return stored != nullptr && skips(stored->next_topic_id, cut.metadata.catalog.next_topic_id);
}

// Returns how the log differs from the stored history, or an empty string.
std::string FindDivergence(const PointHeader& point, const StoredMetadata& stored, bool is_replica,
                           const LogCut& cut) {
  const int32_t epoch = cut.metadata.checkpoint.leader_epoch;
  if (epoch < point.leader_epoch) {
    return "it is an older copy, or a restored log has taken over the store";
  }
  if (WasRestored(point, stored.catalog, is_replica, cut))
    return "it was restored without --resume";
  if (stored.checkpoint == nullptr) return "";
  const CatalogFile& catalog = cut.metadata.catalog;
  for (const PartitionCheckpoint& entry : stored.checkpoint->partitions) {
    if (entry.topic_id >= catalog.next_topic_id) return "it is an older copy that lacks a topic";
    const CatalogTopic* const topic = FindCatalogTopic(catalog, entry.topic_id);
    if (topic == nullptr) continue;
    const auto partition = cut.partitions.find({entry.topic_id, entry.partition});
    const int64_t end_offset = partition == cut.partitions.end() ? 0 : partition->second.end_offset;
    if (end_offset >= entry.end_offset) continue;
    return fmt::format("{}-{} ends at offset {} instead of {}, so it is an older or repaired copy",
                       topic->name, entry.partition, end_offset, entry.end_offset);
  }
  return "";
}

}  // namespace

absl::Status CheckSameLog(const std::string& store, const PointHeader& point, const LogCut& cut) {
  if (point.log_id == cut.metadata.checkpoint.log_id) return absl::OkStatus();
  return absl::FailedPreconditionError(fmt::format(
      "{} has the backup of another log; restore that log, or back this one up to a new location",
      store));
}

absl::Status CheckContinues(const std::string& store, const PointHeader& point,
                            const StoredMetadata& stored, const CutSource& source,
                            const LogCut& cut) {
  const std::string divergence = FindDivergence(point, stored, source.is_replica, cut);
  if (divergence.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(fmt::format(
      "the log does not continue the backup in {}: {}. If it is the right log, start the backup "
      "once with --force (ContinuousBackupOptions::force)",
      store, divergence));
}

void BeginGeneration(PointHeader* start) {
  ++start->generation;
  start->checkpoint_point = start->catalog_point = 0;
}

int32_t ResumedEpoch(int32_t epoch) {
  const int32_t restored = NextBackupBlock(epoch);
  return restored > INT32_MAX - 2 * kEpochsPerBlock ? restored : restored + kEpochsPerBlock;
}

}  // namespace eventlog::inline v1::internal
