#include "backup/cut_cache.h"

#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {

void CutCache::NoteOpening(const Checkpoint& checkpoint) {
  const LogOpening opening = LogOpening::Of(checkpoint);
  if (std::exchange(opening_, opening) == opening) return;
  scanned_.clear();
  first_sequence_.reset();
}

std::map<PartitionKey, PartitionCheckpoint>& CutCache::ScannedUnder(const Checkpoint& checkpoint) {
  NoteOpening(checkpoint);
  return scanned_;
}

absl::StatusOr<JournalContents> CutCache::ReadJournal(const Checkpoint& checkpoint) {
  NoteOpening(checkpoint);
  // The follower takes a corrupt group for the end of the journal. One check is enough, because
  // later groups are read soon after they are written.
  if (!is_journal_verified_) {
    EVENTLOG_RETURN_IF_ERROR(internal::ReadJournal(file_system_, directory_, checkpoint,
                                                   RecoveryMode::kRefuse, /*in_use=*/true));
    is_journal_verified_ = true;
  }
  if (std::exchange(first_sequence_, checkpoint.sequence) != checkpoint.sequence) {
    groups_.clear();
    // The checkpoint covers most of the scanned batches now, and topics may have been deleted.
    scanned_.clear();
    follower_.Start(checkpoint);
  }
  for (;;) {
    EVENTLOG_ASSIGN_OR_RETURN(auto group, follower_.ReadNext());
    if (group == nullptr) break;
    groups_.push_back(std::move(group));
  }
  if (follower_.next_sequence() <= checkpoint.synced_upto) {
    return Corrupt(
        JournalDirectory(directory_),
        fmt::format("group {} was fsynced, but is corrupt or missing", follower_.next_sequence()));
  }
  JournalContents contents;
  contents.groups = std::ssize(groups_);
  for (const auto& each : groups_) {
    const std::vector<JournalFrame>& frames = each->group.frames;
    contents.frames.insert(contents.frames.end(), frames.begin(), frames.end());
  }
  return contents;
}

}  // namespace eventlog::inline v1::internal
