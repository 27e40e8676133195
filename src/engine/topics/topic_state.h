// An open topic. Topic handles point to it.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/growing_list.h"
#include "base/mutex.h"
#include "catalog/topic_config.h"
#include "engine/append/partitioner.h"
#include "engine/append/record_check.h"
#include "engine/engine.h"
#include "engine/keys/key_placement.h"
#include "engine/send/send_queue.h"
#include "eventlog/record.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class ClusterTopic;

class TopicState {
 public:
  using PartitionList = GrowingList<std::shared_ptr<Partition>>;  // indexed by partition number

  // Creates a topic without partitions. Add at least one before publishing the topic. `engine` must
  // outlive it. `first_turn` may be any number; it selects the partition of the first keyless
  // record.
  TopicState(Engine* engine, int32_t id, std::string name, uint32_t first_turn)
      : engine_(engine),
        id_(id),
        name_(std::make_shared<const std::string>(std::move(name))),
        sticky_(first_turn) {}
  // Creates the state of a Topic handle that is backed by a Kafka cluster. It has no engine. It is
  // marked as deleted, so that AcceptsCalls is false and Topic's slow path forwards each call to
  // `cluster`.
  TopicState(std::string name, std::shared_ptr<ClusterTopic> cluster)
      : engine_(nullptr),
        id_(0),
        name_(std::make_shared<const std::string>(std::move(name))),
        sticky_(0),
        deleted_(true),
        cluster_(std::move(cluster)) {}

  Engine* engine() const { return engine_; }
  int32_t id() const { return id_; }
  const std::shared_ptr<const std::string>& name() const { return name_; }
  ClusterTopic* cluster() const { return cluster_.get(); }  // null if the topic has an engine
  const PartitionList& partitions() const { return partitions_; }
  TopicSize size() const { return {*name_, id_, static_cast<int32_t>(partitions_.size())}; }
  bool NeedsSync() const { return partitions_.front()->NeedsSync(); }

  // Adds a fully initialized partition. Call it from one thread at a time.
  void AddPartition(std::shared_ptr<Partition> partition) {
    send_queues_.AddPartition();
    partitions_.Append(std::move(partition));
  }
  // Sets the configuration of the topic and all its partitions.
  void SetConfig(const TopicConfig& config);
  TopicConfig config() const;
  TopicDescription Describe() const;
  // These fields of config() can be read without a lock.
  int64_t batch_bytes() const { return batch_bytes_.load(std::memory_order_relaxed); }
  absl::Duration linger() const {
    return absl::Milliseconds(linger_ms_.load(std::memory_order_relaxed));
  }
  // Whether the topic exists, its log is open, and this is not a forked child. Unless the caller
  // holds a Call, the result can be stale immediately.
  bool AcceptsCalls() const {
    return !deleted_.load(std::memory_order_acquire) && !engine_->fork_guard().Forked() &&
           engine_->gate()->is_open();
  }
  // Whether the topic's records are normally written to the journal.
  bool is_journaled() const { return is_journaled_.load(std::memory_order_relaxed); }
  // The in-sync replicas that an append requires, because of `replicated` durability or, in a
  // replicated log, min.insync.replicas.
  int32_t min_in_sync() const { return min_in_sync_.load(std::memory_order_relaxed); }
  bool needs_replicas() const { return min_in_sync() > 1; }
  // In a read-only log, whether the partitions' records have been loaded.
  bool is_read() const { return is_read_.load(std::memory_order_acquire); }
  void SetRead(bool is_read) { is_read_.store(is_read, std::memory_order_release); }
  void MarkDeleted() { deleted_.store(true, std::memory_order_release); }
  // Fails with NotFound (kUnknownTopic) once the topic is deleted.
  absl::Status CheckNotDeleted() const {
    if (!deleted_.load(std::memory_order_acquire)) return absl::OkStatus();
    return DeletedError();
  }

  // CheckRecord with the limits of this topic.
  absl::Status Check(const ProducerRecord& record) const { return CheckRecord(record, limits()); }
  // Like Check, but in a guest, reloads the topic's metadata and checks again before rejecting the
  // record. The caller must hold a Call.
  absl::Status CheckLatest(const ProducerRecord& record) const {
    return Check(record).ok() ? absl::OkStatus() : RefreshAndCheck(record);
  }
  // Like Check, but allows any timestamp and size. For records from Kafka clients, and for copies
  // of stored records, which may have additional headers.
  absl::Status CheckCopy(const ProducerRecord& record) const {
    RecordLimits any = limits();
    any.max_record_bytes = std::numeric_limits<int64_t>::max();
    any.any_time = true;
    return CheckRecord(record, any);
  }
  // Like Check, for a record of ManagedTopic::Write.
  absl::Status CheckManaged(const ProducerRecord& record) const {
    return CheckRecord(record, {.max_record_bytes = engine_->options().max_record_bytes});
  }
  bool is_managed() const { return (key_rules_.load(std::memory_order_relaxed) & kManaged) != 0; }
  bool IsPlain(const ProducerRecord& record) const { return IsPlainRecord(record, limits()); }
  // Chooses the partition of a validated record: its explicit partition, else the partition of its
  // key, else the sticky partition.
  int32_t Route(const ProducerRecord& record) {
    if (record.partition != kAnyPartition) return record.partition;
    const auto partitions = static_cast<int32_t>(partitions_.size());
    return partitions == 1 ? 0 : ChoosePartition(record, partitions);
  }
  // Whether the topic has rules for keys (see KeyRules), so that CheckCopy may reject a record
  // because of its key.
  bool has_key_rules() const { return key_rules_.load(std::memory_order_relaxed) != 0; }
  // Whether Latest, History and expected_version are supported.
  bool has_key_index() const {
    return (key_rules_.load(std::memory_order_relaxed) & kHasKeyIndex) != 0;
  }
  // Whether a record must be in the partition that its key selects.
  bool key_decides_partition() const {
    return (key_rules_.load(std::memory_order_relaxed) & kKeyDecides) != 0;
  }
  // Whether key lookups must expect a key in a partition that its hash does not select.
  bool accepts_misplaced_keys() const {
    return has_key_index() && !key_decides_partition() && partitions_.size() > 1;
  }
  KeyPlacement* key_placement() const { return &key_placement_; }
  // The partition must exist.
  const std::shared_ptr<Partition>& partition(int32_t number) const {
    return partitions_[static_cast<std::size_t>(number)];
  }
  // Fails with NotFound (kUnknownPartition).
  absl::StatusOr<Partition*> FindPartition(int32_t partition) const;
  // The queue of the records that producers have sent to a partition, which must exist.
  SendQueue* send_queue(int32_t partition) {
    return send_queues_.Of(this->partition(partition).get(), partition);
  }

 private:
  absl::Status RefreshAndCheck(const ProducerRecord& record) const;
  absl::Status DeletedError() const;
  RecordLimits limits() const {
    return {static_cast<int32_t>(partitions_.size()), engine_->options().max_record_bytes,
            key_rules_.load(std::memory_order_relaxed)};
  }
  int32_t ChoosePartition(const ProducerRecord& record, int32_t partitions);

  Engine* const engine_;
  const int32_t id_;
  const std::shared_ptr<const std::string> name_;
  PartitionList partitions_;
  mutable KeyPlacement key_placement_{&partitions_};
  SendQueues send_queues_;
  StickyPartitioner sticky_;
  mutable Mutex config_mutex_;
  TopicConfig config_ ABSL_GUARDED_BY(config_mutex_);
  std::atomic<int64_t> batch_bytes_{0};
  std::atomic<int64_t> linger_ms_{0};
  std::atomic<KeyRules> key_rules_{0};
  std::atomic<bool> is_journaled_{false};
  std::atomic<int32_t> min_in_sync_{1};
  std::atomic<bool> is_read_{false};
  std::atomic<bool> deleted_{false};
  const std::shared_ptr<ClusterTopic> cluster_;
};

// Returns the cluster topic that a handle forwards to, or null for a local topic or an empty
// handle.
inline ClusterTopic* ClusterOf(const std::shared_ptr<TopicState>& topic) {
  return topic == nullptr ? nullptr : topic->cluster();
}

// Returns a pointer to the topic that also keeps `parent` alive. It is for objects, such as Topic
// handles, that may outlive the Log.
template <typename Parent>
std::shared_ptr<TopicState> KeepWith(std::shared_ptr<Parent> parent,
                                     std::shared_ptr<TopicState> topic) {
  TopicState* const state = topic.get();
  return {std::make_shared<std::pair<std::shared_ptr<Parent>, std::shared_ptr<TopicState>>>(
              std::move(parent), std::move(topic)),
          state};
}

}  // namespace eventlog::inline v1::internal
