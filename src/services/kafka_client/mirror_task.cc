#include "kafka_client/mirror_task.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "base/validation_errors.h"
#include "connect/sink_position.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "kafka_client/kafka_cluster.h"
#include "kafka_client/mirrored_topic.h"
#include "kafka_client/positions_reader.h"
#include "kafka_client/produce.h"
#include "kafka_client/topics.h"

namespace eventlog::inline v1::kafka_client {
namespace {

// An idle mirror writes a heartbeat record to its positions topic at this interval. This shows an
// older, fenced mirror with the same name that the newer one is still running.
constexpr absl::Duration kHeartbeatInterval = absl::Seconds(20);
constexpr absl::Duration kHeartbeatTimeout = absl::Minutes(1);
constexpr absl::Duration kGroupCheckInterval = absl::Seconds(1);
constexpr absl::Duration kOffsetRefreshInterval =
    absl::Hours(24);  // Kafka expires committed offsets after a week

}  // namespace

MirrorTask::MirrorTask(Log& log, KafkaMirrorOptions options, std::shared_ptr<MirroredGroups> groups,
                       std::shared_ptr<RetentionWatch> retention,
                       std::shared_ptr<SkippedTopics> skipped)
    : log_(log),
      options_(std::move(options)),
      id_(PositionsTopicName(options_.name)),
      groups_(std::move(groups)),
      group_client_(options_.kafka),
      retention_(std::move(retention)),
      skipped_(std::move(skipped)) {}

absl::Status MirrorTask::CheckOptions() const {
  internal::ValidationErrors errors;
  const absl::Status found = log_->DescribeTopic(id_).status();
  errors.Require(ReasonOf(found) != ErrorReason::kInvalidTopicName,
                 "the mirror's name must consist of a-z, A-Z, 0-9, '.', '_' and '-', with at most "
                 "233 characters");
  errors.Require(options_.replication_factor == -1 || options_.replication_factor > 0,
                 "replication_factor must be 1 or more, or -1 for the cluster's default");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("KafkaMirrorOptions"));
  return kafka_client::CheckOptions(RD_KAFKA_PRODUCER, options_.kafka,
                                    TransactionalProducer::OwnConfigs(id_));
}

// --- connecting

absl::StatusOr<std::optional<std::vector<TopicPartitionOffset>>> MirrorTask::Open() {
  skipped_->ForgetDue();
  EVENTLOG_RETURN_IF_ERROR(TrackFencing(Connect()));
  EVENTLOG_ASSIGN_OR_RETURN(auto reader, log_->NewConsumer({.topics = options_.topics}));
  for (const TopicPartition& partition : reader.Assignment()) {
    if (skipped_->Contains(partition.topic)) continue;
    const absl::Status ready = PreparePartition(partition, &reader);
    if (ready.ok()) continue;
    if (!IsTopicError(ready)) return ready;
    skipped_->Skip(partition.topic, internal::ToStd(ready.message()));
  }
  std::vector<TopicPartitionOffset> offsets;
  for (const TopicPartition& partition : reader.Assignment()) {
    if (skipped_->Contains(partition.topic)) {
      // This topic is not being copied for now, so start at its end instead of reading records that
      // would be filtered out.
      EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription local, log_->DescribeTopic(partition.topic));
      const auto& ends = local.partitions[static_cast<std::size_t>(partition.partition)].watermarks;
      offsets.push_back({.topic = partition.topic,
                         .partition = partition.partition,
                         .offset = ends.high_watermark});
    } else if (positions_.mappings().contains(partition)) {
      offsets.push_back(ResumeOffset(partition));
    }
  }
  return offsets;
}

TopicPartitionOffset MirrorTask::ResumeOffset(const TopicPartition& partition) const {
  const OffsetMapping& mapping = positions_.mappings().at(partition);
  return {.topic = partition.topic,
          .partition = partition.partition,
          .offset = mapping.next,
          .leader_epoch = mapping.leader_epoch,
          .metadata = mapping.topic_id};
}

absl::Status MirrorTask::Connect() {
  EVENTLOG_ASSIGN_OR_RETURN(producer_,
                            TransactionalProducer::Open(options_.kafka, id_, &is_ending_));
  EVENTLOG_RETURN_IF_ERROR(producer_->client().AwaitClusterId().status());
  EVENTLOG_ASSIGN_OR_RETURN(remote_partitions_, CountPartitions(producer_->client()));
  if (!remote_partitions_.contains(id_)) {
    EVENTLOG_RETURN_IF_ERROR(
        CreateTopic(producer_->client(), PositionsTopic(options_.name, options_.replication_factor))
            .status());
  }
  positions_ = Positions();
  EVENTLOG_ASSIGN_OR_RETURN(auto reader, PositionsReader::Open(options_.kafka, id_, &is_ending_));
  EVENTLOG_RETURN_IF_ERROR(reader.Read(-1, &positions_));
  // Fail if a mirror of another log uses this name. Check before calling Init, which would fence
  // that mirror.
  if (!AreOwnPositions()) {
    return absl::FailedPreconditionError(fmt::format(
        "the cluster already has a mirror named {} that belongs to another log", options_.name));
  }
  EVENTLOG_RETURN_IF_ERROR(CheckNoNewerMirror(reader.end()));
  EVENTLOG_RETURN_IF_ERROR(producer_->Init());
  // Init has ended the previous mirror's last transaction. Now write a record to the positions
  // topic and read up to it, which guarantees that we see everything that the previous mirror
  // committed.
  positions_.SetLog(log_->cluster_id());
  EVENTLOG_RETURN_IF_ERROR(producer_->Begin());
  EVENTLOG_RETURN_IF_ERROR(SendPositions());
  EVENTLOG_RETURN_IF_ERROR(producer_->Flush());
  const int64_t last = producer_->MetadataOf(0).offset;
  EVENTLOG_RETURN_IF_ERROR(producer_->Commit());
  EVENTLOG_RETURN_IF_ERROR(reader.Read(last, &positions_));
  remote_limits_.clear();
  return absl::OkStatus();
}

absl::Status MirrorTask::PreparePartition(const TopicPartition& partition, Consumer* reader) {
  EVENTLOG_RETURN_IF_ERROR(Prepare(partition.topic));
  if (!positions_.mappings().contains(partition)) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(CheckEnd(partition));
  EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription local, log_->DescribeTopic(partition.topic));
  return internal::SeekToStoredOffset(reader, ResumeOffset(partition), local.topic_id,
                                      internal::OffsetLocation::kTarget);
}

bool MirrorTask::IsTopicError(const absl::Status& error) const {
  switch (error.code()) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kPermissionDenied:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kOutOfRange:
    case absl::StatusCode::kDataLoss:
      return true;
    // Either only this topic's brokers are down, or the whole cluster is. Query the positions topic
    // to distinguish the two.
    case absl::StatusCode::kUnavailable:
      return WatermarksOf(producer_->client(), {id_, 0}).ok();
    default:
      return false;
  }
}

bool MirrorTask::AreOwnPositions() const {
  if (positions_.log().empty() || positions_.log() == log_->cluster_id()) return true;
  if (!log_.is_replicated()) return false;
  // Each replica has its own log ID, but their topics have the same IDs.
  const auto is_own = [this](const auto& mapping) {
    const absl::StatusOr<TopicDescription> local = log_->DescribeTopic(mapping.first.topic);
    return local.ok() && local->topic_id == mapping.second.topic_id;
  };
  const auto& mappings = positions_.mappings();
  return mappings.empty() || std::any_of(mappings.begin(), mappings.end(), is_own);
}

absl::Status MirrorTask::CheckNoNewerMirror(int64_t end) {
  // Among replicas, the newer mirror was that of a former leader, and has stopped.
  if (!is_fenced_ || log_.is_replicated()) return absl::OkStatus();
  if (end != std::exchange(newest_end_, end)) grown_at_ = Now();
  if (Now() - grown_at_ < kHeartbeatTimeout) {
    return absl::AbortedError(
        fmt::format("a newer mirror has taken the name {}; this mirror resumes once the newer one "
                    "has been inactive for a minute",
                    options_.name));
  }
  is_fenced_ = false;
  newest_end_ = -1;
  return absl::OkStatus();
}

absl::Status MirrorTask::Prepare(const std::string& topic) {
  EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription local, log_->DescribeTopic(topic));
  const auto count = static_cast<int32_t>(local.partitions.size());
  int32_t& remote = remote_partitions_[topic];
  if (remote == count) return FetchLimits(local);
  bool is_ours = positions_.mappings().contains({topic, 0});
  if (remote == 0 && is_ours) return LostError({topic, 0}, 0);
  if (remote > 0 && !is_ours) {
    EVENTLOG_ASSIGN_OR_RETURN(const Watermarks used, WatermarksOf(producer_->client(), {topic, 0}));
    is_ours = used.high_watermark == 0;  // the topic is unused
  }
  if (remote == 0) {
    EVENTLOG_RETURN_IF_ERROR(
        CreateTopicLike(producer_->client(), local, options_.replication_factor).status());
  } else if (remote < count && is_ours) {
    EVENTLOG_RETURN_IF_ERROR(AddPartitions(producer_->client(), topic, count));
  } else {
    return absl::FailedPreconditionError(fmt::format(
        "topic {} has {} partitions in the cluster, but {} in the log", topic, remote, count));
  }
  remote = count;
  return FetchLimits(local);
}

absl::Status MirrorTask::FetchLimits(const TopicDescription& local) {
  if (remote_limits_.contains(local.name)) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(remote_limits_[local.name],
                            kafka_client::FetchLimits(producer_->client(), local));
  return absl::OkStatus();
}

absl::Status MirrorTask::CheckEnd(const TopicPartition& partition) const {
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks remote, WatermarksOf(producer_->client(), partition));
  const bool has_less = remote.high_watermark < positions_.mappings().at(partition).remote_next;
  return has_less ? LostError(partition, remote.high_watermark) : absl::OkStatus();
}

// Returns the error for a cluster topic that has lost mirrored records, because it was deleted or
// restored from a backup. The operator must decide how to continue.
absl::Status MirrorTask::LostError(const TopicPartition& partition, int64_t end) const {
  return absl::DataLossError(fmt::format(
      "the cluster has lost records of {}-{}, which now ends at offset {}; to copy everything "
      "again, delete all mirrored topics and the mirror's own topic {} in the cluster",
      partition.topic, partition.partition, end, id_));
}

void MirrorTask::Stop() { producer_.reset(); }

// --- transactions

absl::Status MirrorTask::Put(absl::Span<const Record> records,
                             absl::Span<const TopicPartitionOffset> next) {
  EVENTLOG_RETURN_IF_ERROR(CheckRetryDue());
  std::vector<TopicPartitionOffset> copied;
  for (const TopicPartitionOffset& offset : next) {
    if (skipped_->Contains(offset.topic)) continue;
    copied.push_back(offset);
    const auto remote = remote_partitions_.find(offset.topic);
    if (remote != remote_partitions_.end() && offset.partition < remote->second) continue;
    if (const absl::Status ready = Prepare(offset.topic); !ready.ok()) {
      if (!IsTopicError(ready)) return ready;
      skipped_->Skip(offset.topic, internal::ToStd(ready.message()));
      return skipped_->status();
    }
  }
  if (copied.empty()) return absl::OkStatus();
  for (const Record& record : records) {
    retention_->CheckRemoteRetention(record, remote_limits_[record.topic].retention);
  }
  const absl::Status put = Transact(records, copied, FindMoves(/*now=*/false));
  if (absl::IsInvalidArgument(put) && records.size() == 1) {
    const Record& record = records[0];
    std::string why = fmt::format("the cluster rejected {}-{} offset {}: {}", record.topic,
                                  record.partition, record.offset, internal::ToStd(put.message()));
    if (const int64_t bytes = BatchBytesOf(record);
        bytes > remote_limits_[record.topic].max_message_bytes) {
      why += fmt::format("; raise the topic's max.message.bytes in the cluster to {}", bytes);
    }
    skipped_->Skip(record.topic, why);
  }
  return put;
}

// Resets the offsets of skipped topics to the next record to be mirrored. The connector has read
// further, but those records were not copied and must not be committed.
absl::Status MirrorTask::PreCommit(std::vector<TopicPartitionOffset>* offsets) {
  for (TopicPartitionOffset& offset : *offsets) {
    if (!skipped_->Contains(offset.topic)) continue;
    const auto mapping = positions_.mappings().find({offset.topic, offset.partition});
    offset = {.topic = offset.topic,
              .partition = offset.partition,
              .offset = mapping == positions_.mappings().end() ? 0 : mapping->second.next};
  }
  return absl::OkStatus();
}

// The error makes the connector reopen this task, which retries all topics.
absl::Status MirrorTask::CheckRetryDue() const {
  return skipped_->are_due() ? skipped_->status() : absl::OkStatus();
}

absl::Status MirrorTask::Flush() {
  skipped_->TryNow();
  return CheckRetryDue();
}

absl::Status MirrorTask::Idle() {
  EVENTLOG_RETURN_IF_ERROR(CheckRetryDue());
  std::vector<MirroredGroups::Move> moves = FindMoves(/*now=*/true);
  if (moves.empty() && Now() - last_commit_ < kHeartbeatInterval) return absl::OkStatus();
  return Transact({}, {}, std::move(moves));
}

std::vector<MirroredGroups::Move> MirrorTask::FindMoves(bool now) {
  if (!now && Now() - last_check_ < kGroupCheckInterval) return {};
  last_check_ = Now();
  retention_->Refresh(positions_);
  const bool all = Now() - last_refresh_ >= kOffsetRefreshInterval;
  if (all) last_refresh_ = Now();
  return groups_->FindMoves(&group_client_, positions_, all);
}

absl::Status MirrorTask::BeginWith(std::vector<MirroredGroups::Move>* moves) {
  EVENTLOG_RETURN_IF_ERROR(producer_->Begin());
  for (auto move = moves->begin(); move != moves->end();) {
    const absl::Status sent = producer_->SendOffsets({move->group}, move->offsets);
    if (sent.ok()) {
      ++move;
      continue;
    }
    if (absl::IsAborted(sent) || absl::IsUnavailable(sent)) return sent;
    // The cluster has rejected this group's offsets. Restart the transaction without them, so that
    // the records are still copied.
    groups_->Skip(move->group, internal::ToStd(sent.message()));
    moves->erase(move);
    EVENTLOG_RETURN_IF_ERROR(producer_->Abort());
    EVENTLOG_RETURN_IF_ERROR(producer_->Begin());
    move = moves->begin();
  }
  return absl::OkStatus();
}

absl::Status MirrorTask::Send(absl::Span<const Record> records,
                              std::vector<MirroredGroups::Move>* moves) {
  EVENTLOG_RETURN_IF_ERROR(BeginWith(moves));
  // Send the heartbeat record to the positions topic first. librdkafka must register each partition
  // with the transaction before it sends to that partition. This order registers the positions
  // topic together with the data partitions, which saves a second wait.
  positions_.SetLog(log_->cluster_id());
  EVENTLOG_RETURN_IF_ERROR(SendPositions());
  first_record_ = producer_->sent();
  for (const Record& record : records) {
    ProducerRecord copy = record;
    copy.partition = record.partition;
    EVENTLOG_RETURN_IF_ERROR(
        producer_->Send(record.topic, copy, remote_limits_[record.topic].max_message_bytes));
  }
  return producer_->Flush();
}

void MirrorTask::SkipUnresponsiveTopics(absl::Span<const Record> records, const absl::Status& why) {
  if (producer_->sent() == 0 || !producer_->IsDelivered(0)) return;  // record 0 is the heartbeat
  for (std::size_t i = first_record_; i < producer_->sent(); ++i) {
    if (producer_->IsDelivered(i)) continue;
    skipped_->Skip(records[i - first_record_].topic, internal::ToStd(why.message()));
  }
}

// Runs one transaction. After any error except InvalidArgument, the connector reopens this task.
absl::Status MirrorTask::Transact(absl::Span<const Record> records,
                                  absl::Span<const TopicPartitionOffset> next,
                                  std::vector<MirroredGroups::Move> moves) {
  absl::Status sent = Send(records, &moves);
  if (absl::IsCancelled(sent)) {
    // After a record was rejected, librdkafka 2.0 also discards the next records that are sent.
    // This happens only once, so retry.
    EVENTLOG_RETURN_IF_ERROR(TrackFencing(producer_->Abort()));
    sent = Send(records, &moves);
  }
  if (absl::IsPermissionDenied(sent) && !records.empty()) {
    // The authorization error does not name the topic. Return InvalidArgument instead, which makes
    // the connector bisect the batch and so find the topic.
    sent = absl::InvalidArgumentError(sent.message());
  }
  if (absl::IsInvalidArgument(sent)) EVENTLOG_RETURN_IF_ERROR(TrackFencing(producer_->Abort()));
  if (absl::IsUnavailable(sent)) SkipUnresponsiveTopics(records, sent);
  EVENTLOG_RETURN_IF_ERROR(TrackFencing(sent));

  for (std::size_t i = 0; i < records.size(); ++i) {
    const Record& record = records[i];
    positions_.Add({record.topic, record.partition}, record.offset,
                   producer_->MetadataOf(first_record_ + i).offset);
  }
  for (const TopicPartitionOffset& offset : next) {
    positions_.SetNext(offset, groups_->NeededFrom({offset.topic, offset.partition}));
  }
  for (const auto& [group, offsets] : moves) {
    for (const TopicPartitionOffset& offset : offsets) {
      positions_.SetGroup(group, {offset.topic, offset.partition}, offset.offset);
    }
  }
  EVENTLOG_RETURN_IF_ERROR(TrackFencing(SendPositions()));
  EVENTLOG_RETURN_IF_ERROR(TrackFencing(producer_->Commit()));
  last_commit_ = Now();
  return absl::OkStatus();
}

absl::Status MirrorTask::TrackFencing(absl::Status status) {
  is_fenced_ = is_fenced_ || absl::IsAborted(status);
  return status;
}

absl::Status MirrorTask::SendPositions() {
  for (auto& [key, value] : positions_.TakeChanges()) {
    const Record record = {.key = std::move(key), .value = std::move(value)};
    EVENTLOG_RETURN_IF_ERROR(producer_->Send(id_, record, RemoteTopicLimits().max_message_bytes));
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::kafka_client
