// Partition assignment of a KafkaConsumer. A group member gets its partitions from the group; a
// consumer without a group reads all partitions of its topics.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"
#include "kafka_client/groups.h"
#include "kafka_client/kafka_cluster.h"
#include "kafka_client/kafka_consumer.h"
#include "kafka_client/topics.h"

namespace eventlog::inline v1::kafka_client {
namespace {

constexpr absl::Duration kSubscriptionInterval = absl::Seconds(10);
constexpr absl::Duration kJoinTimeout = absl::Seconds(60);  // exceeds the session timeout
constexpr absl::Duration kLeaveTimeout = absl::Seconds(5);

std::vector<TopicPartition> PartitionsOf(const rd_kafka_topic_partition_list_t* list) {
  std::vector<TopicPartition> partitions;
  for (int i = 0; list != nullptr && i < list->cnt; ++i) {
    partitions.push_back({list->elems[i].topic, list->elems[i].partition});
  }
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

PartitionList PartitionListOf(const std::vector<TopicPartition>& partitions) {
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(partitions.size())));
  for (const TopicPartition& each : partitions) {
    rd_kafka_topic_partition_list_add(list.get(), each.topic.c_str(), each.partition);
  }
  return list;
}

}  // namespace

absl::Status KafkaConsumer::UpdateSubscription(bool is_first) {
  next_subscription_update_ = absl::InfiniteDuration();
  if (!is_first && (options_.topics.empty() || options_.until.has_value())) return absl::OkStatus();
  if (!is_first && is_member() && !subscription_.has_patterns()) return absl::OkStatus();
  next_subscription_update_ = Now() + kSubscriptionInterval;
  EVENTLOG_ASSIGN_OR_RETURN(const auto counts, CountPartitions(*client_));
  for (const std::string& name : subscription_.names()) {
    const auto found = counts.find(name);
    if (found != counts.end() && found->second > 0) continue;
    return internal::MakeError(ErrorReason::kUnknownTopic,
                               fmt::format("there is no topic {}", name));
  }
  std::vector<std::string> topics;
  std::vector<TopicPartition> added;
  for (const auto& [topic, count] : counts) {
    if (!subscription_.Includes(topic)) continue;
    topics.push_back(topic);
    for (int32_t i = 0; i < count; ++i) {
      if (!assigned_.contains({topic, i})) added.push_back({topic, i});
    }
  }
  if (!is_member()) {
    const OffsetSpec from = !is_first ? OffsetSpec::Earliest() : StartWithoutGroup();
    return Add(added, &from);
  }
  if (topics == subscribed_) return absl::OkStatus();
  subscribed_ = topics;
  const PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(topics.size())));
  for (const std::string& topic : topics) {
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), RD_KAFKA_PARTITION_UA);
  }
  return client_->StatusOf(rd_kafka_subscribe(client_->get(), list.get()), "joining the group");
}

OffsetSpec KafkaConsumer::StartWithoutGroup() const {
  return options_.from.value_or(internal::StartsAtLatest(options_.auto_offset_reset)
                                    ? OffsetSpec::Latest()
                                    : OffsetSpec::Earliest());
}

absl::Status KafkaConsumer::AwaitGroup() {
  if (subscribed_.empty()) return absl::OkStatus();
  const absl::Duration deadline = Now() + kJoinTimeout;
  while (!has_joined_ && failure_.ok() && session_->is_open()) {
    if (Now() >= deadline) {
      return client_->StatusOf(RD_KAFKA_RESP_ERR__TIMED_OUT, "joining the group");
    }
    TakeEvent(absl::Milliseconds(kPollIntervalMs));
  }
  EVENTLOG_RETURN_IF_ERROR(std::exchange(failure_, absl::OkStatus()));
  if (options_.assignor != Assignor::kExclusive) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto counts, CountPartitions(*client_));
  int64_t expected = 0;
  for (const std::string& topic : subscribed_)
    expected += counts.contains(topic) ? counts.at(topic) : 0;
  if (static_cast<int64_t>(assigned_.size()) >= expected) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kGroupActive,
                             fmt::format("cannot get exclusive access to the partitions: group {} "
                                         "has other consumers, which share its partitions",
                                         options_.group));
}

void KafkaConsumer::OnRebalance(rd_kafka_event_t* event) {
  rd_kafka_topic_partition_list_t* const list = rd_kafka_event_topic_partition_list(event);
  if (rd_kafka_event_error(event) != RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
    revoked_ = PartitionsOf(list);
    if (revoked_.empty()) Release();
    return;
  }
  has_joined_ = true;
  // Query the rebalance protocol now and cache it, because librdkafka no longer reports it while
  // the consumer is leaving the group.
  is_cooperative_ = std::string_view(rd_kafka_rebalance_protocol(client_->get())) != "EAGER";
  for (TopicPartition& partition : PartitionsOf(list)) assigned_[std::move(partition)] = {};
  for (int i = 0; resolves_start() && !closed_ && i < list->cnt; ++i) {
    const TopicPartition partition = {list->elems[i].topic, list->elems[i].partition};
    const auto start = CommittedOrReset(partition);
    if (!start.ok()) break;  // the rebalance must complete, and librdkafka retries the lookups
    assigned_[partition].position = list->elems[i].offset = *start;
  }
  if (is_cooperative_) {
    rd_kafka_error_destroy(rd_kafka_incremental_assign(client_->get(), list));
  } else {
    rd_kafka_assign(client_->get(), list);
  }
}

void KafkaConsumer::Release() {
  has_reported_revoked_ = false;
  if (is_cooperative_) {
    rd_kafka_error_destroy(
        rd_kafka_incremental_unassign(client_->get(), PartitionListOf(revoked_).get()));
  } else {
    rd_kafka_assign(client_->get(), nullptr);
  }
  for (const TopicPartition& partition : std::exchange(revoked_, {})) Forget(partition);
}

void KafkaConsumer::Forget(const TopicPartition& partition) {
  const auto state = assigned_.find(partition);
  if (state == assigned_.end()) return;
  std::erase_if(arrived_, [state](const Arrived& arrived) { return arrived.state == state; });
  // librdkafka would keep the partition paused when it is assigned again.
  if (state->second.paused) {
    rd_kafka_resume_partitions(client_->get(), PartitionListOf({partition}).get());
  }
  assigned_.erase(state);
}

void KafkaConsumer::LeaveGroup() {
  const absl::Duration deadline = Now() + kLeaveTimeout;
  const auto serve = [&] {
    TakeEvent(absl::Milliseconds(kPollIntervalMs));
    if (!revoked_.empty()) Release();
    return Now() < deadline;
  };
  // A static member (group.instance.id) keeps its assignment when it closes, unless it unsubscribes
  // first.
  rd_kafka_unsubscribe(client_->get());
  while (serve()) {
    const std::unique_ptr<char, decltype(&free)> member(rd_kafka_memberid(client_->get()), &free);
    if (member == nullptr || *member == '\0') break;
  }
  rd_kafka_error_destroy(rd_kafka_consumer_close_queue(client_->get(), queue_.get()));
  while (rd_kafka_consumer_closed(client_->get()) == 0 && serve()) {
  }
  AwaitFetches();
}

// Waits for outstanding fetches. If a fetch response arrives during rd_kafka_destroy, after
// rd_kafka_consumer_close, librdkafka hangs forever. Seen with 2.0.2 and 2.8, and fixed in 2.10.
void KafkaConsumer::AwaitFetches() {
  constexpr int kFixedVersion = 0x020a0000;
  if (rd_kafka_version() >= kFixedVersion) return;
  const absl::Duration end =
      Now() + absl::Milliseconds(client_->ConfigOf("fetch.wait.max.ms") + kPollIntervalMs);
  while (Now() < end) static_cast<void>(Event(rd_kafka_queue_poll(queue_.get(), kPollIntervalMs)));
}

absl::Status KafkaConsumer::Add(const std::vector<TopicPartition>& partitions,
                                const OffsetSpec* from) {
  if (partitions.empty()) return absl::OkStatus();
  const PartitionList list = PartitionListOf(partitions);
  PartitionStates added;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    PartitionState& state = added[partitions[i]];
    if (options_.until.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(state.until, Lookup(partitions[i], *options_.until));
    }
    if (from == nullptr) continue;
    EVENTLOG_ASSIGN_OR_RETURN(state.position, Lookup(partitions[i], *from));
    list->elems[i].offset = *state.position;
  }
  rd_kafka_error_t* const error = rd_kafka_incremental_assign(client_->get(), list.get());
  EVENTLOG_RETURN_IF_ERROR(client_->StatusOf(error, "assigning partitions"));
  assigned_.merge(added);
  return absl::OkStatus();
}

absl::Status KafkaConsumer::Remove(const std::vector<TopicPartition>& partitions) {
  if (partitions.empty()) return absl::OkStatus();
  rd_kafka_error_t* const error =
      rd_kafka_incremental_unassign(client_->get(), PartitionListOf(partitions).get());
  EVENTLOG_RETURN_IF_ERROR(client_->StatusOf(error, "unassigning partitions"));
  for (const TopicPartition& partition : partitions) Forget(partition);
  return absl::OkStatus();
}

absl::Status KafkaConsumer::Reassign(const TopicPartitionOffset& to) {
  constexpr char kWhat[] = "seeking";
  const PartitionList list = ListOf({&to, 1});
  if (is_cooperative_) {
    EVENTLOG_RETURN_IF_ERROR(
        client_->StatusOf(rd_kafka_incremental_unassign(client_->get(), list.get()), kWhat));
    return client_->StatusOf(rd_kafka_incremental_assign(client_->get(), list.get()), kWhat);
  }
  // The eager protocol can only replace the whole assignment.
  arrived_.clear();
  for (const auto& [other, state] : assigned_) {
    if (other == TopicPartition{to.topic, to.partition}) continue;
    rd_kafka_topic_partition_list_add(list.get(), other.topic.c_str(), other.partition)->offset =
        state.position.value_or(RD_KAFKA_OFFSET_INVALID);
  }
  return client_->StatusOf(rd_kafka_assign(client_->get(), list.get()), kWhat);
}

absl::Status KafkaConsumer::Assign(std::vector<TopicPartition> partitions) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  if (!options_.topics.empty()) {
    return internal::MakeError(absl::StatusCode::kFailedPrecondition,
                               "cannot assign partitions to a consumer that subscribes to topics "
                               "(ConsumerOptions::topics)");
  }
  std::sort(partitions.begin(), partitions.end());
  if (const auto twice = std::adjacent_find(partitions.begin(), partitions.end());
      twice != partitions.end()) {
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        fmt::format("partition {}-{} is listed twice", twice->topic, twice->partition));
  }
  EVENTLOG_RETURN_IF_ERROR(CheckPartitionsExist(*client_, partitions));
  std::vector<TopicPartition> added;
  for (const TopicPartition& partition : partitions) {
    if (!assigned_.contains(partition)) added.push_back(partition);
  }
  std::vector<TopicPartition> removed;
  for (const auto& [partition, state] : assigned_) {
    if (!std::binary_search(partitions.begin(), partitions.end(), partition)) {
      removed.push_back(partition);
    }
  }
  if (uncommitted_ && options_.auto_commit_interval != absl::InfiniteDuration()) {
    EVENTLOG_RETURN_IF_ERROR(CommitPositions());
  }
  const OffsetSpec from = has_group() ? OffsetSpec::Committed() : StartWithoutGroup();
  EVENTLOG_RETURN_IF_ERROR(Add(added, resolves_start() ? &from : nullptr));
  return Remove(removed);
}

std::vector<TopicPartition> KafkaConsumer::Assignment() {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, state] : assigned_) partitions.push_back(partition);
  return partitions;
}

absl::StatusOr<KafkaConsumer::PartitionStates::iterator> KafkaConsumer::Find(
    const TopicPartition& partition) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  const auto state = assigned_.find(partition);
  if (state != assigned_.end()) return state;
  return internal::MakeError(
      ErrorReason::kUnknownPartition,
      fmt::format("{}-{} is not assigned to this consumer", partition.topic, partition.partition));
}

absl::Status KafkaConsumer::SetPaused(absl::Span<const TopicPartition> partitions, bool paused) {
  for (const TopicPartition& partition : partitions) {
    EVENTLOG_RETURN_IF_ERROR(Find(partition).status());
  }
  const PartitionList list = PartitionListOf(std::vector(partitions.begin(), partitions.end()));
  EVENTLOG_RETURN_IF_ERROR(
      client_->StatusOf(paused ? rd_kafka_pause_partitions(client_->get(), list.get())
                               : rd_kafka_resume_partitions(client_->get(), list.get()),
                        "pausing partitions"));
  for (const TopicPartition& partition : partitions) {
    const auto state = assigned_.find(partition);
    const bool was_paused = std::exchange(state->second.paused, paused);
    if (!was_paused || paused || !state->second.position.has_value()) continue;
    EVENTLOG_RETURN_IF_ERROR(MoveTo(state, *state->second.position));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::kafka_client
