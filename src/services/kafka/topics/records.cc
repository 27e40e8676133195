#include "kafka/topics/records.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/time/time.h"
#include "base/error.h"
#include "client/partition_offsets.h"
#include "engine/local_mutations.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/record.h"
#include "format/record_views.h"
#include "kafka/protocol/batch.h"
#include "kafka/topics/topic_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

using internal::TopicState;

// A partition keeps the decompressed records of a batch until it is acknowledged.
constexpr int64_t kMaxDecompressedBytes = 64 << 20;

constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;
constexpr int64_t kMaxTimestamp = -3;
constexpr int64_t kEarliestLocal = -4;  // same as kEarliest, because there is no tiered storage
constexpr int64_t kLatestTiered = -5;
constexpr int64_t kEarliestPendingUpload = -6;

// Whether this version of ListOffsets accepts the timestamp. Negative values are never times: they
// are special values or invalid.
bool SupportsTimestamp(int16_t version, int64_t timestamp) {
  switch (timestamp) {
    case kMaxTimestamp:
      return version >= 7;
    case kEarliestLocal:
      return version >= 8;
    case kLatestTiered:
      return version >= 9;
    case kEarliestPendingUpload:
      return version >= 11;
    default:
      return timestamp >= kEarliest;
  }
}

// The reason why a batch is rejected.
struct BatchError {
  std::string why = {};
  std::vector<ProduceResponse::RecordError> records = {};  // the offending records
};

// Validates each record with `check` and lists the invalid ones, so that the client can drop them
// and resend the others. Returns `code` if any record is invalid.
template <typename Check>
ErrorCode CheckRecords(const ClientBatch& batch, ErrorCode code, const Check& check,
                       BatchError* refusal) {
  // If more records are invalid, the client fails the whole batch.
  constexpr std::size_t kMaxRecordErrors = 1000;
  const std::vector<ProducerRecord> records =
      internal::ToProducerRecords(batch.records, batch.header.base_timestamp_ms);
  for (std::size_t i = 0; i < records.size(); ++i) {
    const absl::Status checked = check(records[i]);
    if (checked.ok()) continue;
    refusal->records.push_back({static_cast<int32_t>(i), std::string(checked.message())});
    if (refusal->records.size() == kMaxRecordErrors) break;
  }
  if (refusal->records.empty()) return ErrorCode::kNone;
  refusal->why = *refusal->records.front().message;
  return code;
}

// Decodes a producer's data for one partition, and validates it against the topic's configs.
ErrorCode TakeBatch(const TopicState& topic, int32_t partition, std::string_view sent,
                    ClientBatch* batch, BatchError* refusal) {
  const BatchRules rules = BatchRulesOf(topic.config());
  if (static_cast<int64_t>(sent.size()) > rules.max_bytes) {
    refusal->why = fmt::format("the batch has {} bytes, which exceeds max.message.bytes ({})",
                               sent.size(), rules.max_bytes);
    return ErrorCode::kMessageTooLarge;
  }
  const int64_t most = std::min(topic.engine()->options().max_write_bytes, rules.max_decompressed);
  const int64_t now_ms = topic.engine()->log_time().Now().wall_ms;
  ErrorCode code =
      DecodeClientBatch(sent, static_cast<std::size_t>(most), now_ms, batch, &refusal->why);
  if (code != ErrorCode::kNone) return code;
  // Guests may link only the core. Do not use LZ4 either, because some Kafka clients lack it.
  if (topic.engine()->options().shared) RemoveForeignCodec(batch);
  // As in Kafka, a record without a key is invalid in a compacted topic. Record sizes are not
  // checked: max.message.bytes applies to the compressed batch, so its records may exceed the
  // in-process limit.
  const auto check_key = [&topic, partition](ProducerRecord record) {
    record.partition = partition;
    return topic.CheckCopy(record);
  };
  if (topic.has_key_rules()) {
    code = CheckRecords(*batch, ErrorCode::kInvalidRecord, check_key, refusal);
  }
  if (code != ErrorCode::kNone) return code;
  if (rules.append_time) {
    StampBatch(now_ms, batch);
    return ErrorCode::kNone;
  }
  const auto is_in_time = [&rules, now_ms](absl::Time timestamp) {
    const absl::Duration ahead = timestamp - absl::FromUnixMillis(now_ms);
    return ahead <= absl::Milliseconds(rules.max_after_ms) &&
           -ahead <= absl::Milliseconds(rules.max_before_ms);
  };
  if (is_in_time(absl::FromUnixMillis(batch->min_timestamp_ms)) &&
      is_in_time(absl::FromUnixMillis(batch->header.max_timestamp_ms))) {
    return ErrorCode::kNone;
  }
  const auto check_time = [&is_in_time](const ProducerRecord& record) {
    if (is_in_time(*record.timestamp)) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "the timestamp differs from the broker's time by more than message.timestamp.before.max.ms "
        "or message.timestamp.after.max.ms");
  };
  return CheckRecords(*batch, ErrorCode::kInvalidTimestamp, check_time, refusal);
}

absl::StatusOr<internal::Appended> BeginAppend(TopicState* topic, int32_t partition,
                                               const ClientBatch& batch,
                                               const internal::Appended& after) {
  // Do not wait long for replicas: other clients need this thread, and the producer retries after
  // an error.
  EVENTLOG_RETURN_IF_ERROR(topic->engine()->replicator().AwaitReplicas(*topic, /*may_wait=*/false));
  return topic->engine()->appender().BeginEncoded(
      *topic, partition, {batch.header, batch.body, batch.records, batch.pin},
      topic->engine()->log_time().Now(), after);
}

// Finds the largest record timestamp by binary search. The partition must not be empty.
absl::StatusOr<int64_t> LargestTimestamp(internal::Partition* partition, int64_t end) {
  // Invariant: some record has a timestamp >= `has`, and no record has a timestamp >= `none`.
  int64_t has = INT64_MIN;
  int64_t none = INT64_MAX;
  while (has + 1 < none) {
    const int64_t middle = std::midpoint(has, none);
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, partition->OffsetForTimestamp(middle));
    (offset < end ? has : none) = middle;
  }
  return has;
}

// Finds the offset for the ListOffsets timestamp `wanted`. `end` is the offset after the last
// record that the client may see.
absl::Status LookUp(internal::Partition* partition, int64_t wanted, int64_t end,
                    ListOffsetsResponse::Partition* found) {
  const int64_t start = partition->log_start_offset();
  // Queries about tiered storage have no result, because it is not supported.
  if (wanted < kEarliestLocal) return absl::OkStatus();
  if (wanted == kEarliestLocal) wanted = kEarliest;
  if (wanted == kLatest || wanted == kEarliest) {
    found->offset = wanted == kLatest ? end : start;
    return absl::OkStatus();
  }
  if (start == end) return absl::OkStatus();
  if (wanted == kMaxTimestamp) {
    EVENTLOG_ASSIGN_OR_RETURN(wanted, LargestTimestamp(partition, end));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, partition->OffsetForTimestamp(wanted));
  if (offset >= end) return absl::OkStatus();  // no match: the offset remains −1
  found->offset = offset;
  internal::FetchCursor cursor;
  std::vector<internal::StoredBatch> batches;
  EVENTLOG_RETURN_IF_ERROR(partition->Read(offset, 1, &cursor, &batches));
  for (const internal::StoredBatch& batch : batches) {
    std::string_view left = batch.records;
    internal::EncodedRecord record;
    while (!left.empty() && internal::DecodeRecord(&left, &record).ok()) {
      if (batch.header.base_offset + record.offset_delta < offset) continue;
      found->timestamp =
          internal::TimestampAt(batch.header.base_timestamp_ms, record.timestamp_delta_ms);
      return absl::OkStatus();
    }
  }
  return absl::OkStatus();
}

// Returns -1 if the batch has its producer's timestamps.
int64_t AppendTimeOf(const internal::BatchHeader& header) {
  return (header.attributes & internal::kAppendTime) != 0 ? header.max_timestamp_ms : -1;
}

}  // namespace

PendingProduce Records::Produce(const ProduceRequest& request, int16_t version,
                                const std::shared_ptr<const void>& pin) {
  PendingProduce pending(engine_, decompressed_);
  ProduceResponse& response = pending.response();
  const bool good_acks = request.acks >= -1 && request.acks <= 1;
  for (const auto& topic : request.topics) {
    auto& answers =
        response.topics.emplace_back(ProduceResponse::Topic{topic.name, topic.topic_id, {}});
    TopicFinder::Found found = TopicFinder::ToChange(topics_->Find(topic));
    if (!good_acks) found = {nullptr, ErrorCode::kInvalidRequiredAcks};
    if (request.transactional_id.has_value() && !transactions_->Load().ok()) {
      found = {nullptr, ErrorCode::kCoordinatorNotAvailable};
    }
    for (const auto& partition : topic.partitions) {
      internal::Appended appended;
      int64_t copied_bytes = 0;
      answers.partitions.push_back(ProduceTo(
          found, partition, {request.transactional_id, version, pin}, &appended, &copied_bytes));
      if (answers.partitions.back().error_code != ErrorCode::kNone) continue;
      pending.Add(found.topic, std::move(appended), copied_bytes);
      if (copied_bytes > 0 && *decompressed_ > kMaxDecompressedBytes) pending.Await();
    }
  }
  return pending;
}

void Records::NoteRefused(const ProduceRequest& request) {
  for (const auto& topic : request.topics) {
    const TopicFinder::Found found = topics_->Find(topic);
    for (const auto& partition : topic.partitions) {
      ClientBatch batch;
      BatchError refusal;
      const bool is_good =
          found.Check(partition.index) == ErrorCode::kNone && partition.records.has_value() &&
          TakeBatch(*found.topic, partition.index, partition.records->bytes, &batch, &refusal) ==
              ErrorCode::kNone;
      if (!is_good) continue;
      // Record the batch as failed with a retriable error, whichever error the client received. The
      // client's next batch has either the same sequence number or a new producer epoch.
      producers_->Append(found.topic, partition.index, batch.header, /*begins_at_zero=*/false,
                         [](const internal::Appended&) {
                           return Producers::Result{ErrorCode::kNotLeaderOrFollower};
                         });
    }
  }
}

ProduceResponse::Partition Records::ProduceTo(const TopicFinder::Found& found,
                                              const ProduceRequest::Partition& partition,
                                              const Sender& sender, internal::Appended* appended,
                                              int64_t* copied_bytes) {
  ProduceResponse::Partition answer;
  answer.index = partition.index;
  answer.error_code = found.error_code;
  if (found.topic == nullptr) return answer;
  const auto refuse = [&](ErrorCode code, const std::string& why) {
    answer.error_code = code;
    answer.error_message = why;
    return answer;
  };
  if (const ErrorCode code = found.Check(partition.index); code != ErrorCode::kNone) {
    return refuse(code, "the topic has no such partition");
  }
  if (!partition.records.has_value()) {
    return refuse(ErrorCode::kInvalidRecord, "the request has no records for this partition");
  }
  ClientBatch batch;
  batch.pin = sender.pin;
  BatchError refusal;
  const ErrorCode code =
      TakeBatch(*found.topic, partition.index, partition.records->bytes, &batch, &refusal);
  if (code != ErrorCode::kNone) {
    answer.record_errors = std::move(refusal.records);
    return refuse(code, refusal.why);
  }
  if (batch.pin != sender.pin || !batch.uncompressed.empty()) {
    *copied_bytes = std::ssize(batch.records);
  }
  const bool is_transactional = (batch.header.attributes & internal::kTransactional) != 0;
  if (is_transactional && !sender.transactional_id.has_value()) {
    return refuse(ErrorCode::kTransactionalIdAuthorizationFailed,
                  "a transactional batch requires a transactional id");
  }
  std::string failed;
  const bool begins_at_zero =
      is_transactional && sender.version >= kProduceAdds &&
      !transactions_->SpansReset(*sender.transactional_id, batch.header.writer);
  const Producers::Result result = producers_->Append(
      found.topic, partition.index, batch.header, begins_at_zero,
      [&](const internal::Appended& after) -> Producers::Result {
        if (is_transactional) {
          const ErrorCode admitted =
              transactions_->Admit(*sender.transactional_id, batch.header.writer,
                                   {*found.topic->name(), partition.index}, sender.version);
          if (admitted != ErrorCode::kNone) return {admitted};
        }
        // The error of a full disk would make the client retry until it reports a timeout.
        if (const absl::Status fits = size_limit_->Admit(std::ssize(batch.body)); !fits.ok()) {
          failed = std::string(fits.message());
          return {ErrorCode::kPolicyViolation};
        }
        auto begun = BeginAppend(found.topic.get(), partition.index, batch, after);
        if (begun.ok()) return {ErrorCode::kNone, *std::move(begun)};
        failed = std::string(begun.status().message());
        return {CodeOf(begun.status())};
      });
  if (result.code != ErrorCode::kNone) return refuse(result.code, failed);
  *appended = result.appended;
  answer.base_offset = appended->first_offset;
  answer.log_append_time_ms = AppendTimeOf(batch.header);
  answer.log_start_offset = found.topic->partition(partition.index)->log_start_offset();
  return answer;
}

ListOffsetsResponse Records::ListOffsets(const ListOffsetsRequest& request, int16_t version) {
  ListOffsetsResponse response;
  for (const auto& topic : request.topics) {
    auto& answers = response.topics.emplace_back(ListOffsetsResponse::Topic{topic.name, {}});
    const TopicFinder::Found found = topics_->ByName(topic.name);
    for (const auto& partition : topic.partitions) {
      auto& answer = answers.partitions.emplace_back();
      answer.index = partition.index;
      answer.error_code = found.Check(partition.index);
      if (answer.error_code != ErrorCode::kNone) continue;
      internal::Partition* const of = found.topic->partition(partition.index).get();
      answer.error_code = CheckLeaderEpoch(*of, partition.current_leader_epoch);
      if (answer.error_code == ErrorCode::kNone &&
          !SupportsTimestamp(version, partition.timestamp)) {
        answer.error_code = ErrorCode::kUnsupportedVersion;
      }
      if (answer.error_code != ErrorCode::kNone) continue;
      const int64_t end = request.isolation_level == kReadCommitted ? of->last_stable_offset()
                                                                    : of->high_watermark();
      answer.error_code = CodeOf(LookUp(of, partition.timestamp, end, &answer));
      if (answer.offset >= 0) answer.leader_epoch = of->leader_epoch();
    }
  }
  return response;
}

OffsetForLeaderEpochResponse Records::FindEpochs(const OffsetForLeaderEpochRequest& request) {
  OffsetForLeaderEpochResponse response;
  for (const auto& topic : request.topics) {
    auto& answers =
        response.topics.emplace_back(OffsetForLeaderEpochResponse::Topic{topic.name, {}});
    const TopicFinder::Found found = topics_->ByName(topic.name);
    for (const auto& partition : topic.partitions) {
      auto& answer = answers.partitions.emplace_back();
      answer.index = partition.index;
      answer.error_code = found.Check(partition.index);
      if (answer.error_code != ErrorCode::kNone) continue;
      // An epoch ends where the next one begins, so search for the first record of a later epoch.
      const internal::PartitionOffsets offsets(found.topic, partition.index);
      const internal::Partition* const of = offsets.partition();
      answer.error_code = CheckLeaderEpoch(*of, partition.current_leader_epoch);
      if (answer.error_code != ErrorCode::kNone) continue;
      if (partition.leader_epoch > of->leader_epoch()) continue;
      answer.leader_epoch = partition.leader_epoch;
      const int64_t end = of->high_watermark();
      answer.end_offset = offsets.EndOfEpoch(partition.leader_epoch, end).value_or(end);
    }
  }
  return response;
}

DeleteRecordsResponse Records::DeleteRecords(const DeleteRecordsRequest& request) {
  DeleteRecordsResponse response;
  for (const auto& topic : request.topics) {
    auto& answers = response.topics.emplace_back(DeleteRecordsResponse::Topic{topic.name, {}});
    const TopicFinder::Found found = TopicFinder::ToChange(topics_->ByName(topic.name));
    for (const auto& partition : topic.partitions) {
      auto& answer = answers.partitions.emplace_back();
      answer.index = partition.index;
      answer.error_code = found.Check(partition.index);
      if (answer.error_code != ErrorCode::kNone) continue;
      const auto& of = found.topic->partition(partition.index);
      if (found.topic->config().cleanup_policy == CleanupPolicy::kCompact) {
        // In a compact-only topic, only compaction may delete records.
        answer.error_code = ErrorCode::kPolicyViolation;
        continue;
      }
      const int64_t end = of->high_watermark();
      const int64_t before = partition.offset == kLatest ? end : partition.offset;
      if (before < 0 || before > end) {
        answer.error_code = ErrorCode::kOffsetOutOfRange;
        continue;
      }
      const absl::Status deleted = engine_->Mutate([&](auto& mutations) {
        return mutations.DeleteRecords(*found.topic, partition.index, before);
      });
      answer.error_code = CodeOf(deleted);
      answer.low_watermark = of->log_start_offset();
    }
  }
  return response;
}

InitProducerIdResponse Records::InitProducerId(const InitProducerIdRequest& request,
                                               int16_t version) {
  InitProducerIdResponse response;
  const bool names_half = (request.producer_id == -1) != (request.producer_epoch == -1);
  if (names_half) {
    response.error_code = ErrorCode::kInvalidRequest;
    return response;
  }
  if (request.transactional_id.has_value()) return transactions_->Init(request, version);
  // Always issue a new producer id, because we cannot know whether another producer is using the id
  // in the request.
  response.producer_id = internal::NewProducerId(engine_->options().random);
  response.producer_epoch = 0;
  return response;
}

DescribeProducersResponse Records::DescribeProducers(const DescribeProducersRequest& request) {
  DescribeProducersResponse response;
  for (const auto& topic : request.topics) {
    auto& answers = response.topics.emplace_back();
    answers.name = topic.name;
    const TopicFinder::Found found = topics_->ByName(topic.name);
    for (const int32_t partition : topic.partitions) {
      auto& answer = answers.partitions.emplace_back();
      answer.index = partition;
      answer.error_code = found.Check(partition);
      if (answer.error_code != ErrorCode::kNone) continue;
      answer.active_producers = producers_->Describe(found.topic, partition);
    }
  }
  return response;
}

}  // namespace eventlog::inline v1::kafka
