#include "event_store/snapshots.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"
#include "base/error.h"
#include "event_store/event_format.h"
#include "event_store/validation.h"
#include "fmt/format.h"

namespace eventlog::inline v1::event_store_internal {
namespace {

constexpr std::string_view kFormatHeader = "el.format";
constexpr std::string_view kTimestampHeader = "el.timestamp";
constexpr std::string_view kLastErasureHeader = "el.erasure";
constexpr std::string_view kOtherHeader = "el.other";
constexpr std::size_t kMaxOtherFormats = 3;

std::vector<Snapshot> SnapshotsIn(Record record) {
  const HeadersView headers = record.headers.view();
  const auto format = headers.Last(kFormatHeader);
  const auto version = NumberIn(headers, kPositionHeader);
  const auto timestamp_ms = NumberIn(headers, kTimestampHeader);
  if (!record.value.has_value() || !format.has_value() || !version.has_value() ||
      !timestamp_ms.has_value()) {
    return {};
  }
  std::vector<Snapshot> all;
  all.push_back({std::string(*format), *version, *timestamp_ms,
                 NumberIn(headers, kLastErasureHeader).value_or(kStartPosition),
                 *std::move(record.value)});
  for (const Header& header : headers) {
    if (header.key != kOtherHeader) continue;
    absl::StatusOr<Snapshot> other = Snapshot::Serde::Deserialize(header.value.view());
    if (other.ok()) all.push_back(*std::move(other));
  }
  return all;
}

}  // namespace

Snapshots::Snapshots(ManagedTopic events, CacheTopic* cache, std::string_view store_id)
    : events_(std::move(events)), cache_(cache), seed_(internal::Hash64(store_id)) {}

std::string Snapshots::KeyOf(std::string_view stream) const {
  const internal::WideHash hash = internal::Hash128(stream, seed_);
  return fmt::format("{:016x}{:016x}", hash.high, hash.low);
}

std::vector<Snapshot> Snapshots::FindAll(const StoreView& view, std::string_view stream) const {
  const auto cache = cache_->Get();
  if (!cache.ok()) return {};
  absl::StatusOr<Record> record = cache->topic.Latest(KeyOf(stream));
  if (!record.ok()) return {};
  // A process that lags behind the writer may not have seen the tombstone of a finished erasure.
  const bool may_lack_tombstone =
      !view.unfinished.empty() ||
      (cache->watermarks.high_watermark < view.tombstones_end && !events_.CheckErasable().ok());
  std::vector<Snapshot> all = SnapshotsIn(*std::move(record));
  std::erase_if(all, [&](const Snapshot& each) {
    return (may_lack_tombstone && each.last_erasure < view.last_erasure) ||
           view.GapAt(each.last_erasure) != nullptr;
  });
  return all;
}

std::optional<Snapshot> Snapshots::Find(const StoreView& view, std::string_view stream,
                                        std::string_view format) const {
  for (Snapshot& snapshot : FindAll(view, stream)) {
    if (snapshot.format == format) return std::move(snapshot);
  }
  return std::nullopt;
}

void Snapshots::Save(const StoreView& view, std::string_view stream, const Snapshot& snapshot) {
  std::vector<Snapshot> others = FindAll(view, stream);
  std::erase_if(others, [&](const Snapshot& other) { return other.format == snapshot.format; });
  others.resize(std::min(others.size(), kMaxOtherFormats));
  absl::Status saved = Write(view, stream, snapshot, others);
  while (ReasonOf(saved) == ErrorReason::kRecordTooLarge && !others.empty()) {
    others.pop_back();
    saved = Write(view, stream, snapshot, others);
  }
  if (!saved.ok() && !absl::IsAborted(saved)) RecordError(stream, saved);
}

absl::Status Snapshots::Write(const StoreView& view, std::string_view stream,
                              const Snapshot& newest, absl::Span<const Snapshot> others) const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto cache, cache_->Get());
  Headers headers({{kFormatHeader, newest.format},
                   {kPositionHeader, std::to_string(newest.version)},
                   {kTimestampHeader, std::to_string(newest.timestamp_ms)},
                   {kLastErasureHeader, std::to_string(newest.last_erasure)}});
  for (const Snapshot& other : others) headers.Add(kOtherHeader, ToBytes(other));
  WriteBatch batch;
  batch.Append(cache.topic,
               {.key = KeyOf(stream), .value = newest.state, .headers = headers.view()});
  const RecordSelector erasure = {kErasureStarted};
  return events_.Write({.unless = {&erasure, 1}, .from = view.head + 1, .with = &batch}).status();
}

void Snapshots::RecordError(std::string_view stream, const absl::Status& error) {
  const internal::MutexLock lock(&mutex_);
  last_error_ = internal::Annotate(error, "cannot save a snapshot of " + Quoted(stream));
}

absl::Status Snapshots::last_error() const {
  const internal::MutexLock lock(&mutex_);
  return internal::OwnCopy(last_error_);
}

absl::Status Snapshots::DeleteIn(WriteBatch* batch, std::string_view stream) const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto cache, cache_->Get());
  const std::string key = KeyOf(stream);
  EVENTLOG_ASSIGN_OR_RETURN(const Record newest, cache.topic.Latest(key));
  // After DeleteRecords, a file can contain a snapshot that Latest does not find.
  if (newest.value.has_value() || (newest.offset < 0 && cache.watermarks.log_start_offset > 0)) {
    batch->Append(cache.topic, {.key = key});
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> Snapshots::EndOffset() const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto cache, cache_->Get());
  return cache.watermarks.high_watermark;
}

absl::Status Snapshots::EraseDeleted() const {
  EVENTLOG_ASSIGN_OR_RETURN(const auto cache, cache_->Get());
  return cache.watermarks.log_end_offset == 0 ? absl::OkStatus() : cache.topic.Compact();
}

}  // namespace eventlog::inline v1::event_store_internal
