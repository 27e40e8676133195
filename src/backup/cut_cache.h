// Lets a process that finds many cuts of one log read each journal group and each batch only once.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/log_opening.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"
#include "inspect/journal_follower.h"
#include "journal/journal_reader.h"

namespace eventlog::inline v1::internal {

// Holds the journal groups since the log's last checkpoint in memory. Not thread-safe.
class CutCache {
 public:
  CutCache(FileSystem* file_system, const std::string& log_directory)
      : file_system_(file_system), directory_(log_directory), follower_(file_system, directory_) {}

  // Like internal::ReadJournal for a log that is in use. The frames are valid until the next call.
  absl::StatusOr<JournalContents> ReadJournal(const Checkpoint& checkpoint);
  // Returns, for each partition, the position up to which its segments were scanned. The caller
  // updates it. It is emptied when the log has been reopened, which may have truncated segments.
  std::map<PartitionKey, PartitionCheckpoint>& ScannedUnder(const Checkpoint& checkpoint);

 private:
  void NoteOpening(const Checkpoint& checkpoint);

  FileSystem* const file_system_;
  const std::string directory_;
  LogOpening opening_;
  std::map<PartitionKey, PartitionCheckpoint> scanned_;
  bool is_journal_verified_ = false;
  inspect::JournalFollower follower_;
  std::optional<uint64_t> first_sequence_;  // of groups_
  std::vector<inspect::JournalFollower::Group> groups_;
};

}  // namespace eventlog::inline v1::internal
