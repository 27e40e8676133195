// Which partitions a KafkaConsumer reads: those that its group gives it, or all of its topics.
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

constexpr absl::Duration kBetweenFollows = absl::Seconds(10);
constexpr absl::Duration kMostToJoin = absl::Seconds(60);  // longer than a member may be missing
constexpr absl::Duration kMostToLeave = absl::Seconds(5);

std::vector<TopicPartition> PartitionsOf(const rd_kafka_topic_partition_list_t* list) {
  std::vector<TopicPartition> partitions;
  for (int i = 0; list != nullptr && i < list->cnt; ++i) {
    partitions.push_back({list->elems[i].topic, list->elems[i].partition});
  }
  std::sort(partitions.begin(), partitions.end());
  return partitions;
}

PartitionList ListOf(const std::vector<TopicPartition>& partitions) {
  PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(partitions.size())));
  for (const TopicPartition& each : partitions) {
    rd_kafka_topic_partition_list_add(list.get(), each.topic.c_str(), each.partition);
  }
  return list;
}

}  // namespace

absl::Status KafkaConsumer::Follow(bool is_first) {
  next_follow_ = absl::InfiniteDuration();
  if (!is_first && (options_.topics.empty() || options_.until.has_value())) return absl::OkStatus();
  if (!is_first && is_member() && !subscription_.has_patterns()) return absl::OkStatus();
  next_follow_ = Now() + kBetweenFollows;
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
      if (!places_.contains({topic, i})) added.push_back({topic, i});
    }
  }
  if (!is_member()) {
    const OffsetSpec from = !is_first ? OffsetSpec::Earliest() : StartWithoutGroup();
    return Add(added, &from);
  }
  if (topics == followed_) return absl::OkStatus();
  followed_ = topics;
  const PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(topics.size())));
  for (const std::string& topic : topics) {
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), RD_KAFKA_PARTITION_UA);
  }
  return client_->StatusOf(rd_kafka_subscribe(client_->get(), list.get()), "joining the group");
}

OffsetSpec KafkaConsumer::StartWithoutGroup() const {
  return options_.from.value_or(options_.auto_offset_reset == AutoOffsetReset::kLatest
                                    ? OffsetSpec::Latest()
                                    : OffsetSpec::Earliest());
}

absl::Status KafkaConsumer::AwaitGroup() {
  if (followed_.empty()) return absl::OkStatus();
  const absl::Duration deadline = Now() + kMostToJoin;
  while (!has_joined_ && failure_.ok() && session_->is_open()) {
    if (Now() >= deadline) {
      return client_->StatusOf(RD_KAFKA_RESP_ERR__TIMED_OUT, "joining the group");
    }
    TakeEvent(absl::Milliseconds(kMomentMs));
  }
  EVENTLOG_RETURN_IF_ERROR(std::exchange(failure_, absl::OkStatus()));
  if (options_.assignor != Assignor::kExclusive) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto counts, CountPartitions(*client_));
  int64_t expected = 0;
  for (const std::string& topic : followed_)
    expected += counts.contains(topic) ? counts.at(topic) : 0;
  if (static_cast<int64_t>(places_.size()) >= expected) return absl::OkStatus();
  return internal::MakeError(
      ErrorReason::kGroupActive,
      fmt::format("group {} has other consumers, which share its partitions", options_.group));
}

void KafkaConsumer::OnRebalance(rd_kafka_event_t* event) {
  const rd_kafka_topic_partition_list_t* const list = rd_kafka_event_topic_partition_list(event);
  if (rd_kafka_event_error(event) != RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
    revoked_ = PartitionsOf(list);
    if (revoked_.empty()) Release();
    return;
  }
  has_joined_ = true;
  // Asked here, because a member that leaves has none any more.
  is_cooperative_ = std::string_view(rd_kafka_rebalance_protocol(client_->get())) != "EAGER";
  for (TopicPartition& partition : PartitionsOf(list)) places_[std::move(partition)] = {};
  if (is_cooperative_) {
    rd_kafka_error_destroy(rd_kafka_incremental_assign(client_->get(), list));
  } else {
    rd_kafka_assign(client_->get(), list);
  }
}

void KafkaConsumer::Release() {
  has_named_revoked_ = false;
  if (is_cooperative_) {
    rd_kafka_error_destroy(rd_kafka_incremental_unassign(client_->get(), ListOf(revoked_).get()));
  } else {
    rd_kafka_assign(client_->get(), nullptr);
  }
  for (const TopicPartition& partition : std::exchange(revoked_, {})) Forget(partition);
}

void KafkaConsumer::Forget(const TopicPartition& partition) {
  const auto place = places_.find(partition);
  if (place == places_.end()) return;
  std::erase_if(arrived_, [place](const Arrived& arrived) { return arrived.place == place; });
  places_.erase(place);
}

void KafkaConsumer::LeaveGroup() {
  const absl::Duration deadline = Now() + kMostToLeave;
  const auto serve = [&] {
    TakeEvent(absl::Milliseconds(kMomentMs));
    if (!revoked_.empty()) Release();
    return Now() < deadline;
  };
  // A member with a group.instance.id keeps its place when it closes, but not when it follows
  // nothing any more.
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

// If the cluster answers a fetch while rd_kafka_destroy runs behind rd_kafka_consumer_close, that
// waits for ever: seen with librdkafka 2.0.2 and 2.8. Its version 2.10 has mended that.
void KafkaConsumer::AwaitFetches() {
  constexpr int kMended = 0x020a0000;
  if (rd_kafka_version() >= kMended) return;
  const absl::Duration end =
      Now() + absl::Milliseconds(client_->ConfigOf("fetch.wait.max.ms") + kMomentMs);
  while (Now() < end) static_cast<void>(Event(rd_kafka_queue_poll(queue_.get(), kMomentMs)));
}

absl::Status KafkaConsumer::Add(const std::vector<TopicPartition>& partitions,
                                const OffsetSpec* from) {
  if (partitions.empty()) return absl::OkStatus();
  const PartitionList list = ListOf(partitions);
  Places added;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    Place& place = added[partitions[i]];
    if (options_.until.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(place.until, Lookup(partitions[i], *options_.until));
    }
    if (from == nullptr) continue;
    EVENTLOG_ASSIGN_OR_RETURN(place.position, Lookup(partitions[i], *from));
    list->elems[i].offset = *place.position;
  }
  rd_kafka_error_t* const error = rd_kafka_incremental_assign(client_->get(), list.get());
  EVENTLOG_RETURN_IF_ERROR(client_->StatusOf(error, "assigning partitions"));
  places_.merge(added);
  return absl::OkStatus();
}

absl::Status KafkaConsumer::Remove(const std::vector<TopicPartition>& partitions) {
  if (partitions.empty()) return absl::OkStatus();
  rd_kafka_error_t* const error =
      rd_kafka_incremental_unassign(client_->get(), ListOf(partitions).get());
  EVENTLOG_RETURN_IF_ERROR(client_->StatusOf(error, "giving partitions back"));
  for (const TopicPartition& partition : partitions) Forget(partition);
  return absl::OkStatus();
}

absl::Status KafkaConsumer::Assign(std::vector<TopicPartition> partitions) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  if (!options_.topics.empty()) {
    return internal::MakeError(absl::StatusCode::kFailedPrecondition,
                               "a consumer that was created with topics cannot be assigned others");
  }
  std::sort(partitions.begin(), partitions.end());
  if (const auto twice = std::adjacent_find(partitions.begin(), partitions.end());
      twice != partitions.end()) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               fmt::format("{}-{} is given twice", twice->topic, twice->partition));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const auto counts, CountPartitions(*client_));
  std::vector<TopicPartition> added;
  for (const TopicPartition& partition : partitions) {
    const auto found = counts.find(partition.topic);
    if (found == counts.end() || partition.partition < 0 || partition.partition >= found->second) {
      return internal::MakeError(
          found == counts.end() ? ErrorReason::kUnknownTopic : ErrorReason::kUnknownPartition,
          fmt::format("there is no {}-{}", partition.topic, partition.partition));
    }
    if (!places_.contains(partition)) added.push_back(partition);
  }
  std::vector<TopicPartition> removed;
  for (const auto& [partition, place] : places_) {
    if (!std::binary_search(partitions.begin(), partitions.end(), partition)) {
      removed.push_back(partition);
    }
  }
  if (uncommitted_ && options_.auto_commit_interval != absl::InfiniteDuration()) {
    EVENTLOG_RETURN_IF_ERROR(CommitPositions());
  }
  const OffsetSpec from = StartWithoutGroup();
  EVENTLOG_RETURN_IF_ERROR(Add(added, has_group() ? nullptr : &from));
  return Remove(removed);
}

std::vector<TopicPartition> KafkaConsumer::Assignment() {
  std::vector<TopicPartition> partitions;
  for (const auto& [partition, place] : places_) partitions.push_back(partition);
  return partitions;
}

absl::StatusOr<KafkaConsumer::Places::iterator> KafkaConsumer::Find(
    const TopicPartition& partition) {
  EVENTLOG_RETURN_IF_ERROR(CheckOpen());
  const auto place = places_.find(partition);
  if (place != places_.end()) return place;
  return internal::MakeError(
      ErrorReason::kUnknownPartition,
      fmt::format("{}-{} is not assigned to this consumer", partition.topic, partition.partition));
}

absl::Status KafkaConsumer::SetPaused(absl::Span<const TopicPartition> partitions, bool paused) {
  for (const TopicPartition& partition : partitions) {
    EVENTLOG_RETURN_IF_ERROR(Find(partition).status());
  }
  const PartitionList list = ListOf(std::vector(partitions.begin(), partitions.end()));
  EVENTLOG_RETURN_IF_ERROR(
      client_->StatusOf(paused ? rd_kafka_pause_partitions(client_->get(), list.get())
                               : rd_kafka_resume_partitions(client_->get(), list.get()),
                        "pausing partitions"));
  for (const TopicPartition& partition : partitions) {
    const auto place = places_.find(partition);
    const bool was_paused = std::exchange(place->second.paused, paused);
    if (!was_paused || paused || !place->second.position.has_value()) continue;
    EVENTLOG_RETURN_IF_ERROR(MoveTo(place, *place->second.position));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::kafka_client
