// The newest snapshots of each stream, one for each of a few formats. They share a record, so that
// one tombstone erases all of them. Losing one only costs time.
//
// The topic `<store>.snapshots` holds the snapshots of an event store, and has the config
// `kafka.eventlog.cache=true`. Records with the key `reservation` are short-lived reservations
// (reservations.h), which make other writers wait so that a command that keeps failing with write
// conflicts can commit. The key of a snapshot is the XXH3-128 hash of the stream name, written in
// hexadecimal. The seed of this hash is the XXH3-64 of the store's topic ID in text form. The value
// of a snapshot is the aggregate's serialized state. The header `el.format` is the aggregate's
// `snapshot_format`. `el.position` and `el.timestamp` (in milliseconds) identify the last event
// that the state reflects. `el.erasure` is the position of the last erasure notice that the state
// reflects, or -1. Each `el.other` header holds a snapshot of the same stream with a different
// `snapshot_format`. Such a header contains that snapshot's format, position, timestamp, erasure
// position and state, encoded by a MembersSerde.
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
