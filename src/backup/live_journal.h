// Reads the journal of a log that another process may be writing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "backup/log_opening.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"
#include "inspect/journal_follower.h"

namespace eventlog::inline v1::internal {

// The part of the journal that a checkpoint does not cover.
struct JournalTail {
  std::vector<inspect::JournalFollower::Group> groups;  // the memory that the frames point into
  std::vector<JournalFrame> frames;
};

// Keeps the groups since the log's last checkpoint in memory, and reads each only once. Not
// thread-safe.
class LiveJournal {
 public:
  LiveJournal(FileSystem* file_system, const std::string& log_directory)
      : file_system_(file_system), directory_(log_directory), follower_(file_system, directory_) {}

  // Reads all journal files completely, and fails like ReadJournal if they are corrupt. This must
  // precede ReadAfter, which takes a corrupt group for the end of the journal. After one success it
  // does nothing, because later groups are read soon after they are written.
  absl::Status Verify();
  // The result is valid only if `checkpoint` is still current afterwards. Only the new groups are
  // read, so the call fits between two checkpoints even if they are frequent.
  absl::StatusOr<JournalTail> ReadAfter(const Checkpoint& checkpoint);

 private:
  FileSystem* const file_system_;
  const std::string directory_;
  bool is_verified_ = false;
  inspect::JournalFollower follower_;
  std::optional<LogOpening> opening_;  // of groups_
  uint64_t first_sequence_ = 0;        // of groups_
  std::vector<inspect::JournalFollower::Group> groups_;
};

}  // namespace eventlog::inline v1::internal
