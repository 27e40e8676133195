// Stores and completes Kafka transactions. The outcome of a transaction is stored in
// __transaction_state before its first marker is written, so a crash cannot leave it
// half-committed.
//
// The server's coordinator and TransactionExpiry each derive from this class. They differ in how
// they write, because a server's writes are concurrent with those of producers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/log_time.h"
#include "engine/topics/open_topics.h"
#include "engine/transactions/transactional_id.h"
#include "format/transactions.h"
#include "io/concurrent_tasks.h"

namespace eventlog::inline v1::internal {

// Thread-safe. All functions may block on disk I/O, except FindTopicOf.
class TransactionLog {
 public:
  using Ids = std::map<std::string, TransactionalId>;

  // `overlap` applies to the markers of one transaction, each of which needs an fsync of its own.
  explicit TransactionLog(const OpenTopics* topics, Overlap overlap = Overlap::kNever)
      : topics_(topics), overlap_(overlap) {}
  virtual ~TransactionLog() = default;
  TransactionLog(const TransactionLog&) = delete;
  TransactionLog& operator=(const TransactionLog&) = delete;

  // Returns the stored state of each transactional id. Fails like TransactionalId::Decode and
  // Partition::Read.
  absl::StatusOr<Ids> Read() const;
  // Brings the result of Read up to date: writes the missing markers of decided transactions, and
  // adds the transactions that are open in the partitions. Aborts those whose producer has no
  // transactional id. No producer may write transactional batches concurrently.
  absl::Status Recover(const LogMoment& now, Ids* ids);
  // Stores the outcome of a decided transaction, atomically with `commits`. On success, `id` no
  // longer has pending offsets.
  absl::Status StoreOutcome(std::string_view name, absl::Span<const OffsetCommits> commits,
                            TransactionalId* id);
  // Writes the missing markers of a transaction whose outcome is stored.
  absl::Status WriteMissingMarkers(const TransactionalId& id);
  // Returns the partition's topic, or null if the partition does not exist.
  std::shared_ptr<TopicState> FindTopicOf(const TopicPartition& partition) const;

 private:
  // Durably writes a record to __transaction_state, atomically with `commits`.
  virtual absl::Status Put(absl::Span<const OffsetCommits> commits, std::string_view name,
                           std::string_view value) = 0;
  // Returns the partition's end offset, after waiting for transactional appends in progress.
  virtual int64_t EndOf(const std::shared_ptr<TopicState>& topic, int32_t partition) = 0;
  virtual absl::Status AppendMarker(const std::shared_ptr<TopicState>& topic, int32_t partition,
                                    const WriterIdentity& writer, bool commits) = 0;

  absl::Status FindOpen(const LogMoment& now, Ids* ids);

  const OpenTopics* const topics_;
  const Overlap overlap_;
};

}  // namespace eventlog::inline v1::internal
