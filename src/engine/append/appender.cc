#include "engine/append/appender.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/error.h"
#include "engine/topics/topic_state.h"
#include "eventlog/status_macros.h"
#include "format/record_views.h"
#include "partition/append_wait.h"
#include "partition/atomic_write.h"
#include "partition/receipt.h"

namespace eventlog::inline v1::internal {

absl::Status Appender::EnsureJournalSpace(int64_t queued_bytes, const SpaceNeed& need) const {
  EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
  if (admission_.is_needed()) EVENTLOG_RETURN_IF_ERROR(admission_.Admit(need));
  return environment_.tasks->BeforeAppend(queued_bytes);
}

absl::StatusOr<int64_t> Appender::Append(const TopicState& topic, int32_t partition,
                                         absl::Span<const ProducerRecord> records,
                                         const LogMoment& now) const {
  const bool needs_replicas = topic.needs_replicas();
  EVENTLOG_ASSIGN_OR_RETURN(const Appended appended, BeginAppend(topic, partition, records, now));
  const auto& target = topic.partition(partition);
  if (absl::Status stored = AwaitAppend(journal(), target, appended); !stored.ok()) {
    return admission_.Explain(stored);
  }
  if (needs_replicas) {
    const absl::Status replicated = environment_.replicator->CheckReplicated(topic);
    if (!replicated.ok()) return WithActualOffset(replicated, appended.first_offset);
  }
  return appended.first_offset;
}

// On a full disk, this bypasses the arena, whose chunks need space in a segment.
absl::StatusOr<int64_t> Appender::AppendProgress(const TopicState& topic, int32_t partition,
                                                 absl::Span<const ProducerRecord> records,
                                                 const LogMoment& now) const {
  const auto& target = topic.partition(partition);
  if (!environment_.storage->reserve()->is_disk_full()) {
    EVENTLOG_RETURN_IF_ERROR(EnsureJournalSpace(0, {WriteKind::kProgress}));
    const absl::StatusOr<Appended> appended = target->Append(records, now);
    absl::Status stored =
        appended.ok() ? AwaitAppend(journal(), target, *appended) : appended.status();
    if (stored.ok()) return appended->first_offset;
    if (!IsDiskFull(stored)) return stored;
  }
  std::vector<WritePart> parts = {{target, records}};
  EVENTLOG_RETURN_IF_ERROR(WriteParts(&parts, now, /*sync=*/false));
  return parts.front().first_offset;
}

absl::StatusOr<int64_t> Appender::AppendEncoded(const TopicState& topic, int32_t partition,
                                                const EncodedBatch& batch,
                                                const LogMoment& now) const {
  EVENTLOG_ASSIGN_OR_RETURN(const Appended appended, BeginEncoded(topic, partition, batch, now));
  EVENTLOG_RETURN_IF_ERROR(AwaitAppend(journal(), topic.partition(partition), appended));
  const absl::Status replicated = environment_.replicator->CheckReplicated(topic);
  if (!replicated.ok()) return WithActualOffset(replicated, appended.first_offset);
  return appended.first_offset;
}

absl::StatusOr<Appended> Appender::BeginEncoded(const TopicState& topic, int32_t partition,
                                                const EncodedBatch& batch, const LogMoment& now,
                                                const Appended& after) const {
  EVENTLOG_RETURN_IF_ERROR(topic.CheckNotDeleted());
  EVENTLOG_RETURN_IF_ERROR(environment_.replicator->AwaitReplicas(topic));
  const bool is_queued = topic.is_journaled() && batch.records.size() < Partition::kBulkBytes;
  // Without its markers, a transaction would block consumers for as long as the disk is full.
  const bool is_marker = (batch.header.attributes & kControlBatch) != 0;
  const SpaceNeed need = {is_marker ? WriteKind::kOutcome : WriteKind::kRecords};
  EVENTLOG_RETURN_IF_ERROR(EnsureJournalSpace(is_queued ? std::ssize(batch.records) : 0, need));
  Partition* const target = topic.partition(partition).get();
  if (environment_.storage->kind() != LogKind::kReplicated) {
    absl::StatusOr<Appended> appended = target->AppendEncoded(batch, now, after);
    if (appended.ok() || !IsDiskFull(appended.status())) return appended;
    EVENTLOG_RETURN_IF_ERROR(admission_.Retry(need, appended.status(), [&] {
      appended = target->AppendEncoded(batch, now, after);
      return appended.status();
    }));
    return appended;
  }
  // A follower may lack the client's codec, so a replicated log stores the uncompressed records.
  if (!HasClientFields(batch.header)) {
    return target->Append(ToProducerRecords(batch.records, batch.header.base_timestamp_ms), now);
  }
  EncodedBatch plain = {.header = batch.header, .records = batch.records};
  plain.header.attributes &= kAppendTime;
  plain.header.kafka_crc = 0;
  return target->AppendEncoded(plain, now, after);
}

absl::StatusOr<Appended> Appender::BeginAppend(const TopicState& topic, int32_t partition,
                                               absl::Span<const ProducerRecord> records,
                                               const LogMoment& now, Receipt* receipt) const {
  EVENTLOG_RETURN_IF_ERROR(topic.CheckNotDeleted());
  if (topic.needs_replicas()) {
    EVENTLOG_RETURN_IF_ERROR(environment_.replicator->AwaitReplicas(topic));
  }
  EVENTLOG_RETURN_IF_ERROR(EnsureJournalSpace());
  return std::any_of(records.begin(), records.end(), HasExpectation)
             ? AppendExpected(topic, partition, records, now, receipt)
             : topic.partition(partition)->Append(records, now, {}, receipt);
}

absl::StatusOr<Appended> Appender::AppendExpected(const TopicState& topic, int32_t partition,
                                                  absl::Span<const ProducerRecord> records,
                                                  const LogMoment& now, Receipt* receipt) const {
  Expectations expectations(journal());
  for (std::size_t i = 0; i < records.size(); ++i) {
    expectations.Add(topic, partition, records, i, i);
  }
  Appended appended;
  const auto append = [&](absl::Span<const AppendCondition> conditions) -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(
        appended, topic.partition(partition)->Append(records, now, conditions, receipt));
    return absl::OkStatus();
  };
  EVENTLOG_RETURN_IF_ERROR(expectations.Append(append));
  return appended;
}

absl::Status Appender::AppendToSeveral(const TopicState& topic, absl::Span<WritePart> parts,
                                       const Expectations& expectations,
                                       const LogMoment& now) const {
  EVENTLOG_RETURN_IF_ERROR(topic.CheckNotDeleted());
  EVENTLOG_RETURN_IF_ERROR(environment_.replicator->AwaitReplicas(topic));
  EVENTLOG_RETURN_IF_ERROR(EnsureJournalSpace());
  if (absl::Status stored = AppendAndAwait(parts, expectations, now); !stored.ok()) {
    return admission_.Explain(stored);
  }
  return environment_.replicator->CheckReplicated(topic);
}

// If the append to one partition fails, this function still waits for the records that it has
// already appended to other partitions.
absl::Status Appender::AppendAndAwait(absl::Span<WritePart> parts, const Expectations& expectations,
                                      const LogMoment& now) const {
  std::vector<PendingAppend> pending;
  pending.reserve(parts.size());
  if (!expectations.empty()) {
    EVENTLOG_RETURN_IF_ERROR(expectations.Append([&](absl::Span<const AppendCondition> conditions) {
      return Partition::AppendTogether(parts, now, conditions);
    }));
    for (const WritePart& part : parts) {
      pending.push_back({part.partition, part.appended()});
    }
    return AwaitAppends(journal(), pending);
  }
  for (const WritePart& part : parts) {
    EVENTLOG_RETURN_IF_ERROR(part.partition->EnsureSegmentFile());
  }
  absl::Status status;
  for (WritePart& part : parts) {
    auto appended = part.partition->Append(part.records, now);
    status = appended.status();
    if (!status.ok()) break;
    part.first_offset = appended->first_offset;
    pending.push_back({part.partition, *std::move(appended)});
  }
  const absl::Status acknowledged = AwaitAppends(journal(), pending);
  return status.ok() ? acknowledged : status;
}

absl::Status Appender::WriteParts(std::vector<WritePart>* parts, const Expectations& expectations,
                                  const LogMoment& now, bool sync) const {
  EVENTLOG_RETURN_IF_ERROR(EnsureSpaceFor(*parts));
  absl::Status written = WriteOnce(parts, expectations, now, sync);
  if (written.ok() || !IsDiskFull(written)) return written;
  return admission_.Retry(SpaceNeedOf(*parts), written, [&] {
    for (const WritePart& part : *parts) {
      if (part.receipt != nullptr) part.receipt->Clear();
    }
    return WriteOnce(parts, expectations, now, sync);
  });
}

absl::Status Appender::WriteOnce(std::vector<WritePart>* parts, const Expectations& expectations,
                                 const LogMoment& now, bool sync) const {
  // A memory log does not survive a crash, so its writes need not be atomic.
  if (environment_.storage->kind() == LogKind::kMemory || parts->empty()) {
    return AppendAndAwait(absl::MakeSpan(*parts), expectations, now);
  }
  return expectations.Append([&](absl::Span<const AppendCondition> conditions) -> absl::Status {
    const auto write = NewAtomicWrite(*parts, now, sync, conditions);
    EVENTLOG_RETURN_IF_ERROR(write->Run(journal()));
    *parts = write->parts();
    return absl::OkStatus();
  });
}

std::shared_ptr<AtomicWrite> NewAtomicWrite(const std::vector<WritePart>& parts,
                                            const LogMoment& now, bool sync,
                                            absl::Span<const AppendCondition> conditions) {
  // A topic's durability may have changed since the caller checked it.
  const bool needs_sync = sync || std::any_of(parts.begin(), parts.end(), [](const auto& part) {
                            return part.partition->NeedsSync();
                          });
  return std::make_shared<AtomicWrite>(parts, now, needs_sync,
                                       std::vector(conditions.begin(), conditions.end()));
}

}  // namespace eventlog::inline v1::internal
