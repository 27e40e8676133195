// Follows a log that another process may have open, for OpenMode::kReadOnly and for guests: it
// shows what the files have in the partitions of this one. inspect/ knows how to read them beside
// the writer.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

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
class LogFollower final : public SegmentWriter {
 public:
  // `files`: those that readers of the partitions have open. Errors as inspect::LogMetadata. The
  // pointers must outlive this object. `synced`: for a guest, as for inspect::LogTail. A guest
  // never calls Wait, because the owner tells it of news.
  static absl::StatusOr<std::unique_ptr<LogFollower>> Open(
      FileCache* files, const std::string& directory, Clock* clock,
      inspect::SyncedByWriter synced = nullptr);

  // Shows what was written since the last call. Errors as inspect::LogTail. What is wrong with one
  // partition its readers are told, and the next call tries again; in a guest, a reason that may
  // pass is returned.
  absl::Status Refresh();
  // Looks at the catalog and the checkpoint alone. Errors as inspect::LogMetadata.
  absl::Status RefreshMetadata();
  // While it is paused it leaves the partitions alone, because this process writes them.
  void SetPaused(bool paused);
  // If it was replaced since the last call, as the last Refresh has found it.
  std::optional<CatalogFile> TakeNewCatalog();
  std::optional<Checkpoint> TakeNewCheckpoint();
  // Shows the partitions of the topic from now on, until it is deleted.
  void Follow(const TopicState& topic) ABSL_LOCKS_EXCLUDED(mutex_);
  // Does that if the topic is followed and may have got more partitions.
  void FollowNew(const TopicState& topic) ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns when there may be something new, or after Stop.
  void Wait();

  void LookAgain(const PartitionIdentity& partition) override;
  void Stop() override {
    if (watch_.has_value()) watch_->Stop();
  }

 private:
  struct Followed {
    std::shared_ptr<Partition> shown;
    std::optional<inspect::StoredPartition> stored = {};  // nullopt: it cannot be read
    int64_t damaged_at = 0;   // the version of the checkpoint, if it was damaged then
    uint64_t generation = 0;  // of what is shown
    int64_t sealed_end = 0;   // likewise
    bool files_changed = true;
    bool has_failed = false;          // the last look, for a reason that may pass
    bool is_new = true;               // for Wait
    int watch = FileWatch::kMissing;  // of the partition's directory
  };

  LogFollower(std::shared_ptr<inspect::LogMetadata> metadata, FileCache* files, Clock* clock,
              inspect::SyncedByWriter synced);
  absl::Status RefreshOnce() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // NotFound (kUnknownTopic): the topic was deleted.
  absl::Status Refresh(Followed* followed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Open(Followed* followed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Takes what a look at the partition has ended with, and returns kUnknownTopic alone.
  absl::Status Settle(const absl::Status& looked, Followed* followed)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // After a refresh of the tail.
  void FollowAll(const TopicState& topic) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Show(const absl::Status& refreshed, Followed* followed)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool LooksSoon() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteChanges(Followed* followed) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::shared_ptr<inspect::LogMetadata> metadata_;  // used under mutex_, and so is tail_
  const std::shared_ptr<inspect::LogTail> tail_;
  FileCache* const files_;
  mutable Mutex mutex_;
  uint64_t generation_ ABSL_GUARDED_BY(mutex_) = 0;  // of the log at the last look
  std::map<inspect::PartitionKey, Followed> followed_ ABSL_GUARDED_BY(mutex_);
  int64_t catalog_version_ ABSL_GUARDED_BY(mutex_) = 0;     // that was taken
  int64_t checkpoint_version_ ABSL_GUARDED_BY(mutex_) = 0;  // likewise
  absl::Status missed_
      ABSL_GUARDED_BY(mutex_);  // why a look has left out a partition, if it may pass
  bool is_paused_ ABSL_GUARDED_BY(mutex_) = false;
  // Used by Wait.
  std::optional<FileWatch> watch_;  // nullopt: in a guest
  int segments_ = FileWatch::kMissing;
  bool is_watching_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace eventlog::inline v1::internal
