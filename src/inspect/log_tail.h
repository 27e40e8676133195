// What a log has beside its segments, read from its files while another process may have it open:
// the records of the arena and of the journal. Takes no lock and writes nothing.
//
// Whenever the process that has the log open is killed, its files have every acknowledged record.
// So they have it at every moment. Only the reader needs time, and records move meanwhile:
//
//   arena -> segment      journal -> segment      journal -> a later group of the journal
//
// They are in their new place before they leave the old one. So whoever looks first into the arena,
// then into the journal and then into the segments, misses none.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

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

// Returns the last group of this generation that the writer has synced; nullopt: it does not say.
using SyncedByWriter = std::function<std::optional<uint64_t>(uint64_t generation)>;

// One caller at a time.
class LogTail {
 public:
  // With a clock it has nothing that a power cut could take: a group with records of a topic that
  // is not `process` counts when it is synced, by its writer or by this (reader_sync.h). Without
  // one it has all that is written. The clock must outlive this object.
  //
  // With `synced` it has every record that was acknowledged before a Refresh: what the writer does
  // not prove there, it syncs at once.
  LogTail(std::shared_ptr<LogMetadata> metadata, Clock* clock, SyncedByWriter synced = nullptr);

  // Looks for what is new, the metadata included. Errors as LogMetadata; Unavailable when the
  // checkpoint changes faster than the journal can be read.
  absl::Status Refresh();
  // Frees the journal's records. The next Refresh reads them again.
  void Forget();

  const std::shared_ptr<LogMetadata>& metadata() const { return metadata_; }
  // Null: it has all that is written.
  Clock* clock() const { return clock_; }
  // Whether a reader leaves the writer time to sync, before it does that itself.
  bool is_patient() const { return synced_by_writer_ == nullptr; }
  // Of the log when this was read.
  uint64_t generation() const { return generation_; }
  // Whether there is a group that may not be synced yet.
  bool HasUnproven() const { return !unproven_.empty(); }

  // The frame that holds the offset; null: there is none. Valid until the next Refresh.
  const TailFrame* Find(const PartitionKey& partition, int64_t offset) const;
  // The first frame of the journal that ends behind the offset. Null and valid as above.
  const TailFrame* FindBehind(const PartitionKey& partition, int64_t offset) const;
  // Where the frames end that continue at this offset.
  int64_t EndFrom(const PartitionKey& partition, int64_t offset) const;

 private:
  using Group = std::shared_ptr<const StoredGroup>;
  struct Unproven {
    Group group;
    absl::Duration since;  // when it was seen first
  };
  absl::Status ReadOnce();
  absl::Status CheckJournal();
  void ShowChunks();
  // Whether it has records of a topic that is durable, or of one that is not.
  bool HasFrame(const StoredGroup& group, bool is_durable) const;
  // For a guest. False: it has to sync the journal itself.
  bool AwaitOwnersSync();
  void ShowProven();
  void Show(const Group& group);
  void StartAgain();

  const std::shared_ptr<LogMetadata> metadata_;
  Clock* const clock_;
  const SyncedByWriter synced_by_writer_;
  ArenaFollower arena_;
  JournalFollower journal_;
  int64_t checkpoint_version_ = 0;  // from which the journal was read
  uint64_t generation_ = 0;
  std::multimap<PartitionKey, const TailFrame*> chunks_;  // of arena_
  // Frames by their ends, since the checkpoint.
  std::map<PartitionKey, std::map<int64_t, TailFrame>> journaled_;
  std::deque<Unproven> unproven_;  // groups that may be lost with the power
  uint64_t synced_upto_ = 0;
  ReaderSync sync_;
  bool is_read_ = false;     // by a Refresh before this one
  bool is_checked_ = false;  // the journal, by CheckJournal
};

// Whether records of the topic survive a power cut once they are acknowledged.
bool IsDurable(const internal::CatalogTopic& topic);

}  // namespace eventlog::inline v1::inspect
