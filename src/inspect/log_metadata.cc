#include "inspect/log_metadata.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "format/leader_epoch.h"

namespace eventlog::inline v1::inspect {

LogMetadata::LogMetadata(FileSystem* file_system, const std::string& directory)
    : file_system_(file_system),
      directory_(directory),
      catalog_(file_system, internal::CatalogPath(directory), ReadCatalog),
      checkpoint_(file_system, internal::CheckpointPath(directory), ReadCheckpoint) {}

absl::StatusOr<std::shared_ptr<LogMetadata>> LogMetadata::Open(FileSystem* file_system,
                                                               const std::string& directory) {
  std::shared_ptr<LogMetadata> opened(new LogMetadata(file_system, directory));
  // A log may be deleted and made again between the two readings.
  absl::Status damage;
  for (int i = 0; i < kLooksAtLoss; ++i) {
    damage = opened->ReadBoth();
    if (damage.ok() && opened->catalog().log_id != opened->checkpoint().log_id) {
      damage = internal::MakeError(
          ErrorReason::kCorruptData,
          fmt::format("{} and {} belong to different logs", internal::CatalogPath(directory),
                      internal::CheckpointPath(directory)));
    }
    if (!absl::IsDataLoss(damage)) break;
  }
  EVENTLOG_RETURN_IF_ERROR(damage);
  opened->log_id_ = opened->catalog().log_id;
  opened->NotePlace();
  return opened;
}

absl::Status LogMetadata::Refresh() {
  EVENTLOG_RETURN_IF_ERROR(ReadBoth());
  if (catalog().log_id != *log_id_ || checkpoint().log_id != *log_id_) return GoneError();
  has_copy_ = has_copy_ || HasCopy();
  if (has_copy_) {
    return internal::MakeError(ErrorReason::kDirectoryNotFound,
                               directory_ + ": a copy has taken the place of the log");
  }
  NotePlace();
  return absl::OkStatus();
}

// A log never goes back, and never reaches the epochs of its backups.
bool LogMetadata::HasCopy() const {
  return std::pair(checkpoint().generation, checkpoint().sequence) < place_ ||
         internal::EpochBlockStart(checkpoint().leader_epoch) !=
             internal::EpochBlockStart(leader_epoch_);
}

void LogMetadata::NotePlace() {
  place_ = {checkpoint().generation, checkpoint().sequence};
  leader_epoch_ = checkpoint().leader_epoch;
}

absl::Status LogMetadata::ReadBoth() {
  const absl::Status catalog = catalog_.Refresh();
  if (absl::IsNotFound(catalog)) return GoneError();
  EVENTLOG_RETURN_IF_ERROR(catalog);
  const absl::Status checkpoint = checkpoint_.Refresh();
  return absl::IsNotFound(checkpoint) ? NoCheckpointError() : checkpoint;
}

absl::Status LogMetadata::GoneError() const {
  std::string what = "there is no log in it";
  if (absl::IsNotFound(file_system_->List(directory_).status())) what = "no such directory";
  if (log_id_.has_value()) what = "the log was deleted";
  return internal::MakeError(ErrorReason::kDirectoryNotFound, directory_ + ": " + what);
}

// The checkpoint is what a new log gets last, and what is deleted first.
absl::Status LogMetadata::NoCheckpointError() const {
  const bool never_had_topics = catalog().next_topic_id == 1;
  if (log_id_.has_value() || never_had_topics || !FindHolder(directory_).empty())
    return GoneError();
  return internal::MakeError(ErrorReason::kDurableDataMissing,
                             internal::CheckpointPath(directory_) + ": the checkpoint is missing");
}

const internal::CatalogTopic* LogMetadata::FindTopic(int32_t topic_id) const {
  return internal::FindCatalogTopic(catalog(), topic_id);
}

internal::PartitionCheckpoint LogMetadata::EntryOf(const PartitionKey& partition) const {
  const auto key_of = [](const internal::PartitionCheckpoint& entry) {
    return PartitionKey(entry.topic_id, entry.partition);
  };
  const auto& entries = checkpoint().partitions;
  const auto found = std::lower_bound(
      entries.begin(), entries.end(), partition,
      [&](const auto& entry, const PartitionKey& wanted) { return key_of(entry) < wanted; });
  if (found != entries.end() && key_of(*found) == partition) return *found;
  return {.topic_id = partition.first, .partition = partition.second};
}

}  // namespace eventlog::inline v1::inspect
