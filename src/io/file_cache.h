// A bounded LRU cache of one log's open files. Files are opened on first use, and evicted to make
// room for others. Evicting a dirty file requires an fsync, so dirty files have a separate, higher
// limit. Invariants:
// - A descriptor with unsynced bytes is fsynced before it is closed.
// - A failed fsync is sticky: later Sync calls for that path return the same error.
// - While a caller holds the shared_ptr of a file, the file is neither closed nor marked clean,
//   because the caller may have called MarkDirty but not written yet.
// - The mutex is never held during an fdatasync. At most one fdatasync runs per path, and a
//   concurrent Sync of that path waits for it instead of returning early.
//
// Dirty files never use more than half of the process's descriptor limit, and files are closed if
// fewer than eight descriptors are free. select(2) fails for descriptors from 1,024 on, so if the
// limit is higher, the log moves all but 64 of its open files above 1,023.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "eventlog/file_system.h"
#include "io/gatherer.h"

namespace eventlog::inline v1::internal {

// Thread-safe. The cost of a call does not depend on the number of open files.
class FileCache {
 public:
  // The cache normally keeps at most `max_open_files` open. To avoid the fsync that evicting a
  // dirty file requires, it may grow up to `max_dirty_files`. `schedule_writeback` requests a call
  // of StartWriteback, and may be empty.
  FileCache(FileSystem* file_system, std::size_t max_open_files, std::size_t max_dirty_files,
            std::function<void()> schedule_writeback = {});

  // Returns the file, opening it for reading and writing if necessary. Keep the pointer for one
  // operation only: a file that is in use cannot be evicted, so the cache may exceed its limit.
  // Opening a file may evict a dirty one. If that file's fsync fails, the error is returned by
  // later Sync calls for that file, and not by Open.
  absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path);
  // Creates the file and keeps it open. Returns AlreadyExists if it exists.
  absl::StatusOr<std::shared_ptr<File>> Create(const std::string& path);

  // Counts `reads` scattered reads of an open file, and returns a mapping of its first `bytes` for
  // gatherer(). Returns null until the reads have cost about as much as mapping the pages would.
  // The cache drops the mapping when it closes the file.
  std::shared_ptr<const char> MapIfBusy(const std::string& path, int64_t bytes, int64_t reads);
  Gatherer* gatherer() { return &gatherer_; }

  // Marks `path` as having unsynced bytes. Call it before the write, while holding the pointer that
  // Open returned.
  void MarkDirty(const std::string& path);
  // Counts bytes that were written to `path`, and schedules writeback after every 2 MiB.
  void NoteWritten(const std::string& path, int64_t bytes);
  // Starts writeback of the files that have at least `min_bytes` new bytes. Otherwise a checkpoint
  // would write a minute's data at once, and delay every other fsync on the device. Blocks if the
  // device is busy.
  void StartWriteback(int64_t min_bytes);
  // Fsyncs `path` if it is dirty, and otherwise returns OK immediately. Every write that completed
  // before the call is then durable. If another caller is using the file, it remains marked dirty
  // until the next Sync.
  absl::Status Sync(const std::string& path);
  // Returns whether `path` may have unsynced bytes. Also true during an fsync, and after a failed
  // one.
  bool IsDirty(const std::string& path) const;
  // Removes the file and any stored fsync error from the cache. The file is closed without an fsync
  // once no caller is using it. Use this for a file that is about to be deleted, or whose contents
  // recovery will check.
  void Forget(const std::string& path);
  // Calls Forget for all files.
  void ForgetAll();
  // Evicts one file to free its descriptor. Returns false if all files are in use.
  bool EvictOne();

  FileSystem* file_system() const { return file_system_; }
  std::size_t open_files() const;

 private:
  struct Entry;
  using Named = std::pair<const std::string, Entry>;
  using LruList = std::list<Named*>;  // most recently used first
  struct Mapping {
    std::shared_ptr<const char> memory = {};
    int64_t bytes = 0;
    int64_t reads = 0;  // since the last attempt to map the file
  };
  struct Entry {
    // Null if the file is closed. The entry then exists only to record `failure` or `dirty`.
    std::shared_ptr<File> file;
    Mapping mapping;
    bool dirty = false;
    int64_t new_bytes = 0;                    // written since the last fsync or writeback
    bool syncing = false;                     // a thread is in SyncData, without the mutex
    absl::Status failure = absl::OkStatus();  // sticky error of an earlier fsync
    LruList* recent = nullptr;                // clean_ or dirty_; null if the file is closed
    LruList::iterator used = {};
  };
  std::shared_ptr<File> Find(const std::string& path) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Insert(const std::string& path, std::shared_ptr<File> file)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Evicts files until there is room to open one more, or until all remaining files are in use.
  // Releases the mutex during fsyncs.
  void EvictForOpen() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Fsyncs and closes the file that Victim() selects. Returns false if all files are in use.
  bool CloseVictim() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Opens a file. If the process is out of descriptors, evicts cached files and retries.
  absl::StatusOr<std::shared_ptr<File>> OpenNew(const std::string& path, FileSystem::Open how)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static bool IsClean(const Entry& entry) { return !entry.dirty || !entry.failure.ok(); }
  // Moves an open file to the front of the clean or the dirty list.
  void Touch(Named* named) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Removes the entry from its LRU list.
  void Unlink(Entry* entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::size_t open_count() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return clean_.size() + dirty_.size();
  }
  // Returns the file to evict: the least recently used clean file, or else the least recently used
  // dirty one. Skips files that callers are using, and returns null if all are in use.
  const Named* Victim() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Implements Sync. Releases the mutex during the fsync.
  absl::Status SyncEntry(const std::string& path) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void CloseUnlessUsed(const std::string& path) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem* const file_system_;
  const std::size_t max_open_files_;
  const std::size_t max_dirty_files_;
  const std::function<void()> schedule_writeback_;
  Gatherer gatherer_;
  mutable Mutex mutex_;
  CondVar sync_ended_;
  std::unordered_map<std::string, Entry> entries_ ABSL_GUARDED_BY(mutex_);
  LruList clean_ ABSL_GUARDED_BY(mutex_);  // each open file is in exactly one of these lists
  LruList dirty_ ABSL_GUARDED_BY(mutex_);
  int64_t new_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // unsynced, since writeback was last scheduled
};

}  // namespace eventlog::inline v1::internal
