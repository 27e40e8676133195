// The newest snapshot of each stream. Losing one only costs time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "event_store/cache_topic.h"
#include "event_store/store_view.h"

namespace eventlog::inline v1::event_store_internal {

struct Snapshot {
  int64_t version = 0;
  // The timestamp of the event at `version`. It reveals that a repair has replaced the event.
  int64_t timestamp_ms = 0;
  std::string state = {};
};

// Thread-safe. Methods block on the disk.
class Snapshots {
 public:
  // `store_id` distinguishes the store from a deleted one with the same name.
  Snapshots(ManagedTopic events, CacheTopic* cache, std::string_view store_id);

  // Returns nullopt if the snapshot is missing, unreadable, in another format, or may contain
  // events that `view` hides.
  std::optional<Snapshot> Find(const StoreView& view, std::string_view stream,
                               std::string_view format) const;
  // Saves a snapshot that was built from `view`, unless an erasure has begun since.
  void Save(const StoreView& view, std::string_view stream, std::string_view format,
            const Snapshot& snapshot);
  void RecordError(std::string_view stream, const absl::Status& error);
  absl::Status last_error() const;
  // Adds a tombstone to `batch` if the stream may have a snapshot.
  absl::Status DeleteIn(WriteBatch* batch, std::string_view stream) const;
  // Removes deleted and replaced snapshots from all files.
  absl::Status EraseDeleted() const;
  absl::StatusOr<int64_t> EndOffset() const;

 private:
  // A hash, so that a tombstone does not reveal the name of an erased stream.
  std::string KeyOf(std::string_view stream) const;

  const ManagedTopic events_;
  CacheTopic* const cache_;
  const uint64_t seed_;
  mutable internal::Mutex mutex_;
  absl::Status last_error_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::event_store_internal
