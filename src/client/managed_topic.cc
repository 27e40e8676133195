#include "eventlog/managed_topic.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/error.h"
#include "client/handle_access.h"
#include "client/record_copier.h"
#include "client/remote_handles.h"
#include "engine/append/write_batch_state.h"
#include "engine/call.h"
#include "engine/local_mutations.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "format/indexed_headers.h"
#include "format/record_views.h"
#include "partition/external_writes.h"
#include "partition/selector_search.h"

namespace eventlog::inline v1 {
namespace internal {
namespace {

Engine* EngineOfManaged(const std::shared_ptr<TopicState>& topic) {
  return topic == nullptr ? nullptr : topic->engine();
}

absl::Status CheckSelectors(absl::Span<const RecordSelector> selectors) {
  for (const RecordSelector& selector : selectors) {
    for (const Header& term : selector) {
      if (term.key.empty() || term.key.starts_with(kIndexedHeaderPrefix)) continue;
      return MakeError(ErrorReason::kInvalidOption,
                       fmt::format("cannot select by header \"{}\": its name must begin with '{}'",
                                   term.key, kIndexedHeaderPrefix));
    }
  }
  return absl::OkStatus();
}

// The entries of a key index must be distinct.
bool RepeatsIndexedHeader(const ProducerRecord& record) {
  absl::InlinedVector<std::pair<std::string_view, std::string_view>, 8> headers;
  ForEachIndexedHeader(record.headers, [&headers](const Header& header) {
    headers.emplace_back(header.key, header.value.view());
  });
  std::sort(headers.begin(), headers.end());
  return std::adjacent_find(headers.begin(), headers.end()) != headers.end();
}

ManagedCondition ConditionOf(const ManagedWrite& write, uint64_t seed) {
  ManagedCondition condition = {.from = write.from};
  for (const RecordSelector& selector : write.unless) {
    std::vector<uint64_t>& hashes = condition.selectors.emplace_back();
    for (const Header& term : selector) hashes.push_back(HashTerm(term, seed).hash);
  }
  return condition;
}

absl::Status AddViews(const TopicState& topic, const StoredBatch& batch, const OffsetRange& range,
                      ConsumerRecords* records) {
  const BatchHeader& header = batch.header;
  std::string_view left = batch.records;
  if (header.record_count == header.last_offset_delta + 1) {  // the batch has no offset gaps
    for (int64_t offset = header.base_offset; offset < range.begin; ++offset) {
      EVENTLOG_RETURN_IF_ERROR(SkipRecord(&left));
    }
  }
  RecordPins* const pins = ConsumerRecordsAccess::pins(records);
  pins->Pin(batch.pin);
  const ViewedBatch viewed = {pins->AddSource({topic.name(), 0, header.leader_epoch}),
                              header.base_offset, header.base_timestamp_ms};
  std::vector<RecordView>& views = *ConsumerRecordsAccess::records(records);
  const std::size_t before = views.size();
  const int64_t most = std::min<int64_t>(header.record_count, range.end - range.begin);
  views.resize(before + static_cast<std::size_t>(most));
  RecordView* end = views.data() + views.size();
  EVENTLOG_RETURN_IF_ERROR(ViewRecords(viewed, range, &left, views.data() + before, &end));
  views.resize(static_cast<std::size_t>(end - views.data()));
  return absl::OkStatus();
}

// Performs a read that selects every record.
absl::Status ScanAll(const TopicState& topic, ManagedRead* read, ConsumerRecords* records) {
  constexpr int64_t kBackwardRecords = 128;  // limits memory, as kManagedReadBytes does forwards
  // Two batches of the default size. If one read served three calls, BatchCache would assume
  // several readers, and decode the records a second time.
  constexpr int64_t kBytesPerRead = 132 << 10;
  constexpr int64_t kTypicalRecordBytes = 512;
  const int64_t count = std::min(read->end - read->begin, read->max_records);
  const OffsetRange range =
      read->backwards ? OffsetRange{read->end - std::min(count, kBackwardRecords), read->end}
                      : OffsetRange{read->begin, read->begin + count};
  const int64_t fetch_bytes =
      std::min((range.end - range.begin) * kTypicalRecordBytes, kBytesPerRead);
  FetchCursor cursor;
  std::vector<StoredBatch> batches;
  int64_t next = range.begin;
  for (std::size_t bytes = 0; next < range.end && (read->backwards || bytes < kManagedReadBytes);) {
    batches.clear();
    EVENTLOG_RETURN_IF_ERROR(topic.partition(0)->Read(next, fetch_bytes, &cursor, &batches));
    if (batches.empty()) break;  // a repair in another process has truncated the topic
    for (std::size_t i = 0; i < batches.size() && next < range.end; ++i) {
      EVENTLOG_RETURN_IF_ERROR(AddViews(topic, batches[i], {next, range.end}, records));
      next = std::min(batches[i].header.next_offset(), range.end);
      bytes += batches[i].records.size();
    }
  }
  if (read->backwards) {
    read->end = range.begin;
  } else {
    read->begin = next;
  }
  return absl::OkStatus();
}

absl::Status ReadSelected(const TopicState& topic, ManagedRead* read, ConsumerRecords* records) {
  if (read->begin < 0 || read->max_records < 1) {
    return MakeError(
        ErrorReason::kInvalidOption,
        fmt::format("cannot read {} records from offset {}", read->max_records, read->begin));
  }
  EVENTLOG_RETURN_IF_ERROR(CheckSelectors(read->any));
  Partition* const partition = topic.partition(0).get();
  EVENTLOG_RETURN_IF_ERROR(partition->external().CheckReadable());
  read->end = std::min(read->end, partition->high_watermark());
  if (read->begin >= read->end) return absl::OkStatus();
  if (std::any_of(read->any.begin(), read->any.end(), [](const auto& s) { return s.empty(); })) {
    return ScanAll(topic, read, records);
  }
  RecordCopier copier(topic, records);
  return SelectorSearch(partition, read).Run([&](const KeyedRecord& found) {
    copier.Add(0, found);
  });
}

}  // namespace
}  // namespace internal

absl::StatusOr<ManagedTopic> ManagedTopic::Open(Log& log, std::string_view name,
                                                TopicOptions options) {
  EVENTLOG_RETURN_IF_ERROR(SetConfig(&options, internal::kManagedKey, "true"));
  EVENTLOG_RETURN_IF_ERROR(SetConfig(&options, "key.index", "true"));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log.OpenTopic(name, options));
  return internal::HandleAccess::Make<ManagedTopic>(internal::HandleAccess::State(topic));
}

absl::StatusOr<int64_t> ManagedTopic::EndOffset() const {
  // A read-only log otherwise lags. It may already have read a segment that Erase has rewritten.
  internal::Engine* const engine = internal::EngineOfManaged(state_);
  if (engine != nullptr && engine->options().open_mode == OpenMode::kReadOnly) {
    const internal::Call call(engine);
    EVENTLOG_RETURN_IF_ERROR(call.status());
    EVENTLOG_RETURN_IF_ERROR(engine->role().tailer()->RefreshPartition(*state_, 0));
  }
  EVENTLOG_ASSIGN_OR_RETURN(const Watermarks watermarks,
                            internal::HandleAccess::Make<Topic>(state_).GetWatermarks(0));
  return watermarks.high_watermark;
}

absl::Status ManagedTopic::Read(ManagedRead* read, ConsumerRecords* records) const {
  records->Clear();
  if (auto* const remote = internal::RemoteOf(state_)) return remote->Read(read, records);
  const internal::ReadingCall call(
      internal::EngineOfManaged(state_),
      [&](internal::Tailer* tailer) { return tailer->RefreshPartition(*state_, 0); });
  EVENTLOG_RETURN_IF_ERROR(call.status());
  absl::Status status = internal::ReadSelected(*state_, read, records);
  if (absl::Status exists = state_->CheckNotDeleted(); !exists.ok()) status = std::move(exists);
  if (!status.ok()) records->Clear();
  internal::ConsumerRecordsAccess::Finish(records, status.ok() && read->begin >= read->end);
  return status;
}

absl::StatusOr<int64_t> ManagedTopic::Write(const ManagedWrite& write) const {
  if (auto* const remote = internal::RemoteOf(state_)) return remote->Write(write);
  const internal::Call call(internal::EngineOfManaged(state_));
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(state_->CheckNotDeleted());
  EVENTLOG_RETURN_IF_ERROR(internal::CheckSelectors(write.unless));
  internal::WriteBatchState batch;
  if (write.with != nullptr && internal::HandleAccess::State(*write.with) != nullptr) {
    batch = *internal::HandleAccess::State(*write.with);
  }
  batch.BeginManaged(state_,
                     internal::ConditionOf(write, state_->partition(0)->name().identity.Seed()));
  for (const ProducerRecord& record : write.records) {
    if (internal::RepeatsIndexedHeader(record)) {
      return internal::WithFailedIndex(
          internal::MakeError(ErrorReason::kInvalidOption, "the record repeats an indexed header"),
          batch.size());
    }
    batch.Append(state_, record);
  }
  std::vector<RecordMetadata> metadata;
  EVENTLOG_RETURN_IF_ERROR(
      state_->engine()->Mutate([&](auto& mutations) { return mutations.Write(batch, &metadata); }));
  return write.records.empty() ? -1 : metadata.back().offset;
}

absl::Status ManagedTopic::CheckErasable() const {
  if (auto* const remote = internal::RemoteOf(state_)) return remote->CheckErasable();
  const internal::Call call(internal::EngineOfManaged(state_));
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_RETURN_IF_ERROR(state_->CheckNotDeleted());
  return state_->engine()->Mutate([](auto& mutations) { return mutations.CheckWritable(); });
}

absl::Status ManagedTopic::Erase(absl::Span<const int64_t> offsets) const {
  if (auto* const remote = internal::RemoteOf(state_)) return remote->Erase(offsets);
  EVENTLOG_RETURN_IF_ERROR(CheckErasable());
  const internal::Call call(state_->engine());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  return state_->engine()->Mutate(
      [&](auto& mutations) { return mutations.EraseRecords(*state_, offsets); });
}

}  // namespace eventlog::inline v1
