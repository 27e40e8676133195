// Reads a log's journal groups while another process writes them. Unlike recovery, it reads each
// group once, and assumes that an incomplete group is still being written.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::inspect {

struct GroupLocation {
  uint64_t file = 0;
  int64_t position = 0;
  uint64_t sequence = 0;
};

struct StoredGroup {
  GroupLocation location = {};
  std::string bytes = {};
  internal::JournalGroup group = {};  // views into `bytes`
};

class JournalFollower {
 public:
  using Group = std::shared_ptr<const StoredGroup>;

  JournalFollower(FileSystem* file_system, std::string log_directory);

  // Positions the reader at the journal group from which recovery would replay after this
  // checkpoint.
  void Start(const internal::Checkpoint& checkpoint);
  // Returns the next journal group, or null if it has not been written yet. If the writer makes a
  // checkpoint and reuses journal files, groups are missed. The caller must then call Start with
  // the new checkpoint. Unimplemented (kNewerFormat).
  //
  // Call it until it returns null or an error. Such a pass returns every group that was written
  // before it began. It reads ahead, and ends at the first read that shows the end of the journal,
  // so that it does not follow a continuous writer forever.
  absl::StatusOr<Group> ReadNext();
  uint64_t next_sequence() const { return sequence_; }
  // Reads a group that ReadNext has returned. Returns null if the writer has reused its file.
  absl::StatusOr<Group> ReadAgain(const GroupLocation& location);
  // Fsyncs all journal groups that were read. This does not affect the writing process.
  absl::Status Sync();
  // Closes the current journal file. Call Start before the next read.
  void CloseFile() { file_.reset(); }

 private:
  // Returns null if the file does not exist.
  absl::StatusOr<std::unique_ptr<File>> OpenFile(uint64_t number) const;
  // Returns the bytes of the current file from `position`: at least a header, unless the file ends.
  absl::StatusOr<std::string_view> ReadAhead(int64_t position);
  absl::StatusOr<Group> GroupAt(File* file, const GroupLocation& location) const;
  absl::StatusOr<Group> GroupAt(File* file, const GroupLocation& location,
                                std::string_view read) const;
  absl::StatusOr<Group> NextInFile();
  absl::StatusOr<Group> NextInOtherFile();

  FileSystem* const file_system_;
  const std::string log_directory_;
  uint64_t generation_ = 0;
  internal::Uuid log_id_;
  uint64_t sequence_ = 1;  // sequence number of the next group
  uint64_t number_ = 0;    // number of the file in which that group is expected
  int64_t position_ = 0;
  std::unique_ptr<File> file_;  // the file `number_`, or null if it is not open yet
  std::set<uint64_t> used_;     // files in which groups were found since Start
  // The two alignments at which the next journal group can start, in the order in which they are
  // tried.
  std::array<int64_t, 2> units_;
  // The part of the current file that this pass has last read into buffer_.
  struct Window {
    int64_t position = 0;
    std::size_t requested_bytes = 0;
    std::size_t bytes = 0;  // less than requested at the end of the file
  };
  Window window_;
  std::string buffer_;
};

}  // namespace eventlog::inline v1::inspect
