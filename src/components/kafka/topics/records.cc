#include "kafka/topics/records.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/time/time.h"
#include "base/error.h"
#include "client/partition_offsets.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "format/record.h"
#include "format/record_views.h"
#include "kafka/protocol/batch.h"
#include "kafka/topics/topic_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

using internal::TopicState;

constexpr int64_t kLatest = -1;
constexpr int64_t kEarliest = -2;
constexpr int64_t kMaxTimestamp = -3;
constexpr int64_t kEarliestLocal = -4;  // as the earliest: nothing is stored elsewhere
constexpr int64_t kLatestTiered = -5;
constexpr int64_t kEarliestPendingUpload = -6;

// Whether ListOffsets takes this time in this version. No client can ask for a time before 1970:
// such numbers have a meaning of their own, or none.
bool KnowsTime(int16_t version, int64_t timestamp) {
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

// Why a batch is refused.
struct BatchRefusal {
  std::string why = {};
  std::vector<ProduceResponse::RecordError> records = {};  // because of these
};

// Refuses a batch because of its records, and names those: the client takes them out and sends the
// others again. `check` returns what is wrong with one.
template <typename Check>
ErrorCode CheckRecords(const ClientBatch& batch, ErrorCode code, const Check& check,
                       BatchRefusal* refusal) {
  constexpr std::size_t kMostNamed = 1000;  // to a client they are all wrong if there are more
  const std::vector<ProducerRecord> records =
      internal::ToProducerRecords(batch.records, batch.header.base_timestamp_ms);
  for (std::size_t i = 0; i < records.size(); ++i) {
    const absl::Status checked = check(records[i]);
    if (checked.ok()) continue;
    refusal->records.push_back({static_cast<int32_t>(i), std::string(checked.message())});
    if (refusal->records.size() == kMostNamed) break;
  }
  if (refusal->records.empty()) return ErrorCode::kNone;
  refusal->why = *refusal->records.front().message;
  return code;
}

// Decodes what a client has sent for a partition, and checks it against the topic's configs.
ErrorCode TakeBatch(const TopicState& topic, int32_t partition, std::string_view sent,
                    ClientBatch* batch, BatchRefusal* refusal) {
  const BatchRules rules = BatchRulesOf(topic.config());
  if (static_cast<int64_t>(sent.size()) > rules.max_bytes) {
    refusal->why = fmt::format("the batch has {} bytes, max.message.bytes is {}", sent.size(),
                               rules.max_bytes);
    return ErrorCode::kMessageTooLarge;
  }
  const int64_t most = std::min(topic.engine()->options().max_write_bytes, rules.max_decompressed);
  const int64_t now_ms = topic.engine()->log_time().Now().wall_ms;
  ErrorCode code =
      DecodeClientBatch(sent, static_cast<std::size_t>(most), now_ms, batch, &refusal->why);
  if (code != ErrorCode::kNone) return code;
  // To Kafka a record without a key in a compacted topic is an invalid record. Compressed records
  // may be larger than those of the process: max.message.bytes is about what was sent.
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
        "the timestamp is further from the clock than the topic allows");
  };
  return CheckRecords(*batch, ErrorCode::kInvalidTimestamp, check_time, refusal);
}

absl::StatusOr<int64_t> Append(TopicState* topic, int32_t partition, const ClientBatch& batch) {
  // Other clients need this thread, and this one tries again by itself.
  EVENTLOG_RETURN_IF_ERROR(topic->engine()->AwaitReplicas(*topic, /*patient=*/false));
  return topic->engine()->AppendEncoded(*topic, partition,
                                        {batch.header, batch.body, batch.records, batch.pin},
                                        topic->engine()->log_time().Now());
}

// The largest timestamp that a record has. The partition must have records.
absl::StatusOr<int64_t> LargestTimestamp(internal::Partition* partition, int64_t end) {
  int64_t has = INT64_MIN;  // some record is as new as this, and none is as new as `none`
  int64_t none = INT64_MAX;
  while (has + 1 < none) {
    const int64_t middle = std::midpoint(has, none);
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, partition->OffsetForTimestamp(middle));
    (offset < end ? has : none) = middle;
  }
  return has;
}

// `end`: of the records that the client may see.
absl::Status LookUp(internal::Partition* partition, int64_t wanted, int64_t end,
                    ListOffsetsResponse::Partition* found) {
  const int64_t start = partition->log_start_offset();
  if (wanted < kEarliestLocal) return absl::OkStatus();  // about what is stored elsewhere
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
  if (offset >= end) return absl::OkStatus();  // none: the answer stays at −1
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

}  // namespace

ProduceResponse Records::Produce(const ProduceRequest& request, int16_t version,
                                 const std::shared_ptr<const void>& pin) {
  ProduceResponse response;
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
      answers.partitions.push_back(
          ProduceTo(found, partition, {request.transactional_id, version, pin}));
    }
  }
  return response;
}

void Records::NoteRefused(const ProduceRequest& request) {
  for (const auto& topic : request.topics) {
    const TopicFinder::Found found = topics_->Find(topic);
    for (const auto& partition : topic.partitions) {
      ClientBatch batch;
      BatchRefusal refusal;
      const bool is_good =
          found.Check(partition.index) == ErrorCode::kNone && partition.records.has_value() &&
          TakeBatch(*found.topic, partition.index, partition.records->bytes, &batch, &refusal) ==
              ErrorCode::kNone;
      if (!is_good) continue;
      // Whatever the client is told: its next batch has this sequence, or a new epoch.
      producers_->Append(found.topic, partition.index, batch.header, /*begins_at_zero=*/false, [] {
        return Producers::Result{ErrorCode::kNotLeaderOrFollower, -1};
      });
    }
  }
}

ProduceResponse::Partition Records::ProduceTo(const TopicFinder::Found& found,
                                              const ProduceRequest::Partition& partition,
                                              const Sender& sender) {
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
  if (!partition.records.has_value()) return refuse(ErrorCode::kInvalidRecord, "no records");
  ClientBatch batch;
  batch.pin = sender.pin;
  BatchRefusal refusal;
  const ErrorCode code =
      TakeBatch(*found.topic, partition.index, partition.records->bytes, &batch, &refusal);
  if (code != ErrorCode::kNone) {
    answer.record_errors = std::move(refusal.records);
    return refuse(code, refusal.why);
  }
  const bool is_transactional = (batch.header.attributes & internal::kTransactional) != 0;
  if (is_transactional && !sender.transactional_id.has_value()) {
    return refuse(ErrorCode::kTransactionalIdAuthorizationFailed, "there is no transactional id");
  }
  std::string failed;
  const bool begins_at_zero = is_transactional && sender.version >= kProduceAdds;
  const Producers::Result result = producers_->Append(
      found.topic, partition.index, batch.header, begins_at_zero, [&]() -> Producers::Result {
        if (is_transactional) {
          const ErrorCode admitted =
              transactions_->Admit(*sender.transactional_id, batch.header.writer,
                                   {*found.topic->name(), partition.index}, sender.version);
          if (admitted != ErrorCode::kNone) return {admitted, -1};
        }
        const auto offset = Append(found.topic.get(), partition.index, batch);
        if (offset.ok()) return {ErrorCode::kNone, *offset};
        failed = std::string(offset.status().message());
        // A time-out that names an offset: the records are there, but on no other replica.
        return {CodeOf(offset.status()), ActualOffset(offset.status()).value_or(-1)};
      });
  if (result.code != ErrorCode::kNone) return refuse(result.code, failed);
  answer.base_offset = result.first_offset;
  if ((batch.header.attributes & internal::kAppendTime) != 0) {
    answer.log_append_time_ms = batch.header.max_timestamp_ms;
  }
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
      if (answer.error_code == ErrorCode::kNone && !KnowsTime(version, partition.timestamp)) {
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
      // The end of an epoch is where the next one begins, so a record of a later epoch is looked
      // for.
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
        answer.error_code = ErrorCode::kPolicyViolation;  // nothing else deletes its records
        continue;
      }
      const int64_t end = of->high_watermark();
      const int64_t before = partition.offset == kLatest ? end : partition.offset;
      if (before < 0 || before > end) {
        answer.error_code = ErrorCode::kOffsetOutOfRange;
        continue;
      }
      absl::Status deleted = engine_->DeleteRecords(of, before);
      if (deleted.ok()) deleted = engine_->eraser()->EraseDeletedSegments(*of);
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
  // Whatever it names: nobody knows that another one does not have that id.
  response.producer_id = Producers::NewId(engine_->options().random);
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
