#include "backup/live_journal.h"

#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "format/file_names.h"
#include "inspect/stored_file.h"
#include "journal/journal_reader.h"

namespace eventlog::inline v1::internal {

absl::Status LiveJournal::Verify() {
  if (is_verified_) return absl::OkStatus();
  const std::string path = CheckpointPath(directory_);
  EVENTLOG_ASSIGN_OR_RETURN(const Checkpoint before, inspect::ReadCheckpoint(file_system_, path));
  const auto read =
      ReadJournal(file_system_, directory_, before, RecoveryMode::kRefuse, /*in_use=*/true);
  if (!read.ok()) {
    // After a new checkpoint, the older groups are not needed, and their files may be reused.
    EVENTLOG_ASSIGN_OR_RETURN(const Checkpoint after, inspect::ReadCheckpoint(file_system_, path));
    if (after == before) return read.status();
  }
  is_verified_ = true;
  return absl::OkStatus();
}

absl::StatusOr<JournalTail> LiveJournal::ReadAfter(const Checkpoint& checkpoint) {
  if (opening_ != LogOpening::Of(checkpoint) || first_sequence_ != checkpoint.sequence) {
    opening_ = LogOpening::Of(checkpoint);
    first_sequence_ = checkpoint.sequence;
    groups_.clear();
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
  JournalTail tail = {.groups = groups_, .frames = {}};
  for (const auto& each : groups_) {
    const std::vector<JournalFrame>& frames = each->group.frames;
    tail.frames.insert(tail.frames.end(), frames.begin(), frames.end());
  }
  return tail;
}

}  // namespace eventlog::inline v1::internal
