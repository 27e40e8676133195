// The files of the journal. They are created at full size, and reused. Each is filled with zeros
// and synced before it is used, so that syncing a group writes data only, and no file size or
// extents. Beside them lies a reserve file as large as all of them together: recovery needs that
// much space to copy into segments what is only in the journal.
//
// Invariants:
// - Only the current file is written.
// - A file is in the journal's list, durably and with its size, before it is used.
// - A file is free when its last group lies below the start of a durable checkpoint, and only then
//   (R4).
// - A file with unsynced bytes is synced before another file becomes the current one (R3).
// - A stale file is zeroed only while it is free, and before it becomes the current one.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "base/uuid.h"
#include "eventlog/file_system.h"
#include "format/journal_group.h"
#include "format/journal_list.h"

namespace eventlog::inline v1::internal {

// Where a group starts.
struct JournalPlace {
  uint64_t file = 0;
  int64_t position = 0;
};

inline constexpr int64_t kFirstJournalFileBytes = 256 << 10;
inline constexpr int64_t kMaxJournalListBytes = 16 << 20;

// Only one thread at a time may use it, the journal's leader, except where a method says otherwise.
class JournalFiles {
 public:
  JournalFiles(FileSystem* file_system, std::string log_directory, int64_t max_bytes);

  // Opens the files in the journal's list, all of them free. Creates the first file when there is
  // none, and deletes files that are not in the list. The next group goes to position 0 of the file
  // with the lowest number. When the list is missing or damaged, writes a new one with the files
  // that exist.
  absl::Status Open(const Uuid& log_id);
  // Closes all files.
  void Close();
  // Frees the reserve, so that the journal's records can be copied into segments on a full disk.
  // False: there is no reserve. Open makes it again if it can.
  bool ReleaseReserve();

  // Finds room for a group of `bytes`, in the current file or at the start of another, which may be
  // new. `*left` says whether another file became the current one; then the previous one was
  // synced. When no file can be made, nothing changes and the result is ResourceExhausted (no space
  // or descriptors) or the device's error. Sets `*sync_failed` when a sync failed.
  absl::Status Reserve(int64_t bytes, bool* left, bool* sync_failed);
  // Writes a group at the reserved place. With `pad`, fills up the last block with zeros.
  // ResourceExhausted (kDiskFull), where the file system copies on write: nothing has changed, and
  // the next group goes to the same place.
  absl::Status Write(std::string_view group, uint64_t sequence, bool pad);
  absl::Status Sync();
  bool unsynced() const { return unsynced_; }
  JournalPlace place() const;
  // The place of the group that was written last.
  JournalPlace last_place() const { return last_place_; }
  // The largest group that fits into the existing files.
  int64_t room() const;

  // Any thread: frees the files whose last group lies below `sequence`, the first group that a
  // durable checkpoint does not cover. `place` is where that group was going to be.
  void FreeBelow(uint64_t sequence, const JournalPlace& place);
  // Any thread: makes a spare file when the current one is half full and none is free.
  absl::Status PrepareSpare();
  bool WantsSpare() const { return wants_spare_.load(std::memory_order_relaxed); }
  // Any thread: makes a new file if a group of this size would need one.
  absl::Status PrepareRoom(int64_t group_bytes);
  // Any thread: removes free files, the largest first, while all together have more than max_bytes.
  // Makes the reserve as large as the rest. Call it after FreeBelow, when a burst is over.
  absl::Status Shrink();
  // Any thread: marks the contents of all files for erasure. The next group goes to another file,
  // if there is space for one, so that the next checkpoint frees all stale files.
  void MarkStale();
  // Any thread: durably overwrites the used bytes of the stale files with zeros. Call it after that
  // checkpoint. ResourceExhausted (kDiskFull): a stale file is still in use.
  absl::Status EraseStale();
  // Any thread: the number of bytes that no checkpoint covers yet.
  int64_t live_bytes() const { return live_bytes_.load(std::memory_order_relaxed); }

 private:
  struct JournalFile {
    uint64_t number = 0;
    int64_t bytes = 0;
    std::unique_ptr<File> file;
    uint64_t last_sequence = 0;  // 0: free
    int64_t used_bytes = 0;      // the rest of the file has only zeros
    bool is_stale = false;
  };

  absl::StatusOr<JournalFile> Make(uint64_t number, int64_t bytes);
  absl::StatusOr<JournalFile> MakeUnlisted(uint64_t number, int64_t bytes);
  absl::StatusOr<JournalFile*> AddFile(int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(make_mutex_);
  bool IsFree(const JournalFile& file) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return &file != current_ && &file != next_ && file.last_sequence == 0;
  }
  int64_t TotalBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int64_t RoomLocked() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Takes the largest free files out of files_ until the others have at most max_bytes.
  std::vector<std::unique_ptr<JournalFile>> TakeSurplus() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Sets next_ to a file with room for so many bytes.
  absl::Status FindNext(int64_t bytes);
  // Erases a file that is stale and free.
  absl::Status Erase(JournalFile* file) ABSL_EXCLUSIVE_LOCKS_REQUIRED(make_mutex_);
  // Moves the position to where the next group starts. False: `bytes` do not fit there.
  bool ReserveInCurrent(int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status SyncFiles();
  absl::StatusOr<JournalList> ReadList() const;
  absl::Status WriteList(std::vector<JournalListEntry> files);
  std::vector<JournalListEntry> Entries() const;
  void KeepReserve();
  int64_t NextFileBytes(int64_t at_least) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  JournalFile* FindFree(int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool WantsSpareLocked() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Updates live_bytes_ and wants_spare_, which every append reads. Call it after each change of
  // the files or positions.
  void Account() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem* const file_system_;
  const std::string log_directory_;
  const int64_t max_bytes_;
  Uuid log_id_;
  bool unsynced_ = false;     // leader's
  JournalPlace last_place_;   // leader's
  bool fresh_block_ = false;  // for the leader: the next group starts a new block, after a sync

  mutable Mutex mutex_;
  Mutex make_mutex_;  // one thread makes or erases files at a time; taken before mutex_
  std::vector<std::unique_ptr<JournalFile>> files_ ABSL_GUARDED_BY(mutex_);
  JournalFile* current_ ABSL_GUARDED_BY(mutex_) = nullptr;
  JournalFile* next_ ABSL_GUARDED_BY(mutex_) = nullptr;  // about to become the current one
  uint64_t next_number_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t position_ ABSL_GUARDED_BY(mutex_) = 0;     // end of the last group in current_
  int64_t covered_ ABSL_GUARDED_BY(mutex_) = 0;      // a checkpoint covers current_ up to here
  bool must_leave_ ABSL_GUARDED_BY(mutex_) = false;  // the next group tries to leave current_
  std::atomic<int64_t> live_bytes_{0};               // written under mutex_
  std::atomic<bool> wants_spare_{false};             // written under mutex_
};

}  // namespace eventlog::inline v1::internal
