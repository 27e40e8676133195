// Holds the one base that is being uploaded, and the inventory that it uses. The thread that stores
// points plans a base, and commits it. Either that thread or the maintenance thread uploads it.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "base/fair_mutex.h"
#include "base/mutex.h"
#include "continuous_backup/base_upload.h"
#include "continuous_backup/chunk_inventory.h"

namespace eventlog::inline v1::internal {

// Thread-safe. All methods except progress and TakeWarning wait for a call of Advance on another
// thread.
class BaseUploader {
 public:
  enum class Uploader { kShipper, kMaintenance };
  struct Progress {
    bool exists = false;                    // false if there is no base, or it was abandoned
    std::optional<ChunkRef> manifest = {};  // set once it is finished
    int64_t bytes = 0;                      // likewise
  };

  explicit BaseUploader(ChunkWriter* writer) : inventory_(writer) {}

  // Begins with what earlier backups have stored. `pieces` are the remaining ones of the base
  // `newest`. With `verify`, downloads them, and returns the number of corrupt chunks.
  absl::StatusOr<int64_t> Load(const BaseRef& newest, SegmentPieces pieces,
                               const std::set<ChunkRef>& lost, bool verify) EVENTLOG_LOCKS(mutex_);
  // Returns CutSource::short_lived for the cut of the next base.
  std::set<PartitionKey> short_lived() EVENTLOG_LOCKS(mutex_);
  // Replaces the current base. See BaseUpload::Plan.
  absl::Status Plan(const CutSource& source, LogCut* cut, int64_t after_point, Uploader uploader)
      EVENTLOG_LOCKS(mutex_) EVENTLOG_LOCKS(progress_mutex_);
  // Uploads a few chunks, or abandons an outdated base. Returns false if `uploader` has nothing to
  // upload. See BaseUpload::Advance.
  absl::StatusOr<bool> Advance(Uploader uploader) EVENTLOG_LOCKS(mutex_)
      EVENTLOG_LOCKS(progress_mutex_);
  Progress progress() const EVENTLOG_LOCKS(progress_mutex_);
  // Returns a message, once, if many bases in a row were abandoned. Otherwise it is empty.
  std::string TakeWarning() EVENTLOG_LOCKS(progress_mutex_);
  // Ends the finished base, because a point references it now.
  void NoteCommitted() EVENTLOG_LOCKS(mutex_) EVENTLOG_LOCKS(progress_mutex_);
  // Abandons the current base, and uploads these chunks again with the next.
  void Forget(const std::set<ChunkRef>& chunks) EVENTLOG_LOCKS(mutex_)
      EVENTLOG_LOCKS(progress_mutex_);

 private:
  void Abandon(const absl::Status& cause) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_)
      EVENTLOG_LOCKS(progress_mutex_);
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) EVENTLOG_LOCKS(progress_mutex_);

  FairMutex mutex_;  // held during requests
  ChunkInventory inventory_ ABSL_GUARDED_BY(mutex_);
  std::set<PartitionKey> short_lived_ ABSL_GUARDED_BY(mutex_);
  std::optional<BaseUpload> upload_ ABSL_GUARDED_BY(mutex_);
  Uploader uploader_ ABSL_GUARDED_BY(mutex_) = Uploader::kShipper;
  absl::Status last_loss_ ABSL_GUARDED_BY(mutex_);
  int64_t abandoned_ ABSL_GUARDED_BY(mutex_) = 0;  // since the last committed base
  mutable Mutex progress_mutex_;
  std::string warning_ ABSL_GUARDED_BY(progress_mutex_);
  Progress progress_ ABSL_GUARDED_BY(progress_mutex_);
};

}  // namespace eventlog::inline v1::internal
