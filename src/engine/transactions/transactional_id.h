// The state of one transactional id (KIP-98, 360, 447, 890): which producer may use it, and what
// its current transaction has done. A state machine without clock, locks or I/O.
//
//   Empty ──► Ongoing ──► PrepareCommit ──► CompleteCommit ──► Ongoing ...
//                    └──► PrepareAbort  ──► CompleteAbort  ──► Ongoing ...
//
// "Prepare" means that the outcome is decided, so the markers are written even after a crash. A
// producer whose epoch is older than the newest one is fenced.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/log_time.h"
#include "engine/offsets/offset_records.h"
#include "eventlog/random.h"
#include "eventlog/record.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {

// Why a producer's request is rejected. Kafka's error codes have the same names.
enum class TransactionError {
  kNone,
  kConcurrentTransactions,
  kProducerFenced,
  kInvalidProducerIdMapping,
  kInvalidTxnState,
};

// Returns a unique producer id. It is random, because ids from a clock (which may be set back) or
// from an in-memory counter could repeat ids that earlier processes have issued.
int64_t NewProducerId(Random* random);

struct PendingKey {
  std::string group = {};
  TopicPartition partition = {};
  friend auto operator<=>(const PendingKey&, const PendingKey&) = default;
};

struct PendingOffset {
  static constexpr int32_t kSuperseded = -1;  // as a rank: the group has committed a later offset

  int64_t offset = 0;
  int32_t leader_epoch = -1;
  int64_t before_ms = 0;  // when the group last committed for this partition; negative if never
  std::string metadata = {};
  int32_t topic_id = -1;  // detects a recreated topic; -1 if the id is unknown
  // Above the ranks that other transactions had for the same key when this offset was added.
  int32_t rank = 0;
};
using PendingOffsets = std::map<PendingKey, PendingOffset>;

class TransactionalId {
 public:
  enum class State : uint8_t {
    kEmpty,
    kOngoing,
    kPrepareCommit,
    kPrepareAbort,
    kCompleteCommit,
    kCompleteAbort,
  };
  using NewId = absl::FunctionRef<int64_t()>;  // returns an id that no other producer has
  // Where the transaction's records end in a partition. Set when the outcome is decided.
  struct PartitionEnd {
    int64_t offset = 0;
    int32_t topic_id = -1;  // detects a recreated topic; -1 if the id is unknown
  };
  using Partitions = std::map<TopicPartition, PartitionEnd>;

  State state() const { return state_; }
  // Returns Kafka's name for the state.
  std::string_view StateName() const;
  static bool IsStateName(std::string_view name);
  const WriterIdentity& producer() const { return producer_; }
  int32_t timeout_ms() const { return timeout_ms_; }
  // Returns when the open transaction began.
  const LogMoment& started() const { return started_; }
  const LogMoment& used() const { return used_; }
  bool is_open() const { return state_ == State::kOngoing; }
  // Whether a transaction is open, and has exceeded its timeout.
  bool IsExpired(const LogMoment& now) const {
    return is_open() && now.log_ms - started_.log_ms > timeout_ms_;
  }
  bool is_decided() const {
    return state_ == State::kPrepareCommit || state_ == State::kPrepareAbort;
  }
  bool commits() const { return state_ == State::kPrepareCommit; }

  // --- the producer
  // Initializes a producer. `known` is its previous id and epoch, if it had any. Returns
  // kProducerFenced if a newer producer exists, and kConcurrentTransactions if a transaction is
  // open.
  TransactionError Init(const WriterIdentity& known, int32_t timeout_ms, const LogMoment& now,
                        NewId new_id);
  // Returns kInvalidProducerIdMapping or kProducerFenced unless `producer` is the current one.
  TransactionError Check(const WriterIdentity& producer) const;

  // --- the transaction
  // Begins a transaction unless one is open.
  void Begin(const LogMoment& now);
  const Partitions& partitions() const { return partitions_; }
  void Add(const TopicPartition& partition) { partitions_.try_emplace(partition); }
  // Whether the partition was added to the transaction, or may have been before a restart.
  bool Has(const TopicPartition& partition) const {
    return may_have_more_ || partitions_.contains(partition);
  }
  // The offsets that the transaction is going to commit.
  const PendingOffsets& offsets() const { return offsets_; }
  PendingOffsets& offsets() { return offsets_; }
  // Decides whether the transaction commits or aborts. Afterwards is_decided() is true, unless the
  // call is a retry after a lost response. If `raises_epoch` is set, the producer epoch is raised,
  // so that delayed batches of this transaction are rejected. On failure, returns kInvalidTxnState
  // or the errors of Check.
  TransactionError End(const WriterIdentity& producer, bool commits, bool raises_epoch,
                       const LogMoment& now, NewId new_id);
  // Aborts the transaction and fences its producer.
  void Fence(NewId new_id);
  // Returns the producer id and epoch to write in the markers. Valid once the outcome is decided.
  const WriterIdentity& marker_writer() const { return marker_writer_; }
  void SetEnd(const TopicPartition& partition, const PartitionEnd& end) {
    partitions_[partition] = end;
  }
  // Drops the partitions and pending offsets of an open transaction, whose topics a test has
  // deleted. The producer can continue and end the transaction.
  void ForgetContents() {
    partitions_.clear();
    offsets_.clear();
    may_have_more_ = is_open();
  }
  // Completes the transaction. Call it after all markers are written.
  void Complete();

  // --- serialization, little-endian; the .cc file has the layout
  std::string Encode() const;
  // Decodes the result of Encode. Fails with DataLoss (kCorruptData) or Unimplemented
  // (kNewerFormat).
  static absl::StatusOr<TransactionalId> Decode(std::string_view bytes);

 private:
  void RaiseEpoch(NewId new_id);
  void Decide(State state, bool raises_epoch, NewId new_id);

  State state_ = State::kEmpty;
  WriterIdentity producer_ = {};
  // the producer id and epoch before the epoch was last raised
  WriterIdentity previous_ = {};
  WriterIdentity marker_writer_ = {};
  int32_t timeout_ms_ = 0;
  LogMoment started_ = {};
  LogMoment used_ = {};
  Partitions partitions_;
  // Set after a restart, when partitions_ may be incomplete: partitions that were added to the
  // transaction but have no records yet are not persisted.
  bool may_have_more_ = false;
  PendingOffsets offsets_;
};

}  // namespace eventlog::inline v1::internal
