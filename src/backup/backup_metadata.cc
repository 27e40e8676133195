#include "backup/backup_metadata.h"

#include <algorithm>
#include <string_view>

#include "base/bytes.h"
#include "base/error.h"
#include "format/file_names.h"
#include "format/journal_list.h"
#include "format/leader_epoch.h"
#include "io/durable_file.h"
#include "io/zeros.h"
#include "journal/journal_files.h"

namespace eventlog::inline v1::internal {
namespace {

// Writes the journal of the copy, with one file per journal group. The restored log reuses these
// files.
absl::Status WriteJournal(FileSystem* file_system, const std::string& directory,
                          absl::Span<GroupBuilder> journal, Checkpoint* checkpoint) {
  const absl::Status made = file_system->CreateDirectory(JournalDirectory(directory));
  if (!absl::IsAlreadyExists(made)) EVENTLOG_RETURN_IF_ERROR(made);
  JournalList list = {.log_id = checkpoint->log_id, .files = {}};
  for (GroupBuilder& group : journal) {
    const uint64_t number = list.files.size();
    const std::string_view bytes =
        group.Finish(checkpoint->generation, number + 1, number, checkpoint->log_id);
    const int64_t file_bytes =
        std::max<int64_t>(kFirstJournalFileBytes, RoundUp(std::ssize(bytes), kJournalBlockBytes));
    const auto write = [&](File* file) -> absl::Status {
      EVENTLOG_RETURN_IF_ERROR(file->WriteAt(0, {&bytes, 1}));
      return WriteZeros(file, std::ssize(bytes), file_bytes);
    };
    EVENTLOG_RETURN_IF_ERROR(ReplaceFile(file_system, JournalPath(directory, number), write));
    list.files.push_back({number, file_bytes});
  }
  checkpoint->sequence = 1;
  checkpoint->journal_file = 0;
  checkpoint->journal_position = 0;
  checkpoint->synced_upto = list.files.size();
  return ReplaceFile(file_system, JournalListPath(directory), EncodeJournalList(list));
}

}  // namespace

void MarkAsBackup(const LogMoment& made, const ClockHistory& clock, LogMetadataFiles* metadata) {
  auto& [checkpoint, catalog] = *metadata;
  if (IsBackupEpoch(checkpoint.leader_epoch)) return;  // a copy of a backup keeps its epoch
  catalog.next_topic_id = NextBackupBlock(catalog.next_topic_id);
  checkpoint.leader_epoch = NextBackupBlock(checkpoint.leader_epoch);
  checkpoint.made = made;
  checkpoint.clock = {.gaps = clock.gaps};
  checkpoint.needs_erasure = false;  // the backup has a journal of its own
}

absl::Status WriteBackupMetadata(FileSystem* file_system, const std::string& directory,
                                 LogMetadataFiles metadata, absl::Span<GroupBuilder> journal) {
  EVENTLOG_RETURN_IF_ERROR(WriteJournal(file_system, directory, journal, &metadata.checkpoint));
  EVENTLOG_RETURN_IF_ERROR(
      ReplaceFile(file_system, CatalogPath(directory), EncodeCatalog(metadata.catalog)));
  return ReplaceFile(file_system, CheckpointPath(directory), EncodeCheckpoint(metadata.checkpoint));
}

}  // namespace eventlog::inline v1::internal
