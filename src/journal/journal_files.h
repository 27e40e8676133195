// Manages the journal files. They are created at full size and reused. Each is zero-filled and
// fsynced before use, so that the fsync of a group needs to write only data, and no file metadata.
//
// Invariants:
// - Only the current file is written.
// - Before a file is used, its number and size are durably recorded in the journal's file list.
// - A file is free if and only if all its groups precede the journal position of a durable
//   checkpoint (R4).
// - A file with unsynced bytes is synced before another file becomes the current one (R3).
// - A file that is marked for erasure ("stale") is zeroed only while it is free, and before it
//   becomes the current file again.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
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

// The position of a journal group: a file number and a byte position in that file.
struct JournalPosition {
  uint64_t file = 0;
  int64_t position = 0;
};

inline constexpr int64_t kFirstJournalFileBytes = 256 << 10;
// The size to which the journal of an idle log shrinks. It may also have this size on a small disk.
inline constexpr int64_t kSmallJournalBytes = 4 << 20;
inline constexpr int64_t kMaxJournalListBytes = 16 << 20;

// Only the group commit leader may call these methods, except for those marked "Any thread".
class JournalFiles {
 public:
  // Receives the size of all files whenever it changes, and 0 from Close.
  using OnResize = std::function<void(int64_t bytes)>;

  JournalFiles(FileSystem* file_system, std::string log_directory, int64_t max_bytes,
               OnResize on_resize = nullptr);

  // Opens the files in the journal's file list, and treats all of them as free. Creates the first
  // file if there is none, and deletes files that are not in the list. The next group will be
  // written at position 0 of the file with the lowest number. If the list is missing or corrupt, it
  // is rebuilt from the existing files.
  absl::Status Open(const Uuid& log_id) EVENTLOG_LOCKS(mutex_);
  // Closes all files.
  void Close() EVENTLOG_LOCKS(mutex_);

  // Reserves space for a group of `bytes`, in the current file or at the start of another, possibly
  // new, file. Sets `*left` if it switched files and fsynced the previous one. Sets `*sync_failed`
  // if that fsync failed. If a needed file cannot be created, nothing changes, and the result is
  // ResourceExhausted (no disk space or file descriptors) or an I/O error.
  absl::Status Reserve(int64_t bytes, bool* left, bool* sync_failed) EVENTLOG_LOCKS(mutex_)
      EVENTLOG_LOCKS(make_mutex_);
  // Writes a group at the reserved position. If `pad` is set, fills the rest of the last block with
  // zeros. Copy-on-write file systems can fail with ResourceExhausted (kDiskFull); in that case
  // nothing has changed, and the next group is written at the same position.
  absl::Status Write(std::string_view group, uint64_t sequence, bool pad);
  absl::Status Sync();
  bool unsynced() const { return unsynced_; }
  JournalPosition place() const;
  // Returns the position of the last written group.
  JournalPosition last_place() const { return last_place_; }
  // Returns the size of the largest group that fits into the existing files.
  int64_t room() const;

  // Any thread: frees the files that contain only groups below `sequence`. `sequence` and `place`
  // identify the group at which a durable checkpoint starts recovery.
  void FreeBelow(uint64_t sequence, const JournalPosition& place);
  // Any thread: creates a spare file if the current file is half full and no other file is free.
  absl::Status PrepareSpare() EVENTLOG_LOCKS(mutex_);
  bool WantsSpare() const { return wants_spare_.load(std::memory_order_relaxed); }
  // Any thread: creates a new file if no existing file has room for a group of this size.
  absl::Status PrepareRoom(int64_t group_bytes) EVENTLOG_LOCKS(mutex_);
  // Any thread: makes the next group go to a small file, if the current file would keep
  // Shrink(bytes) from reaching its goal. Call it before a checkpoint.
  void PrepareShrink(int64_t bytes) EVENTLOG_LOCKS(mutex_);
  // Any thread: deletes free files, largest first, while the total size exceeds `bytes` or
  // limit_bytes(). Call it after FreeBelow, to release the space that a burst of writes has used.
  absl::Status Shrink(int64_t bytes = INT64_MAX) EVENTLOG_LOCKS(mutex_);
  // Any thread: marks the contents of all files for erasure. The next group goes to another file,
  // if there is space for one, so that the next checkpoint frees all stale files.
  void MarkStale();
  // Any thread: durably overwrites the files that MarkStale has marked with zeros. Call it after
  // the checkpoint that follows MarkStale. ResourceExhausted (kDiskFull): a marked file is still in
  // use.
  absl::Status EraseStale() EVENTLOG_LOCKS(mutex_);
  // Any thread: closes one file other than the current one, to free its descriptor. It is opened
  // again when it is needed. Returns false if none can be closed now.
  bool CloseOtherFile();
  // Any thread: returns the number of journal bytes that no checkpoint covers yet.
  int64_t live_bytes() const { return live_bytes_.load(std::memory_order_relaxed); }
  // Any thread: returns the total size of the groups written so far, with their padding. Unlike
  // live_bytes, it does not jump when the current file changes.
  int64_t written_bytes() const { return written_bytes_.load(std::memory_order_relaxed); }
  // Any thread: returns the size of all files.
  int64_t bytes() const EVENTLOG_LOCKS(mutex_);
  // Any thread: returns the size up to which the journal should grow: max_bytes, or less if disk
  // space is short.
  int64_t limit_bytes() const EVENTLOG_LOCKS(mutex_);
  // Any thread: whether the next file will soon be needed, the disk has no space to spare for it,
  // and a checkpoint would free one. After NoteReuseAttempt, false until the current file changes.
  bool MustReuse() const { return must_reuse_.load(std::memory_order_relaxed); }
  void NoteReuseAttempt() EVENTLOG_LOCKS(mutex_);

 private:
  struct JournalFile {
    uint64_t number = 0;
    int64_t bytes = 0;
    std::unique_ptr<File> file;  // null after CloseOtherFile
    uint64_t last_sequence = 0;  // sequence number of its last group; 0 if the file is free
    int64_t used_bytes = 0;      // the rest of the file has only zeros
    bool is_stale = false;
  };

  absl::StatusOr<JournalFile> Make(uint64_t number, int64_t bytes) EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<JournalFile> MakeUnlisted(uint64_t number, int64_t bytes);
  absl::StatusOr<JournalFile*> AddFile(int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(make_mutex_)
      EVENTLOG_LOCKS(mutex_);
  bool IsFree(const JournalFile& file) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return &file != current_ && &file != next_ && file.last_sequence == 0;
  }
  int64_t TotalBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int64_t RoomLocked() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Removes the largest free files from files_ until the remaining ones total at most `bytes`.
  std::vector<std::unique_ptr<JournalFile>> TakeSurplus(int64_t bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Sets next_ to a file with room for `bytes`. Unless that requires more, its size is at most
  // `max_file_bytes`.
  absl::Status FindNext(int64_t bytes, int64_t max_file_bytes) EVENTLOG_LOCKS(mutex_)
      EVENTLOG_LOCKS(make_mutex_);
  absl::Status OpenAgain(JournalFile* file) ABSL_EXCLUSIVE_LOCKS_REQUIRED(make_mutex_)
      EVENTLOG_LOCKS(mutex_);
  // Zeroes the file if it is marked for erasure and is free.
  absl::Status Erase(JournalFile* file) ABSL_EXCLUSIVE_LOCKS_REQUIRED(make_mutex_)
      EVENTLOG_LOCKS(mutex_);
  // Reserves `bytes` in the current file by aligning position_ for the next group. Returns false if
  // the group does not fit.
  bool ReserveInCurrent(int64_t bytes) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AdvanceTo(int64_t position) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status SyncFiles() EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<JournalList> ReadList() const;
  absl::Status WriteList(std::vector<JournalListEntry> files);
  std::vector<JournalListEntry> Entries() const EVENTLOG_LOCKS(mutex_);
  void NoteResized() EVENTLOG_LOCKS(mutex_);
  int64_t NextFileBytes(int64_t at_least) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  JournalFile* FindFree(int64_t bytes, int64_t max_file_bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void UpdateSpaceLimit() EVENTLOG_LOCKS(mutex_);
  // Updates the atomics that every append reads. Call it after each change of the files or
  // positions.
  void UpdateCounters() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem* const file_system_;
  const std::string log_directory_;
  const int64_t max_bytes_;
  const OnResize on_resize_;
  Uuid log_id_;
  // The next three members are accessed only by the group commit leader.
  bool unsynced_ = false;       // the current file has unsynced writes
  JournalPosition last_place_;  // position of the last written group
  bool fresh_block_ = false;    // set after an fsync: the next group starts a new block

  mutable Mutex mutex_;
  Mutex make_mutex_;  // serializes creating and erasing files; acquired before mutex_
  std::vector<std::unique_ptr<JournalFile>> files_ ABSL_GUARDED_BY(mutex_);
  JournalFile* current_ ABSL_GUARDED_BY(mutex_) = nullptr;
  JournalFile* next_ ABSL_GUARDED_BY(mutex_) = nullptr;  // about to become the current one
  uint64_t next_number_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t position_ ABSL_GUARDED_BY(mutex_) = 0;  // end of the last group in current_
  // Position in current_ up to which a checkpoint covers the groups.
  int64_t covered_ ABSL_GUARDED_BY(mutex_) = 0;
  // Set by MarkStale: write the next group to another file if possible.
  bool must_leave_ ABSL_GUARDED_BY(mutex_) = false;
  // Set by PrepareShrink: write the next group to a file of at most this size if possible.
  int64_t max_next_bytes_ ABSL_GUARDED_BY(mutex_) = INT64_MAX;
  int64_t space_limit_ ABSL_GUARDED_BY(mutex_) = INT64_MAX;  // the size that the disk can spare
  // These two are reset when the current file changes.
  bool was_growth_refused_ ABSL_GUARDED_BY(mutex_) = false;
  bool was_reuse_attempted_ ABSL_GUARDED_BY(mutex_) = false;
  // Written under mutex_.
  std::atomic<int64_t> live_bytes_{0};
  std::atomic<int64_t> written_bytes_{0};
  std::atomic<bool> wants_spare_{false};
  std::atomic<bool> must_reuse_{false};
};

}  // namespace eventlog::inline v1::internal
