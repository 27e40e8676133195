// The read positions of a KafkaConsumer, and the committed offsets of its group.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "client/offset_spec.h"
#include "engine/call.h"
#include "fmt/format.h"
#include "kafka_client/error_codes.h"
#include "kafka_client/groups.h"
#include "kafka_client/kafka_consumer.h"
#include "kafka_client/retry.h"
#include "kafka_client/topics.h"

namespace eventlog::inline v1::kafka_client {
namespace {

using internal::MakeError;

constexpr absl::Duration kRetryTimeout = absl::Seconds(10);

absl::Status NoGroup() {
  return MakeError(ErrorReason::kNoGroup, "committed offsets need a consumer with a group");
}

}  // namespace

absl::StatusOr<int64_t> KafkaConsumer::CommittedOrReset(const TopicPartition& partition) {
  if (!has_group()) return NoGroup();
  const TopicPartitionOffset asked = {partition.topic, partition.partition};
  const auto fetch = [&]() -> absl::StatusOr<int64_t> {
    constexpr char kCall[] = "fetching committed offsets";
    const PartitionList list = ListOf({&asked, 1});
    EVENTLOG_RETURN_IF_ERROR(client_->StatusOf(
        rd_kafka_committed(client_->get(), list.get(), kRequestTimeoutMs), kCall));
    EVENTLOG_RETURN_IF_ERROR(client_->StatusOf(list->elems[0].err, kCall));
    return list->elems[0].offset;
  };
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t committed, Retry(*client_, fetch));
  if (committed >= 0) return committed;
  if (options_.auto_offset_reset == AutoOffsetReset::kNone) {
    return MakeError(ErrorReason::kBelowLogStart,
                     fmt::format("{}-{}: there is no committed offset to start from",
                                 partition.topic, partition.partition));
  }
  return Resolve(*client_, partition,
                 internal::StartsAtLatest(options_.auto_offset_reset) ? OffsetSpec::Latest()
                                                                      : OffsetSpec::Earliest());
}

absl::StatusOr<int64_t> KafkaConsumer::Lookup(const TopicPartition& partition,
                                              const OffsetSpec& spec) {
  using internal::OffsetSpecAccess;
  return OffsetSpecAccess::kind(spec) == OffsetSpecAccess::Kind::kCommitted
             ? CommittedOrReset(partition)
             : Resolve(*client_, partition, spec);
}

absl::Status KafkaConsumer::MoveTo(PartitionStates::iterator state, int64_t offset) {
  std::erase_if(arrived_, [state](const Arrived& arrived) { return arrived.state == state; });
  const TopicPartitionOffset to = {state->first.topic, state->first.partition, offset};
  const absl::Duration deadline = Now() + kRetryTimeout;
  while (true) {
    const PartitionList list = ListOf({&to, 1});
    // This waits only for librdkafka's own thread. Before 2.1, a timeout counts as microseconds.
    rd_kafka_error_t* const error =
        rd_kafka_seek_partitions(client_->get(), list.get(), /*timeout_ms=*/-1);
    EVENTLOG_RETURN_IF_ERROR(client_->StatusOf(error, "seeking"));
    const rd_kafka_resp_err_t moved = list->elems[0].err;
    if (moved == RD_KAFKA_RESP_ERR__STATE && stops()) {
      EVENTLOG_RETURN_IF_ERROR(Reassign(to));  // the partition may have stopped
      break;
    }
    // A seek fails right after an assignment, until librdkafka starts fetching the partition.
    if (moved != RD_KAFKA_RESP_ERR__STATE || Now() >= deadline) {
      EVENTLOG_RETURN_IF_ERROR(client_->StatusOf(moved, "seeking"));
      break;
    }
    rd_kafka_poll(client_->get(), kPollIntervalMs);
  }
  state->second.position = offset;
  state->second.end.reset();
  state->second.stopped = false;
  return absl::OkStatus();
}

absl::Status KafkaConsumer::RestartStoppedPartitions() {
  std::vector<TopicPartitionOffset> moved;
  internal::Losses losses;
  const auto restart = [&](PartitionStates::iterator state) -> absl::Status {
    const TopicPartition& partition = state->first;
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t position, Position(partition));
    const absl::Status valid = Lookup(partition, OffsetSpec::At(position)).status();
    const int64_t nearest = ActualOffset(valid).value_or(position);
    if (ReasonOf(valid) == ErrorReason::kBeyondHighWatermark) {
      return internal::WithActualOffset(
          MakeError(ErrorReason::kLogTruncated, std::string(valid.message())), nearest);
    }
    const bool skips = nearest > position && internal::ReportsLosses(options_.auto_offset_reset);
    if (!skips) EVENTLOG_RETURN_IF_ERROR(valid);
    EVENTLOG_RETURN_IF_ERROR(MoveTo(state, nearest));
    if (!skips) return absl::OkStatus();
    losses.AddRecords(partition, position, nearest);
    moved.push_back({partition.topic, partition.partition, nearest});
    return absl::OkStatus();
  };
  absl::Status status;
  for (auto state = assigned_.begin(); status.ok() && state != assigned_.end(); ++state) {
    if (state->second.stopped && !state->second.paused) status = restart(state);
  }
  if (moved.empty()) return status;
  // If the commit fails, the loss is reported again after a restart.
  if (has_group()) Commit(moved).IgnoreError();
  return losses.Report(options_.group);
}

absl::Status KafkaConsumer::SeekAll(const OffsetSpec& to) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  std::vector<int64_t> offsets;
  for (const auto& [partition, state] : assigned_) {
    EVENTLOG_ASSIGN_OR_RETURN(offsets.emplace_back(), Lookup(partition, to));
  }
  auto offset = offsets.begin();
  for (auto state = assigned_.begin(); state != assigned_.end(); ++state, ++offset) {
    EVENTLOG_RETURN_IF_ERROR(MoveTo(state, *offset));
  }
  return absl::OkStatus();
}

absl::Status KafkaConsumer::Seek(const TopicPartition& partition, const OffsetSpec& to) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto state, Find(partition));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, Lookup(partition, to));
  return MoveTo(state, offset);
}

absl::Status KafkaConsumer::SeekTo(absl::Span<const TopicPartitionOffset> offsets) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  for (const TopicPartitionOffset& offset : offsets) {
    const TopicPartition partition = {offset.topic, offset.partition};
    EVENTLOG_RETURN_IF_ERROR(Find(partition).status());
    EVENTLOG_RETURN_IF_ERROR(Lookup(partition, OffsetSpec::At(offset.offset)).status());
  }
  for (const TopicPartitionOffset& offset : offsets) {
    EVENTLOG_RETURN_IF_ERROR(
        MoveTo(assigned_.find({offset.topic, offset.partition}), offset.offset));
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> KafkaConsumer::Position(const TopicPartition& partition) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto state, Find(partition));
  if (state->second.position.has_value()) return *state->second.position;
  return CommittedOrReset(partition);
}

absl::StatusOr<std::vector<TopicPartitionOffset>> KafkaConsumer::ListOffsets(
    const OffsetSpec& spec) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  std::vector<TopicPartitionOffset> offsets;
  for (const auto& [partition, state] : assigned_) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t offset, Lookup(partition, spec));
    offsets.push_back({partition.topic, partition.partition, offset});
  }
  return offsets;
}

absl::StatusOr<int64_t> KafkaConsumer::Lag() {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  int64_t lag = 0;
  for (const auto& [partition, state] : assigned_) {
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t position, Position(partition));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t latest, Lookup(partition, OffsetSpec::Latest()));
    lag += std::max<int64_t>(state.until.value_or(latest) - position, 0);
  }
  return lag;
}

absl::Status KafkaConsumer::CommitWhenDue() {
  if (!uncommitted_ || Now() < next_commit_) return absl::OkStatus();
  // Schedule the next auto-commit even if this one fails. Otherwise every poll would retry the
  // commit and fail instead of returning records.
  next_commit_ = Now() + options_.auto_commit_interval;
  return CommitPositions();
}

absl::Status KafkaConsumer::CommitPositions() {
  std::vector<TopicPartitionOffset> offsets;
  for (const auto& [partition, state] : assigned_) {
    if (state.position.has_value()) {
      offsets.push_back({partition.topic, partition.partition, *state.position});
    }
  }
  EVENTLOG_RETURN_IF_ERROR(Commit(offsets));
  uncommitted_ = false;
  return absl::OkStatus();
}

absl::Status KafkaConsumer::Commit(absl::Span<const TopicPartitionOffset> offsets) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  if (!has_group()) return NoGroup();
  if (offsets.empty()) return absl::OkStatus();
  for (const TopicPartitionOffset& offset : offsets) {
    if (offset.offset >= 0) continue;
    return MakeError(ErrorReason::kBelowLogStart, "a committed offset must not be negative");
  }
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
  const auto commit = [&] {
    const PartitionList list = ListOf(offsets);
    error = rd_kafka_commit(client_->get(), list.get(), /*async=*/0);
    for (int i = 0; i < list->cnt && error == RD_KAFKA_RESP_ERR_NO_ERROR; ++i) {
      error = list->elems[i].err;
    }
    return client_->StatusOf(error, "committing offsets");
  };
  // This also waits for a rebalance, which completes even without a call of Poll.
  absl::Status committed = Retry(*client_, commit, kRetryTimeout);
  if (error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
    EVENTLOG_RETURN_IF_ERROR(CheckCommittedPartitionsExist(*client_, offsets));
  }
  return WithReason(error, std::move(committed));
}

absl::StatusOr<std::vector<TopicPartitionOffset>> KafkaConsumer::Committed() {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  if (!has_group()) return NoGroup();
  EVENTLOG_ASSIGN_OR_RETURN(auto committed,
                            RemoteCommittedOffsets(session_->group_client(), options_.group));
  std::erase_if(committed, [this](const TopicPartitionOffset& offset) {
    return !assigned_.contains({offset.topic, offset.partition});
  });
  return committed;
}

ConsumerGroupMetadata KafkaConsumer::GroupMetadata() {
  if (closed_ || !is_member()) return {options_.group, -1, ""};
  const Owned<rd_kafka_consumer_group_metadata_t, rd_kafka_consumer_group_metadata_destroy> member(
      rd_kafka_consumer_group_metadata(client_->get()));
  void* bytes = nullptr;
  std::size_t size = 0;
  rd_kafka_error_destroy(rd_kafka_consumer_group_metadata_write(member.get(), &bytes, &size));
  const std::unique_ptr<void, decltype(&free)> owner(bytes, &free);
  // The member ID field carries librdkafka's serialized group metadata, which TransactionalProducer
  // deserializes.
  return {options_.group, 0, std::string(static_cast<const char*>(bytes), size)};
}

}  // namespace eventlog::inline v1::kafka_client
