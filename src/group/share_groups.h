// The share groups of a log: the state of each of their partitions, which the records of
// __share_group_state keep, and their members, which nothing keeps.
//
// The records may be applied in any order and more than once (SharePartition::Apply). So the states
// at any time, and the records from upto() on, give the current states again.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "format/checkpoint.h"
#include "format/share_state.h"
#include "group/in_order.h"
#include "group/offset_store.h"
#include "group/share_partition.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

inline constexpr std::string_view kShareStateTopic = "__share_group_state";

// The partitions of __share_group_state. An acknowledgement that is synced holds up whatever is
// written to its partition meanwhile, and a hand-out must not wait for a sync.
enum class ShareLog : int32_t {
  kAcknowledgements = 0,  // synced, or together with other records
  kDeliveries = 1,        // and everything else
};

// One partition of a topic, as the consumers of a share group work on it.
struct ShareQueue {
  explicit ShareQueue(const ShareStateKey& its_key)
      : key(its_key), encoded_key(EncodeShareStateKey(its_key)) {}

  const ShareStateKey key;
  const std::string encoded_key;
  // Held while looking for records to hand out, so that two consumers find different ones.
  Mutex reading;
  Mutex mutex;
  SharePartition records ABSL_GUARDED_BY(mutex);
  SharePartition before ABSL_GUARDED_BY(mutex);  // from ShareGroups::Start to Finish
  WaitSet waiters{&mutex};                       // notified when a record may be handed out again
};

// Thread-safe.
class ShareGroups {
 public:
  explicit ShareGroups(OffsetStore* offsets) : offsets_(offsets) {}

  // --- members
  // A group has any number of members. FailedPrecondition (kInconsistentGroupProtocol: it commits
  // offsets; kGroupActive: it has an open consumer).
  absl::Status Join(std::string_view group);
  void Leave(std::string_view group);
  // FailedPrecondition (kInconsistentGroupProtocol): this is a share group, which has no offsets.
  absl::Status CheckHasOffsets(std::string_view group) const;
  ShareHolder NewHolder() { return last_holder_.fetch_add(1) + 1; }
  // For a shared log, as Memberships::Hold and Resume: nothing is handed out in between.
  void Hold(ShareHolder last_holder) {
    last_holder_.store(last_holder);
    is_held_.store(true);
  }
  void Resume() { is_held_.store(false); }
  bool is_held() const { return is_held_.load(); }

  // --- queues
  std::shared_ptr<ShareQueue> Open(const ShareStateKey& key);
  // Those of the group, sorted. Empty if there is no such share group.
  std::vector<std::shared_ptr<ShareQueue>> QueuesOf(std::string_view group) const;
  std::vector<std::string> Groups() const;
  // The first offset that the group has not finished. nullopt: it has not begun.
  std::optional<int64_t> StartOf(const ShareStateKey& key) const;
  // How many offsets from `begin` to before `end` the group has not finished.
  int64_t CountUnfinished(const ShareStateKey& key, int64_t begin, int64_t end) const;
  void ForgetTopic(int32_t topic_id);
  // Forgets the partitions of which the group has done nothing and that nobody uses.
  void ForgetUntouched(std::string_view group);

  // --- the stored state
  using Ends = std::array<int64_t, 2>;  // by ShareLog
  // Replaces all states by those of a checkpoint. Call Finish when the later records are applied.
  void Start(const std::vector<ShareSnapshot>& snapshots, const Ends& upto);
  // `end`: returns the high watermark of a partition; nullopt: it is gone, and so is its queue. Who
  // held records before Start holds them still. Returns whether a state was ahead of its partition,
  // because that was cut.
  bool Finish(absl::FunctionRef<std::optional<int64_t>(const ShareStateKey&)> end);
  // Call it when the states include the `count` records from `offset` on.
  void NoteApplied(ShareLog log, int64_t offset, std::size_t count);
  void SkipTo(ShareLog log, int64_t upto);
  // All records below it were applied.
  int64_t upto(ShareLog log) const;
  // DataLoss (kCorruptData).
  absl::Status ApplyRecord(ShareLog log, std::string_view key,
                           std::optional<std::string_view> value, int64_t offset);
  // Sets *snapshots to the states, sorted by key. Returns the offsets of the first records whose
  // effect they lack.
  Ends Snapshot(std::vector<ShareSnapshot>* snapshots) const;

 private:
  struct Nothing {};
  using Queues = std::map<ShareStateKey, std::shared_ptr<ShareQueue>>;

  bool HasQueue(std::string_view group) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ForgetUntouchedLocked(std::string_view group) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  OffsetStore* const offsets_;
  std::atomic<ShareHolder> last_holder_{0};
  std::atomic<bool> is_held_{false};
  mutable Mutex mutex_;  // taken before those of the queues
  Queues queues_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, int, std::less<>> members_ ABSL_GUARDED_BY(mutex_);  // their number
  mutable Mutex applied_mutex_;
  std::array<InOrder<Nothing>, 2> applied_ ABSL_GUARDED_BY(applied_mutex_);  // by ShareLog
};

}  // namespace eventlog::inline v1::internal
