// Acquires and acknowledges work queue records for Kafka clients. They use the same queues as
// in-process share consumers (group/share_groups.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "client/share_acquirer.h"
#include "engine/engine.h"
#include "engine/queues/acknowledgements.h"
#include "engine/queues/queues.h"
#include "engine/topics/topic_state.h"
#include "eventlog/options.h"
#include "group/share_groups.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/share_messages.h"

namespace eventlog::inline v1::kafka {

using internal::SharedPartition;

// Returns the offset up to which members with this isolation level may read.
inline int64_t EndOf(const internal::Partition& partition, IsolationLevel level) {
  return level == IsolationLevel::kReadCommitted ? partition.last_stable_offset()
                                                 : partition.high_watermark();
}

// A member's acknowledgements of acquired records, by type.
struct ShareAcks {
  std::vector<int64_t> accepted = {};
  std::vector<int64_t> rejected = {};
  std::vector<int64_t> released = {};
  std::vector<int64_t> renewed = {};
};

// A member's acquisition locks in one partition, with their expiry times. Records return to the
// queue when their lock expires unacknowledged, or when this object is destroyed. Does not block.
// Not thread-safe.
class ShareLocks {
 public:
  ShareLocks(SharedPartition of, internal::ShareHolder holder)
      : of_(std::move(of)), holder_(holder) {}
  ~ShareLocks();
  ShareLocks(ShareLocks&& other) noexcept
      : of_(std::move(other.of_)),
        holder_(other.holder_),
        ends_(std::exchange(other.ends_, {})),
        earliest_end_(other.earliest_end_) {}
  ShareLocks& operator=(ShareLocks&&) = delete;

  const SharedPartition& of() const { return of_; }
  internal::ShareHolder holder() const { return holder_; }
  std::size_t size() const { return ends_.size(); }
  // Returns the number of locked records from `first` to `last`, inclusive.
  std::size_t CountBetween(int64_t first, int64_t last) const;

  // Locks a record that the holder has acquired, or renews its lock.
  void Lock(int64_t offset, absl::Duration end);
  // Moves the locks of `more`, which must belong to the same holder, into this object.
  void Merge(ShareLocks more);
  // Updates the locks according to the acknowledgements. Call it after ShareRecords::Settle.
  void Apply(const ShareAcks& acks, absl::Duration renewed_until);
  void ReleaseExpired(absl::Duration now);

 private:
  // Returns records to the queue, where they are available immediately.
  void Release(const std::vector<int64_t>& offsets);

  SharedPartition of_;
  internal::ShareHolder holder_;
  std::map<int64_t, absl::Duration> ends_;  // lock expiry by offset
  // no lock in ends_ expires before this time
  absl::Duration earliest_end_ = absl::InfiniteDuration();
};

// Parses the acknowledgements for one partition. `locks` are the member's acquisition locks in that
// partition, or null if it has none. If any acknowledgement is invalid, returns the error code for
// the client.
ErrorCode ParseAcks(const std::vector<AcknowledgementBatch>& batches, bool can_renew,
                    const ShareLocks* locks, ShareAcks* acks);

// Reserves a group name as a share group for the lifetime of this object.
class ShareMembership {
 public:
  ShareMembership(internal::ShareGroups* groups, std::string_view group)
      : groups_(groups), group_(group), status_(groups->Join(group)) {}
  ~ShareMembership() {
    if (status_.ok()) groups_->Leave(group_);
  }
  ShareMembership(const ShareMembership&) = delete;
  ShareMembership& operator=(const ShareMembership&) = delete;

  // The result of ShareGroups::Join.
  const absl::Status& status() const { return status_; }

 private:
  internal::ShareGroups* const groups_;
  const std::string group_;
  const absl::Status status_;
};

// Thread-safe. All functions may block on disk I/O.
class ShareRecords {
 public:
  struct Limits {
    std::size_t max_records = 0;
    int64_t max_bytes = 0;
    bool allow_oversized = true;  // return a first batch even if it exceeds max_bytes
    int32_t delivery_count_limit = 0;
    absl::Duration lock_duration = {};
    IsolationLevel isolation_level = IsolationLevel::kReadUncommitted;
  };
  // A partition to acquire records from.
  struct Source {
    SharedPartition from = {};
    std::size_t max_records = 0;
  };
  // The result for one partition: records in Kafka's wire format, or an error.
  struct Taken {
    ShareLocks locks;
    ErrorCode error_code = ErrorCode::kNone;
    std::string records = {};
    std::vector<ShareFetchResponse::AcquiredRecords> acquired = {};
  };
  // Records of one partition that their holder has acknowledged.
  struct Settled {
    SharedPartition of = {};
    internal::ShareHolder holder = 0;
    ShareAcks acks = {};
  };

  explicit ShareRecords(internal::Engine* engine) : engine_(engine) {}

  // Prepares the group to read the topic, and must be called before it acquires records. If the
  // group has not read the topic before, it starts at the first record with a timestamp of at least
  // `from`, which may be the infinite past or future.
  absl::Status Open(const std::string& group, const internal::TopicState& topic, absl::Time from);
  // Sets the start offsets of an empty share group. Fails with FailedPrecondition: kGroupActive if
  // the group has members, or kInconsistentGroupProtocol if it is not a share group.
  absl::Status Reset(const std::string& group, std::vector<TopicPartitionOffset> offsets);
  // Deletes the group's progress in these partitions.
  absl::Status Delete(const std::string& group, const std::vector<TopicPartition>& partitions);
  // Removes a group that has made no progress from memory. Returns whether it existed. Does not
  // block.
  bool Forget(const std::string& group);
  // Acquires available records. Partitions that have no available records are omitted from the
  // result.
  std::vector<Taken> Take(const std::vector<Source>& sources, internal::ShareHolder holder,
                          Limits limits);
  // Persists the acknowledgements of accepted and rejected records, so that these records are not
  // redelivered. Rejected records go to the dead-letter topic. Returns an error code for each
  // partition.
  std::vector<ErrorCode> Settle(const std::vector<Settled>& partitions);

 private:
  using Queues = std::set<std::shared_ptr<internal::ShareQueue>>;
  class Batches;

  void ForgetIdle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  Taken TakeFrom(const Source& source, internal::ShareHolder holder, const Limits& limits,
                 internal::ShareBudget* room);
  absl::Status Accept(const Settled* first, const Settled* end);

  internal::Engine* const engine_;
  internal::Mutex mutex_;
  // The engine discards a queue that has made no progress once nothing references it. These
  // references keep such queues alive, so that the engine remembers which topics a group reads.
  std::map<std::string, Queues> known_ ABSL_GUARDED_BY(mutex_);  // by group
};

}  // namespace eventlog::inline v1::kafka
