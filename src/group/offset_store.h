// The committed offsets of every group, built from the records of __consumer_offsets, and the set
// of groups that have a live member.
//
// entries_ holds the result of applying exactly the records below upto(). A record with a higher
// offset is buffered until all records before it have been applied, but lookups include it
// immediately. So entries_ is always a consistent snapshot, and a record below upto() that is
// applied a second time can be ignored.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "eventlog/record.h"
#include "format/checkpoint.h"
#include "format/offset_commit.h"
#include "group/in_order.h"

namespace eventlog::inline v1::internal {

inline constexpr std::string_view kConsumerOffsetsTopic = "__consumer_offsets";

// Fails with InvalidArgument (kInvalidOption) if the name is not a valid group name.
absl::Status CheckGroupName(std::string_view group);

// Thread-safe.
class OffsetStore {
 public:
  // Replaces the offsets with a snapshot of all records below `upto`. Live members are kept.
  void Start(std::vector<CommittedOffset> offsets, int64_t upto);
  // Applies the commit record at `record_offset` of __consumer_offsets, unless it was applied
  // before. If `value` is nullopt, the committed offset is deleted.
  void Apply(const OffsetCommitKey& key, const std::optional<OffsetCommitValue>& value,
             int64_t record_offset);
  // Decodes and applies a record. Fails with DataLoss (kCorruptData) if it is malformed.
  absl::Status ApplyRecord(std::string_view key, std::optional<std::string_view> value,
                           int64_t record_offset);
  // Stops waiting for missing records below `upto`. Call it when no more of them will be applied.
  void SkipTo(int64_t upto);
  int64_t upto() const;
  // Sets *offsets to the committed offsets that result from all records below upto(), sorted by
  // key. Returns upto(). `now_ms` is the current log time (see log_time.h).
  int64_t Snapshot(int64_t now_ms, std::vector<CommittedOffset>* offsets);

  // The group's committed offsets, sorted by topic and partition. Empty for a group that never
  // committed.
  std::vector<TopicPartitionOffset> Committed(std::string_view group) const EVENTLOG_LOCKS(mutex_);
  std::optional<OffsetCommitValue> Committed(const OffsetCommitKey& key) const;
  std::vector<std::string> Groups() const EVENTLOG_LOCKS(mutex_);
  // Returns the groups that have committed an offset in the partition.
  std::vector<CommittedOffset> CommittedIn(std::string_view topic, int32_t partition) const
      EVENTLOG_LOCKS(mutex_);

  // Return notes (see offset_commit.h), which the methods above that list offsets or groups omit.
  std::vector<CommittedOffset> Notes() const EVENTLOG_LOCKS(mutex_);
  std::vector<TopicPartitionOffset> NotesOf(std::string_view group) const EVENTLOG_LOCKS(mutex_);
  // Whether any group has had the note kMembersNote. Acquires no lock.
  bool may_have_members() const { return may_have_members_.load(std::memory_order_acquire); }
  // Increases whenever a note may have changed. Never negative.
  int64_t note_changes() const { return note_changes_.load(std::memory_order_acquire); }

  // Marks the group as having a live member. Only one caller can do so at a time. Fails with
  // FailedPrecondition (kGroupActive) if it is already marked, or with Unavailable if it was marked
  // by JoinBriefly.
  absl::Status Join(std::string_view group);
  // Like Join, for a short administrative call such as altering offsets. Waits for other such
  // calls.
  absl::Status JoinBriefly(std::string_view group);
  // Waits until no JoinBriefly is in effect for the group. The caller must hold no lock that the
  // joined call may need.
  void AwaitBriefMembers(std::string_view group);
  bool HasBriefMember(std::string_view group) const;
  void Leave(std::string_view group);
  // Whether the group has a live member other than one from JoinBriefly.
  bool IsActive(std::string_view group) const;
  // Returns all groups that have been idle since `since_ms`, and joins each of them as with
  // JoinBriefly. A group is idle while it has no live member and does not commit.
  std::vector<std::string> JoinIdle(int64_t since_ms, int64_t now_ms);
  // Resets the group's idle time. Call it before committing on behalf of a group without joining
  // it. Waits while a JoinBriefly is in effect, because the group's offsets may be about to expire.
  void NoteUseBy(std::string_view group);
  void NoteUseOfAll();

 private:
  using Entries = std::map<OffsetCommitKey, OffsetCommitValue>;
  struct OffsetUpdate {
    OffsetCommitKey key;
    std::optional<OffsetCommitValue> value;
    void AddTo(Entries* entries) const;
  };

  Entries NewestOf(std::string_view group) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Returns the current entries that `is_wanted` selects, sorted by key.
  std::vector<CommittedOffset> Select(
      absl::FunctionRef<bool(const OffsetCommitKey&)> is_wanted) const EVENTLOG_LOCKS(mutex_);
  std::vector<TopicPartitionOffset> EntriesOf(std::string_view group, bool notes) const
      EVENTLOG_LOCKS(mutex_);
  std::optional<int64_t> IdleSince(const std::string& group, int64_t now_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteUse(std::string_view group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void AwaitBriefMembersLocked(std::string_view group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Join(std::string_view group, bool briefly) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  std::atomic<int64_t> note_changes_{0};
  std::atomic<bool> may_have_members_{false};
  mutable Mutex mutex_;
  Entries entries_ ABSL_GUARDED_BY(mutex_);
  InOrder<OffsetUpdate> records_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, bool, std::less<>> live_ ABSL_GUARDED_BY(mutex_);  // true if joined briefly
  CondVar left_;  // notified when a brief member leaves
  // The time since which each group has been idle. A group has no entry if it was used after
  // IdleSince last examined it.
  std::map<std::string, int64_t, std::less<>> idle_since_ms_ ABSL_GUARDED_BY(mutex_);
};

// Joins a group for the duration of one call, so that no consumer can join concurrently.
class ShortMembership {
 public:
  ShortMembership(OffsetStore* offsets, std::string_view group)
      : offsets_(offsets), group_(group), status_(offsets->JoinBriefly(group)) {}
  ~ShortMembership() {
    if (status_.ok()) offsets_->Leave(group_);
  }
  ShortMembership(const ShortMembership&) = delete;
  ShortMembership& operator=(const ShortMembership&) = delete;
  const absl::Status& status() const { return status_; }

 private:
  OffsetStore* const offsets_;
  const std::string group_;
  const absl::Status status_;
};

}  // namespace eventlog::inline v1::internal
