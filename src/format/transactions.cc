#include "format/transactions.h"

#include <algorithm>
#include <cstddef>

#include "base/bytes.h"
#include "base/error.h"
#include "format/record.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr char kTransactions[] = "transaction state in the checkpoint";
constexpr std::size_t kOpenBytes = 16;
constexpr std::size_t kAbortedBytes = 32;
// Record keys of the transaction markers: two big-endian i16 values, the version (0) and the type
// (0: abort, 1: commit).
constexpr std::string_view kAbortKey("\0\0\0\0", 4);
constexpr std::string_view kCommitKey("\0\0\0\1", 4);

bool CanFollow(const std::vector<OpenTransaction>& open, std::size_t i) {
  return open[i].producer_id >= 0 && open[i].first_offset >= 0 &&
         open[i].first_offset <= kMaxOffset &&
         (i == 0 || open[i - 1].first_offset < open[i].first_offset);
}

bool CanFollow(const std::vector<AbortedTransaction>& aborted, std::size_t i) {
  const AbortedTransaction& each = aborted[i];
  return each.producer_id >= 0 && each.first_offset >= 0 && each.first_offset < each.last_offset &&
         each.last_offset <= kMaxOffset && each.stable_offset >= 0 &&
         each.stable_offset <= each.last_offset + 1 &&
         (i == 0 || aborted[i - 1].last_offset < each.last_offset);
}

}  // namespace

void PartitionTransactions::Note(const BatchHeader& header, std::string_view body) {
  any = true;
  const int64_t producer_id = header.writer.producer_id;
  const auto known = std::find_if(open.begin(), open.end(), [producer_id](const auto& each) {
    return each.producer_id == producer_id;
  });
  if ((header.attributes & kControlBatch) == 0) {
    if (known == open.end()) open.push_back({producer_id, header.base_offset});
    return;
  }
  if (known == open.end()) return;  // the transaction has no records in this partition
  const int64_t first_offset = known->first_offset;
  open.erase(known);
  if (IsCommit(body)) return;
  aborted.push_back({producer_id, first_offset, header.last_offset(),
                     std::min(first_open(), header.next_offset())});
}

std::vector<AbortedTransaction> PartitionTransactions::AbortedIn(int64_t begin, int64_t end) const {
  std::vector<AbortedTransaction> found;
  auto each = std::lower_bound(
      aborted.begin(), aborted.end(), begin,
      [](const AbortedTransaction& ended, int64_t offset) { return ended.last_offset < offset; });
  for (; each != aborted.end(); ++each) {
    if (each->first_offset < end) found.push_back(*each);
    if (each->stable_offset >= end) break;
  }
  return found;
}

bool PartitionTransactions::IsAborted(const BatchHeader& header) const {
  if ((header.attributes & kTransactional) == 0 || aborted.empty()) return false;
  const auto found = AbortedIn(header.base_offset, header.base_offset + 1);
  return std::any_of(found.begin(), found.end(), [&header](const auto& each) {
    return each.producer_id == header.writer.producer_id;
  });
}

bool PartitionTransactions::IsOpen(const BatchHeader& header) const {
  if ((header.attributes & kTransactional) == 0) return false;
  return std::any_of(open.begin(), open.end(), [&header](const auto& each) {
    return each.producer_id == header.writer.producer_id && each.first_offset <= header.base_offset;
  });
}

void PartitionTransactions::ForgetBelow(int64_t log_start) {
  const auto kept = std::find_if(aborted.begin(), aborted.end(), [log_start](const auto& each) {
    return each.last_offset >= log_start;
  });
  aborted.erase(aborted.begin(), kept);
}

std::string EncodePartitionTransactions(const PartitionTransactions& transactions) {
  std::string bytes;
  AppendLe(&bytes, static_cast<uint32_t>(transactions.open.size()));
  AppendLe(&bytes, static_cast<uint32_t>(transactions.aborted.size()));
  for (const OpenTransaction& each : transactions.open) {
    AppendLe(&bytes, each.producer_id);
    AppendLe(&bytes, each.first_offset);
  }
  for (const AbortedTransaction& each : transactions.aborted) {
    AppendLe(&bytes, each.producer_id);
    AppendLe(&bytes, each.first_offset);
    AppendLe(&bytes, each.last_offset);
    AppendLe(&bytes, each.stable_offset);
  }
  return bytes;
}

absl::StatusOr<PartitionTransactions> DecodePartitionTransactions(std::string_view bytes) {
  ByteReader reader(bytes);
  const uint64_t open_count = reader.Read<uint32_t>();
  const uint64_t aborted_count = reader.Read<uint32_t>();
  if (!reader.ok() ||
      reader.remaining() != open_count * kOpenBytes + aborted_count * kAbortedBytes) {
    return Corrupt(kTransactions,
                   "its size does not match its numbers of open and aborted transactions");
  }
  PartitionTransactions transactions;
  transactions.any = true;
  transactions.open.resize(open_count);
  for (std::size_t i = 0; i < open_count; ++i) {
    transactions.open[i].producer_id = reader.Read<int64_t>();
    transactions.open[i].first_offset = reader.Read<int64_t>();
    if (!CanFollow(transactions.open, i)) {
      return Corrupt(kTransactions, "an open transaction is out of order or has an invalid field");
    }
  }
  transactions.aborted.resize(aborted_count);
  for (std::size_t i = 0; i < aborted_count; ++i) {
    AbortedTransaction& each = transactions.aborted[i];
    each.producer_id = reader.Read<int64_t>();
    each.first_offset = reader.Read<int64_t>();
    each.last_offset = reader.Read<int64_t>();
    each.stable_offset = reader.Read<int64_t>();
    if (!CanFollow(transactions.aborted, i)) {
      return Corrupt(kTransactions,
                     "an aborted transaction is out of order or has an invalid field");
    }
  }
  return transactions;
}

std::vector<TransactionEnd> ReadTransactionEnds(ByteReader* reader, uint16_t version) {
  std::vector<TransactionEnd> ends;
  const auto count = reader->Read<uint32_t>();
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    TransactionEnd& end = ends.emplace_back();
    end.topic = reader->ReadString();
    end.partition = reader->Read<int32_t>();
    end.offset = reader->Read<int64_t>();
    if (version >= 2) end.topic_id = reader->Read<int32_t>();
  }
  return ends;
}

std::string EncodeMarker(bool commits, int32_t coordinator_epoch) {
  std::string value(6, '\0');  // version i16 0, then the epoch, big-endian
  for (std::size_t i = 0; i < 4; ++i) {
    value[5 - i] = static_cast<char>(static_cast<uint32_t>(coordinator_epoch) >> (8 * i));
  }
  const ProducerRecord record = {.key = commits ? kCommitKey : kAbortKey, .value = value};
  std::string bytes(EncodedRecordBytes(record, 0, 0), '\0');
  EncodeRecord(bytes.data(), record, 0, 0);
  return bytes;
}

bool IsCommit(std::string_view marker) {
  EncodedRecord record;
  return DecodeRecord(&marker, &record).ok() && record.key != nullptr &&
         std::string_view(record.key, record.key_size) == kCommitKey;
}

}  // namespace eventlog::inline v1::internal
