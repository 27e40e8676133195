// The newest snapshots of each stream, one for each of a few formats. They share a record, so that
// one tombstone erases all of them. Losing one only costs time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "event_store/cache_topic.h"
#include "event_store/store_view.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1::event_store_internal {

struct Snapshot {
  std::string format = {};
  int64_t version = 0;
  // The timestamp of the event at `version`. It reveals that a repair has replaced the event.
  int64_t timestamp_ms = 0;
  int64_t last_erasure = kStartPosition;  // of the view from which it was built
  std::string state = {};

  using Serde = MembersSerde<&Snapshot::format, &Snapshot::version, &Snapshot::timestamp_ms,
                             &Snapshot::last_erasure, &Snapshot::state>;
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
  void Save(const StoreView& view, std::string_view stream, const Snapshot& snapshot);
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
  // Returns the usable snapshots, newest first.
  std::vector<Snapshot> FindAll(const StoreView& view, std::string_view stream) const;
  absl::Status Write(const StoreView& view, std::string_view stream, const Snapshot& newest,
                     absl::Span<const Snapshot> others) const;

  const ManagedTopic events_;
  CacheTopic* const cache_;
  const uint64_t seed_;
  mutable internal::Mutex mutex_;
  absl::Status last_error_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::event_store_internal
