// Tails the partitions of a log that another process may be writing, for LogTailer. It reads
// new records from the files, using the classes in inspect/, and publishes them: it adds them to
// this process's Partition objects, where consumers can read them.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "eventlog/clock.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "inspect/log_tail.h"
#include "inspect/stored_partition.h"
#include "io/file_cache.h"
#include "io/file_watch.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class TopicState;

// Thread-safe, except that only one thread may call Wait.
class PartitionTailer final : public ExternalWriterView {
 public:
  // `files` is the cache that the partitions' readers use. The pointers must outlive this object. A
  // guest passes `synced` (see inspect::LogTail) and never calls Wait, because the owner notifies
  // it of changes. Fails like inspect::LogMetadata.
  static absl::StatusOr<std::unique_ptr<PartitionTailer>> Open(
      FileCache* files, const std::string& directory, Clock* clock,
      inspect::SyncedByWriter synced = nullptr);

  // Publishes the records written since the last call. Fails like inspect::LogTail. If reading one
  // partition fails, the error is reported to that partition's readers, and the next call retries.
  // In a guest, a transient error in one partition is returned to the caller instead.
  absl::Status Refresh() EVENTLOG_LOCKS(mutex_);
  // Like Refresh, for the partitions of one topic from `first` to `last`.
  absl::Status Refresh(int32_t topic_id, int32_t first, int32_t last) EVENTLOG_LOCKS(mutex_);
  void UseChangeTable(std::shared_ptr<const ChangeTable> changes);
  int64_t published_records() const { return published_records_.load(std::memory_order_relaxed); }
  // Refreshes only the catalog and the checkpoint. Fails like inspect::LogMetadata.
  absl::Status RefreshMetadata();
  // Pauses or resumes tailing. The tailer is paused while this process is the owner and writes the
  // partitions itself.
  void SetPaused(bool paused);
  // Returns how the catalog that the last Refresh read differs from that of the previous call.
  struct NewCatalog {
    std::optional<CatalogFile> whole = {};  // set if the changes are unknown
    std::vector<CatalogChange> changes = {};
  };
  NewCatalog TakeNewCatalog();
  // Makes the next TakeNewCatalog return the whole catalog.
  void ForgetCatalog();
  // Returns the checkpoint that the last Refresh read, or nullopt if it has not changed since the
  // previous call.
  std::optional<Checkpoint> TakeNewCheckpoint();
  // Starts tailing the topic's partitions, until the topic is deleted.
  void Follow(const TopicState& topic) EVENTLOG_LOCKS(mutex_);
  // Starts tailing any new partitions of a topic that is already tailed.
  void FollowNew(const TopicState& topic) EVENTLOG_LOCKS(mutex_);

  // Blocks until the files may have changed, or until Stop.
  void Wait();

  void Reload(const PartitionIdentity& partition) override;
  void Stop() {
    if (watch_.has_value()) watch_->Stop();
  }
  // Closes all files. No other call may be in progress, and afterwards only Stop may be called.
  void Close();

 private:
  struct Followed {
    std::shared_ptr<Partition> shown;
    std::optional<inspect::StoredPartition> stored = {};  // nullopt if unreadable
    int64_t damaged_at = 0;   // checkpoint version at which corruption was found
    uint64_t generation = 0;  // log generation at the last publish
    int64_t sealed_end = 0;   // end offset of the segments at the last publish
    int64_t checkpoint = 0;   // checkpoint version before the files were last read
    bool files_changed = true;
    bool has_failed = false;          // the last refresh had a transient error
    bool is_new = true;               // not seen by Wait yet
    int watch = FileWatch::kMissing;  // file watch of the partition's directory
  };

  PartitionTailer(std::shared_ptr<inspect::LogMetadata> metadata, FileCache* files, Clock* clock,
                  inspect::SyncedByWriter synced);
  // These refresh the partitions from `first` to `last`.
  using Key = inspect::PartitionKey;
  absl::Status RefreshRange(const Key& first, const Key& last, bool may_skip)
      EVENTLOG_LOCKS(mutex_);
  absl::Status RefreshOnce(const Key& first, const Key& last) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the partition's end offset from the owner's change table, provided that nothing but new
  // records can have changed in its files.
  std::optional<int64_t> AnnouncedEnd(const Key& key, const Followed& followed) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Whether the change table proves that the partition's files have nothing new.
  bool IsCurrent(const Key& key, const Followed& followed) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns true if the partitions are current, or if the arena has all their new records.
  bool RefreshFromArena(const Key& first, const Key& last) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Fails with NotFound (kUnknownTopic) if the topic was deleted.
  absl::Status Refresh(Followed* followed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Open(Followed* followed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Handles the result of refreshing a partition, by reporting any error to the partition's
  // readers. Returns an error only if the topic was deleted (kUnknownTopic).
  absl::Status Settle(const absl::Status& refresh_status, Followed* followed)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Starts tailing all partitions of the topic that are not tailed yet. Refresh tail_ first.
  void FollowAll(const TopicState& topic) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Publish(const absl::Status& refreshed, Followed* followed)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void CloseFilesAfterCheckpoint() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool NeedsPolling() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteChanges(Followed* followed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::shared_ptr<inspect::LogMetadata> metadata_;  // guarded by mutex_, like tail_
  const std::shared_ptr<inspect::LogTail> tail_;
  FileCache* const files_;
  mutable Mutex mutex_;
  std::map<Key, Followed> followed_ ABSL_GUARDED_BY(mutex_);
  int64_t catalog_version_ ABSL_GUARDED_BY(mutex_) = 0;     // last seen by TakeNewCatalog
  int64_t checkpoint_version_ ABSL_GUARDED_BY(mutex_) = 0;  // last seen by TakeNewCheckpoint
  int64_t files_version_ ABSL_GUARDED_BY(mutex_) = 0;  // checkpoint last seen by RefreshMetadata
  // The transient error that made a refresh skip a partition.
  absl::Status missed_ ABSL_GUARDED_BY(mutex_);
  bool is_paused_ ABSL_GUARDED_BY(mutex_) = false;
  std::atomic<int64_t> published_records_{0};
  // Used by Wait.
  std::optional<FileWatch> watch_;  // nullopt in a guest
  int segments_ = FileWatch::kMissing;
  bool is_watching_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal
