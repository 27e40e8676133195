// Reads the records that are in the arena or the journal but not in segments yet. Another process
// may have the log open. Takes no lock and writes nothing.
//
// The log's files contain every acknowledged record at all times, because the writer may be killed
// at any time. But a reader cannot read all files atomically, and the writer moves records between
// them concurrently:
//
//   arena -> segment      journal -> segment      journal -> a later group of the journal
//
// A record reaches its new location before it leaves the old one. A reader that checks the arena
// first, then the journal and then the segments therefore misses no record.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/clock.h"
#include "inspect/arena_follower.h"
#include "inspect/journal_follower.h"
#include "inspect/log_metadata.h"
#include "inspect/reader_sync.h"
#include "inspect/stored_file.h"
#include "inspect/tail_frame.h"

namespace eventlog::inline v1::inspect {

// Returns the sequence number of the last journal group of `generation` that the writer has synced,
// or nullopt if that is unknown.
using SyncedByWriter = std::function<std::optional<uint64_t>(uint64_t generation)>;

// Not thread-safe.
class LogTail {
 public:
  // If `clock` is set, records that must survive power loss are exposed only once they are durable.
  // A journal group with such records becomes visible after the writer or this reader has fsynced
  // it (reader_sync.h). If `clock` is null, all written records are exposed. The clock must outlive
  // this object.
  //
  // If `synced` is set, Refresh exposes every record that was acknowledged before the call. It
  // fsyncs the journal only if `synced` does not report a necessary group as synced in time. It
  // fails with DataLoss (kCorruptData) if a group that is reported as synced cannot be read.
  LogTail(std::shared_ptr<LogMetadata> metadata, Clock* clock, SyncedByWriter synced = nullptr);

  // Reads new records and refreshes the metadata. Returns the errors of LogMetadata, or Unavailable
  // if the checkpoint changes faster than the journal can be read.
  absl::Status Refresh();
  // Reads only the known arena files, which is much faster than Refresh but may miss records.
  // Returns false if it could not, for example because the checkpoint has changed since the last
  // Refresh.
  bool RefreshArena();
  // Closes the journal and frees the records read from it. The next Refresh reads them again.
  void Forget();
  // Keeps journal records in memory only for the topics that are passed to Select. Call it first.
  void SelectNone() { selected_.emplace(); }
  // Makes the next Refresh load this topic's journal records.
  void Select(int32_t topic_id);

  const std::shared_ptr<LogMetadata>& metadata() const { return metadata_; }
  // Returns the clock, or null if this reader also exposes unsynced records.
  Clock* clock() const { return clock_; }
  // Whether this reader waits briefly for the writer's fsync before it fsyncs the journal itself.
  bool waits_for_writer() const { return synced_by_writer_ == nullptr; }
  // The log's generation at the last read.
  uint64_t generation() const { return generation_; }
  // Whether any journal group is still hidden because it is not known to be synced.
  bool HasUnproven() const { return !unproven_.empty(); }

  // Returns the frame that contains the offset, or null. Valid until the next Refresh.
  const TailFrame* Find(const PartitionKey& partition, int64_t offset) const;
  // Returns the first journal frame whose end offset is greater than `offset`, or null. Valid until
  // the next Refresh.
  const TailFrame* FindAfter(const PartitionKey& partition, int64_t offset) const;
  // Returns the offset up to which the arena and the journal have records without a gap, starting
  // at `offset`.
  int64_t EndFrom(const PartitionKey& partition, int64_t offset) const;

 private:
  using Group = JournalFollower::Group;
  struct Unproven {
    Group group;
    absl::Duration since;  // when the group was first seen
  };
  absl::Status ReadOnce();
  absl::Status CheckJournal();
  absl::Status CheckJournalOfWriter();
  absl::Status MissingGroup() const;  // the error for the group that ReadOnce cannot read
  void PublishChunks();
  // Whether the journal group has records of a topic that survives power loss (if `is_durable`), or
  // of a `process` topic (otherwise).
  bool HasFrame(const StoredGroup& group, bool is_durable) const;
  // Waits briefly for the owner of a shared log to fsync the journal. Called only in a guest.
  // Returns false if the guest must fsync the journal itself.
  bool AwaitOwnersSync();
  void PublishProven();
  void PublishSynced();
  // Publishes the frames of the selected topics, and remembers where the others are.
  void Publish(const Group& group);
  void PublishFrame(TailFrame published);
  absl::Status ReadSkipped();
  void StartAgain();

  const std::shared_ptr<LogMetadata> metadata_;
  Clock* const clock_;
  const SyncedByWriter synced_by_writer_;
  ArenaFollower arena_;
  JournalFollower journal_;
  // LogMetadata::checkpoint_version() when reading of the journal last restarted.
  int64_t checkpoint_version_ = 0;
  uint64_t generation_ = 0;
  std::multimap<PartitionKey, const TailFrame*> chunks_;  // point into arena_
  // Journal frames since the checkpoint, keyed by end offset.
  std::map<PartitionKey, std::map<int64_t, TailFrame>> journaled_;
  std::optional<std::set<int32_t>> selected_;  // topic IDs; nullopt means all
  // The journal groups with frames that were not kept, by topic ID.
  std::map<int32_t, std::vector<GroupLocation>> skipped_;
  std::vector<int32_t> newly_selected_;  // selected topics that are still in skipped_
  std::deque<Unproven> unproven_;        // journal groups that are not known to be synced
  uint64_t synced_upto_ = 0;
  ReaderSync sync_;
  bool is_read_ = false;     // an earlier Refresh has succeeded
  bool is_checked_ = false;  // CheckJournal has succeeded
};

// Whether acknowledged records of the topic survive power loss.
bool IsDurable(const internal::CatalogTopic& topic);

}  // namespace eventlog::inline v1::inspect
