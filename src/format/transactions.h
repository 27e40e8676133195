// The state of Kafka transactions in one partition. It is derived by applying the partition's
// batches in order. A checkpoint stores the state as of one file position, and recovery replays the
// batches after it. The format in the checkpoint is:
//
//      open_count     u32
//      aborted_count  u32
//      each open:     producer_id i64 | first_offset i64
//      each aborted:  producer_id i64 | first_offset i64 | last_offset i64 | stable_offset i64
//
// Open transactions are sorted by first_offset. Aborted ones are sorted by last_offset, the offset
// of the abort marker. stable_offset is the last stable offset right after that marker: every
// transaction that ended later begins at or above it.
//
// A transaction ends with its marker: a control batch with one record, as Kafka writes it. The
// record's key consists of two big-endian i16 values: the version 0, and then 0 for an abort or 1
// for a commit.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/bytes.h"
#include "format/record_batch.h"

namespace eventlog::inline v1::internal {

struct OpenTransaction {
  int64_t producer_id = 0;
  int64_t first_offset = 0;  // offset of its first record in this partition
  friend bool operator==(const OpenTransaction&, const OpenTransaction&) = default;
};

struct AbortedTransaction {
  int64_t producer_id = 0;
  int64_t first_offset = 0;
  int64_t last_offset = 0;  // offset of its abort marker
  // The last stable offset right after the abort marker. Every transaction that ended later begins
  // at or above it.
  int64_t stable_offset = 0;
  friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

struct PartitionTransactions {
  static constexpr int64_t kNoneOpen = std::numeric_limits<int64_t>::max();

  std::vector<OpenTransaction> open = {};        // sorted by first_offset
  std::vector<AbortedTransaction> aborted = {};  // sorted by last_offset
  // Whether the partition has ever had a transaction, including a committed one.
  bool any = false;

  // Returns the first offset of the oldest open transaction, or kNoneOpen.
  int64_t first_open() const { return open.empty() ? kNoneOpen : open.front().first_offset; }
  // Updates the state for one batch. Call it for every transactional or control batch, in offset
  // order. `body` is the batch's body as it is stored.
  void Note(const BatchHeader& header, std::string_view body);
  // Returns the aborted transactions with records in [begin, end), sorted by last_offset. The range
  // must be below first_open().
  std::vector<AbortedTransaction> AbortedIn(int64_t begin, int64_t end) const;
  // Whether the batch belongs to an aborted transaction.
  bool IsAborted(const BatchHeader& header) const;
  // Whether the batch belongs to an open transaction.
  bool IsOpen(const BatchHeader& header) const;
  // Drops the aborted transactions that end below a new log start offset.
  void ForgetBelow(int64_t log_start);

  friend bool operator==(const PartitionTransactions&, const PartitionTransactions&) = default;
};

std::string EncodePartitionTransactions(const PartitionTransactions& transactions);
// Fails with DataLoss (kCorruptData).
absl::StatusOr<PartitionTransactions> DecodePartitionTransactions(std::string_view bytes);

// The internal topic that stores the state of each transactional id. Once a transaction is decided
// (commit or abort), its record value lists the transaction's end offset in each partition.
// engine/transactions/transactional_id.cc defines the other fields of the value.
inline constexpr std::string_view kTransactionStateTopic = "__transaction_state";
inline constexpr uint16_t kTransactionalIdVersion = 3;
struct TransactionEnd {
  std::string_view topic = {};
  int32_t partition = 0;
  int64_t offset = 0;
  int32_t topic_id = -1;  // -1 in format version 1, which lacks this field
};
// Reads a transaction's end offsets from a record value of __transaction_state with the format
// version `version`. `reader` must be positioned at the partition count. If the data is malformed,
// reader->ok() is false afterwards.
std::vector<TransactionEnd> ReadTransactionEnds(ByteReader* reader, uint16_t version);

inline constexpr int32_t kCoordinatorEpoch = 0;  // constant, because there is only one coordinator
// Returns the encoded record of a commit or abort marker, to be used as the body of a control
// batch. `coordinator_epoch` is stored only because Kafka clients expect it.
std::string EncodeMarker(bool commits, int32_t coordinator_epoch);
// Returns whether `marker`, the body of a control batch, is a commit marker.
bool IsCommit(std::string_view marker);

}  // namespace eventlog::inline v1::internal
