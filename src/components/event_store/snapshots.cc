#include "event_store/snapshots.h"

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

}  // namespace

Snapshots::Snapshots(ManagedTopic events, CacheTopic* cache, std::string_view store_id)
    : events_(std::move(events)), cache_(cache), seed_(internal::Hash64(store_id)) {}

std::string Snapshots::KeyOf(std::string_view stream) const {
  const internal::WideHash hash = internal::Hash128(stream, seed_);
  return fmt::format("{:016x}{:016x}", hash.high, hash.low);
}

std::optional<Snapshot> Snapshots::Find(const StoreView& view, std::string_view stream,
                                        std::string_view format) const {
  const auto cache = cache_->Get();
  if (!cache.ok()) return std::nullopt;
  absl::StatusOr<Record> record = cache->topic.Latest(KeyOf(stream));
  if (!record.ok() || !record->value.has_value()) return std::nullopt;
  const HeadersView headers = record->headers.view();
  const auto version = NumberIn(headers, kPositionHeader);
  const auto timestamp_ms = NumberIn(headers, kTimestampHeader);
  const int64_t last_erasure = NumberIn(headers, kLastErasureHeader).value_or(kStartPosition);
  if (headers.Last(kFormatHeader) != format || !version.has_value() || !timestamp_ms.has_value() ||
      (view.unfinished != nullptr && last_erasure < view.last_erasure)) {
    return std::nullopt;
  }
  // A process that lags behind the writer may not have seen the tombstone of a finished erasure.
  if (last_erasure < view.last_erasure && cache->watermarks.high_watermark < view.tombstones_end &&
      !events_.CheckErasable().ok())
    return std::nullopt;
  return Snapshot{*version, *timestamp_ms, *std::move(record->value)};
}

void Snapshots::Save(const StoreView& view, std::string_view stream, std::string_view format,
                     const Snapshot& snapshot) {
  const auto cache = cache_->Get();
  if (!cache.ok()) return RecordError(stream, cache.status());
  WriteBatch batch;
  batch.Append(cache->topic,
               {.key = KeyOf(stream),
                .value = snapshot.state,
                .headers = {{kFormatHeader, format},
                            {kPositionHeader, std::to_string(snapshot.version)},
                            {kTimestampHeader, std::to_string(snapshot.timestamp_ms)},
                            {kLastErasureHeader, std::to_string(view.last_erasure)}}});
  const RecordSelector erasure = {kErasureStarted};
  const absl::Status saved =
      events_.Write({.unless = {&erasure, 1}, .from = view.head + 1, .with = &batch}).status();
  if (!saved.ok() && !absl::IsAborted(saved)) RecordError(stream, saved);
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
