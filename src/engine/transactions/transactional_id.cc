#include "engine/transactions/transactional_id.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/bytes.h"
#include "base/error.h"
#include "format/preamble.h"
#include "format/transactions.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr char kIdInErrors[] = "transactional id";
// The highest epoch given to a producer. INT16_MAX is reserved for the markers that end the last
// transaction of a producer id.
constexpr int16_t kLastEpoch = INT16_MAX - 1;
constexpr std::size_t kMinOffsetBytes = 36;
constexpr std::string_view kStateNames[] = {"Empty",        "Ongoing",        "PrepareCommit",
                                            "PrepareAbort", "CompleteCommit", "CompleteAbort"};

void AppendPartition(std::string* to, const TopicPartition& partition) {
  AppendString(to, partition.topic);
  AppendLe(to, partition.partition);
}

TopicPartition ReadPartition(ByteReader* reader) {
  TopicPartition partition;
  partition.topic = reader->ReadString();
  partition.partition = reader->Read<int32_t>();
  return partition;
}

void AppendWriter(std::string* to, const WriterIdentity& writer) {
  AppendLe(to, writer.producer_id);
  AppendLe(to, writer.producer_epoch);
}

WriterIdentity ReadWriter(ByteReader* reader) {
  WriterIdentity writer;
  writer.producer_id = reader->Read<int64_t>();
  writer.producer_epoch = reader->Read<int16_t>();
  return writer;
}

}  // namespace

int64_t NewProducerId(Random* random) {
  uint64_t id = 0;
  random->Fill({reinterpret_cast<char*>(&id), sizeof id});
  return static_cast<int64_t>(id >> 1);
}

std::string_view TransactionalId::StateName() const {
  return kStateNames[static_cast<std::size_t>(state_)];
}

bool TransactionalId::IsStateName(std::string_view name) {
  return std::find(std::begin(kStateNames), std::end(kStateNames), name) != std::end(kStateNames);
}

void TransactionalId::RaiseEpoch(NewId new_id) {
  previous_ = producer_;
  if (producer_.producer_id < 0 || producer_.producer_epoch >= kLastEpoch) {
    producer_ = {new_id(), 0};
  } else {
    ++producer_.producer_epoch;
  }
}

TransactionError TransactionalId::Init(const WriterIdentity& known, int32_t timeout_ms,
                                       const LogMoment& now, NewId new_id) {
  if (is_open()) return TransactionError::kConcurrentTransactions;
  // The producer may send a producer id and epoch even though its transactional id has expired
  // here. It is then treated as a new producer.
  const bool resumes = known.producer_id >= 0 && producer_.producer_id >= 0;
  const bool is_retry = resumes && known == previous_;  // retry after a lost response
  if (resumes && !is_retry && known != producer_) return TransactionError::kProducerFenced;
  if (!is_retry) RaiseEpoch(new_id);
  if (!resumes) previous_ = {};  // A new producer has no previous epoch from which it could retry.
  may_have_more_ = false;
  timeout_ms_ = timeout_ms;
  used_ = now;
  state_ = State::kEmpty;
  return TransactionError::kNone;
}

TransactionError TransactionalId::Check(const WriterIdentity& producer) const {
  if (producer.producer_id < 0 || producer.producer_id != producer_.producer_id) {
    return TransactionError::kInvalidProducerIdMapping;
  }
  return producer == producer_ ? TransactionError::kNone : TransactionError::kProducerFenced;
}

void TransactionalId::Begin(const LogMoment& now) {
  used_ = now;
  if (is_open()) return;
  state_ = State::kOngoing;
  started_ = now;
}

TransactionError TransactionalId::End(const WriterIdentity& producer, bool commits,
                                      bool raises_epoch, const LogMoment& now, NewId new_id) {
  const bool was_committed = state_ == State::kPrepareCommit || state_ == State::kCompleteCommit;
  const bool was_aborted = state_ == State::kPrepareAbort || state_ == State::kCompleteAbort;
  const bool has_ended = was_committed || was_aborted;
  // A request with the epoch of the ended transaction is a retry after a lost response.
  if (has_ended && producer == (raises_epoch ? previous_ : producer_)) {
    return (commits ? was_committed : was_aborted) ? TransactionError::kNone
                                                   : TransactionError::kInvalidTxnState;
  }
  const TransactionError code = Check(producer);
  if (code != TransactionError::kNone) return code;
  const bool is_nothing = !is_open();
  if (is_nothing && (commits || !raises_epoch)) return TransactionError::kInvalidTxnState;
  used_ = now;
  Decide(commits ? State::kPrepareCommit : State::kPrepareAbort, raises_epoch, new_id);
  return TransactionError::kNone;
}

void TransactionalId::Fence(NewId new_id) {
  Decide(State::kPrepareAbort, /*raises_epoch=*/true, new_id);
}

// Markers carry the new epoch, so that each partition rejects late batches of the old one.
void TransactionalId::Decide(State state, bool raises_epoch, NewId new_id) {
  const int64_t producer_id = producer_.producer_id;
  state_ = state;
  may_have_more_ = false;
  if (raises_epoch) RaiseEpoch(new_id);
  const bool is_same_id = producer_.producer_id == producer_id;
  marker_writer_ = is_same_id ? producer_ : WriterIdentity{producer_id, INT16_MAX};
}

void TransactionalId::Complete() {
  state_ = state_ == State::kPrepareCommit ? State::kCompleteCommit : State::kCompleteAbort;
  partitions_.clear();
  offsets_.clear();
}

// version u16 3 | state u8 | three producers, each id i64, epoch i16: current, previous,
// marker writer | timeout_ms i32 | used: wall_ms i64, log_ms i64 |
// partition_count u32, each: topic (u32 length, bytes) | partition i32 | end_offset i64 |
//   topic_id i32, since version 2 |
// offset_count u32, each: group (u32 length, bytes) | topic (the same) | partition i32 |
//   offset i64 | leader_epoch i32 | before_ms i64 | metadata (u32 length, bytes) |
//   topic_id i32 | rank i32, both since version 3
std::string TransactionalId::Encode() const {
  std::string bytes;
  AppendLe(&bytes, kTransactionalIdVersion);
  AppendLe(&bytes, static_cast<uint8_t>(state_));
  AppendWriter(&bytes, producer_);
  AppendWriter(&bytes, previous_);
  AppendWriter(&bytes, marker_writer_);
  AppendLe(&bytes, timeout_ms_);
  AppendLe(&bytes, used_.wall_ms);
  AppendLe(&bytes, used_.log_ms);
  AppendLe(&bytes, static_cast<uint32_t>(partitions_.size()));
  for (const auto& [partition, end] : partitions_) {
    AppendPartition(&bytes, partition);
    AppendLe(&bytes, end.offset);
    AppendLe(&bytes, end.topic_id);
  }
  AppendLe(&bytes, static_cast<uint32_t>(offsets_.size()));
  for (const auto& [key, offset] : offsets_) {
    AppendString(&bytes, key.group);
    AppendPartition(&bytes, key.partition);
    AppendLe(&bytes, offset.offset);
    AppendLe(&bytes, offset.leader_epoch);
    AppendLe(&bytes, offset.before_ms);
    AppendString(&bytes, offset.metadata);
    AppendLe(&bytes, offset.topic_id);
    AppendLe(&bytes, offset.rank);
  }
  return bytes;
}

absl::StatusOr<TransactionalId> TransactionalId::Decode(std::string_view bytes) {
  ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(ReadVersion(&reader, kIdInErrors, kTransactionalIdVersion));
  const auto version = ByteReader(bytes).Read<uint16_t>();
  TransactionalId id;
  id.may_have_more_ = true;
  const auto state = reader.Read<uint8_t>();
  id.producer_ = ReadWriter(&reader);
  id.previous_ = ReadWriter(&reader);
  id.marker_writer_ = ReadWriter(&reader);
  id.timeout_ms_ = reader.Read<int32_t>();
  id.used_.wall_ms = reader.Read<int64_t>();
  id.used_.log_ms = reader.Read<int64_t>();
  if (!reader.ok() || state >= std::size(kStateNames) || id.producer_.producer_id < 0 ||
      id.producer_.producer_epoch < 0) {
    return Corrupt(kIdInErrors,
                   "the stored transaction state or producer id is truncated or invalid");
  }
  id.state_ = static_cast<State>(state);
  id.started_ = id.used_;
  for (const auto& end : ReadTransactionEnds(&reader, version)) {
    id.partitions_[{std::string(end.topic), end.partition}] = {end.offset, end.topic_id};
  }
  const auto offset_count = reader.Read<uint32_t>();
  if (!reader.ok() || offset_count > reader.remaining() / kMinOffsetBytes) {
    return Corrupt(kIdInErrors,
                   "the number of pending offsets does not fit the size of the stored record");
  }
  for (uint32_t i = 0; i < offset_count; ++i) {
    PendingKey key;
    key.group = reader.ReadString();
    key.partition = ReadPartition(&reader);
    PendingOffset offset;
    offset.offset = reader.Read<int64_t>();
    offset.leader_epoch = reader.Read<int32_t>();
    offset.before_ms = reader.Read<int64_t>();
    offset.metadata = reader.ReadString();
    if (version >= 3) {
      offset.topic_id = reader.Read<int32_t>();
      offset.rank = reader.Read<int32_t>();
    }
    id.offsets_[std::move(key)] = std::move(offset);
  }
  if (!reader.ok() || reader.remaining() != 0) {
    return Corrupt(kIdInErrors, "the stored record is truncated or has trailing bytes");
  }
  return id;
}

}  // namespace eventlog::inline v1::internal
