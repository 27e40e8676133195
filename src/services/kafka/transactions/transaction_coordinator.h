// The transaction coordinator for Kafka clients. Batches are appended to the partitions on arrival,
// and a marker in each partition later commits or aborts them. The decision to commit or abort is
// persisted before the first marker is written, together with the transaction's offset commits. A
// crash therefore cannot leave a transaction half-committed.
//
// eventlog's own atomic write, Log::Write, does not use the coordinator.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/mutex.h"
#include "engine/engine.h"
#include "engine/transactions/transaction_log.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/transaction_messages.h"
#include "kafka/request/state_topic.h"
#include "kafka/transactions/producers.h"

namespace eventlog::inline v1::kafka {

using internal::PendingKey;
using internal::PendingOffset;
using internal::TransactionalId;

// The first Produce version in which each transaction has its own epoch (KIP-890).
inline constexpr int16_t kProduceAdds = 12;

// The defaults are Kafka's.
struct TransactionLimits {
  int64_t max_timeout_ms = 900'000;
  int64_t id_expiration_ms = 604'800'000;  // how long an unused transactional id is kept
};

// Thread-safe. All functions may block on disk I/O, except Admit and the const ones.
class TransactionCoordinator : private internal::TransactionLog {
 public:
  // Suspends the engine's TransactionExpiry for the lifetime of this object.
  TransactionCoordinator(internal::Engine* engine, Producers* producers,
                         const TransactionLimits& limits = {});
  ~TransactionCoordinator() override;

  // Loads the state that earlier processes have stored, and writes any missing markers. The other
  // functions call it if necessary.
  absl::Status Load() EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);
  // Returns why this log can have no transactions, if so. Clients receive that with the error
  // kUnsupported, because librdkafka retries every error that is not about authorization.
  std::optional<std::string> WhyUnsupported() const;
  static constexpr ErrorCode kUnsupported = ErrorCode::kTransactionalIdAuthorizationFailed;
  // Aborts timed-out transactions, and deletes unused transactional ids.
  void Expire() EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);
  // Returns whether the state is loaded and has no transactional ids, so that Expire has nothing to
  // do.
  bool is_idle() const {
    internal::MutexLock lock(&mutex_);
    return is_loaded_.load() && ids_.empty();
  }
  // Hides all transactional ids and empties their open transactions, when a test resets the broker.
  // An id reappears when its producer uses it again, so a running application is not fenced.
  void Reset();
  // Returns whether the producer's transaction was already open at a reset. Its sequence numbers
  // then continue from batches that the reset has deleted.
  bool SpansReset(const std::string& transactional_id,
                  const internal::WriterIdentity& producer) const;

  // `version` is the request's API version.
  InitProducerIdResponse Init(const InitProducerIdRequest& request, int16_t version)
      EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);
  AddPartitionsToTxnResponse AddPartitions(const AddPartitionsToTxnRequest& request,
                                           int16_t version);
  AddOffsetsToTxnResponse AddOffsets(const AddOffsetsToTxnRequest& request, int16_t version)
      EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);
  // Adds the offsets to the transaction. They remain pending until the transaction ends.
  ErrorCode CommitOffsets(const TxnOffsetCommitRequest& request, int16_t version,
                          const internal::OffsetCommits& commits) EVENTLOG_LOCKS(load_mutex_)
      EVENTLOG_LOCKS(mutex_);
  EndTxnResponse End(const EndTxnRequest& request, int16_t version) EVENTLOG_LOCKS(override_mutex_)
      EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);
  // Lets an administrator end a hanging transaction.
  WriteTxnMarkersResponse WriteMarkers(const WriteTxnMarkersRequest& request);
  DescribeTransactionsResponse Describe(const DescribeTransactionsRequest& request)
      EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);
  ListTransactionsResponse List(const ListTransactionsRequest& request) EVENTLOG_LOCKS(load_mutex_)
      EVENTLOG_LOCKS(mutex_);

  // Checks whether the producer may append to the partition now. Load must have returned. `version`
  // is that of the Produce request: from kProduceAdds on, the first batch adds the partition to the
  // transaction.
  ErrorCode Admit(const std::string& transactional_id, const internal::WriterIdentity& producer,
                  const TopicPartition& partition, int16_t version);

  // --- pending offsets; defined in pending_offsets.cc
  // Whether an open transaction has an offset for this group and partition.
  bool HasPendingOffset(const PendingKey& key) const;
  std::set<std::string> GroupsWithPendingOffsets() const;
  enum class Fate { kSuperseded, kDeleted };
  using Matches = absl::FunctionRef<bool(const PendingKey&, const PendingOffset&)>;
  // Calls `write`, which commits or deletes offsets. If it succeeds, no transaction other than
  // `except` commits its matching offsets.
  ErrorCode Override(Fate fate, Matches matches, absl::FunctionRef<ErrorCode()> write,
                     std::string_view except = {}) EVENTLOG_LOCKS(override_mutex_)
      EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);

 private:
  struct Entry {
    internal::Mutex change_mutex;  // serializes changes; held during disk I/O
    TransactionalId id;            // guarded by TransactionCoordinator::mutex_
    bool is_hidden = false;        // unused since Reset; guarded like `id`
    // The producer whose transaction was open at the last Reset. Guarded like `id`.
    std::optional<internal::WriterIdentity> open_at_reset;
  };
  using EntryPtr = std::shared_ptr<Entry>;

  enum class Persistence {
    kInMemory,  // the change need not outlive the process
    kStored,
    kCreated,  // like kStored, but also creates the transactional id if it does not exist
  };
  // Calls `change` with the transactional id's state, while holding its change_mutex and mutex_. If
  // the transaction's outcome is then decided, calls Finish. Finally persists the state, unless
  // `kept` is kInMemory.
  ErrorCode Change(const std::string& transactional_id, Persistence kept,
                   absl::FunctionRef<ErrorCode(TransactionalId*)> change)
      EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);
  ErrorCode WriteMarker(const TopicPartition& partition, const internal::WriterIdentity& writer,
                        bool commits);
  // Deletes the transactional id, unless it has been used again since Expire selected it.
  void Forget(const std::string& transactional_id) EVENTLOG_LOCKS(mutex_);
  // If the transaction's outcome (commit or abort) is decided, persists the outcome and writes the
  // markers.
  absl::Status Finish(const std::string& transactional_id, Entry* entry) EVENTLOG_LOCKS(mutex_);
  absl::Status StoreEnd(const std::string& transactional_id, Entry* entry) EVENTLOG_LOCKS(mutex_);
  void SetIds(const Ids& ids) EVENTLOG_LOCKS(mutex_);
  absl::Status Put(absl::Span<const internal::OffsetCommits> commits, std::string_view name,
                   std::string_view value) override {
    return state_topic_.PutWith(commits, name, value);
  }
  int64_t EndOf(const std::shared_ptr<internal::TopicState>& topic, int32_t partition) override {
    return producers_->EndOf(topic, partition);
  }
  absl::Status AppendMarker(const std::shared_ptr<internal::TopicState>& topic, int32_t partition,
                            const internal::WriterIdentity& writer, bool commits) override {
    return producers_->AppendMarker(topic, partition, writer, commits);
  }
  TransactionalId Copy(const Entry& entry) const EVENTLOG_LOCKS(mutex_) {
    internal::MutexLock lock(&mutex_);
    return entry.id;
  }
  // Returns the time of the group's last commit for the partition; negative if there is none.
  int64_t CommittedMs(const PendingKey& key) const;
  // Whether the topic for which the offset was added still exists.
  bool HasTopic(const PendingKey& key, const PendingOffset& offset) const;
  void AddPending(const internal::OffsetCommits& commits, TransactionalId* id) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<internal::OffsetCommits> OffsetsToCommit(const TransactionalId& id) const;
  // Calls `commit`, whose offsets supersede those that other transactions have added before.
  ErrorCode OverrideEarlier(const std::string& transactional_id,
                            absl::FunctionRef<ErrorCode()> commit) EVENTLOG_LOCKS(override_mutex_)
      EVENTLOG_LOCKS(load_mutex_) EVENTLOG_LOCKS(mutex_);
  internal::LogMoment now() const { return engine_->log_time().Now(); }
  // Returns the generator of new producer ids.
  auto new_id() const {
    return [this] { return internal::NewProducerId(engine_->options().random); };
  }

  internal::Engine* const engine_;
  Producers* const producers_;
  const TransactionLimits limits_;
  StateTopic state_topic_;
  internal::Mutex override_mutex_;  // acquired first, by whoever holds several change_mutexes
  internal::Mutex load_mutex_;
  std::atomic<bool> is_loaded_;
  std::atomic<bool> has_ids_;  // the transactional ids are loaded, but markers may still be missing
  // Acquired after load_mutex_, Entry::change_mutex and the locks of Producers.
  mutable internal::Mutex mutex_;
  std::map<std::string, EntryPtr> ids_ ABSL_GUARDED_BY(mutex_);
  // The ids whose current transaction has added offsets.
  std::map<std::string, EntryPtr> with_offsets_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka
