#include "continuous_backup/takeover.h"

#include <algorithm>
#include <utility>

#include "backup/source.h"
#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "continuous_backup/lineage.h"
#include "format/leader_epoch.h"

namespace eventlog::inline v1::internal {
namespace {

// The points that have the newest checkpoint and catalog. One that is lost or unknown is empty.
struct MetadataPoints {
  PointBody with_checkpoint = {};
  std::optional<CatalogFile> catalog = {};

  StoredMetadata metadata() const {
    const std::optional<Checkpoint>& checkpoint = with_checkpoint.changes.checkpoint;
    return {checkpoint.has_value() ? &*checkpoint : nullptr,
            catalog.has_value() ? &*catalog : nullptr};
  }
};

absl::StatusOr<PointBody> ReadBodyUnlessLost(ObjectStore* store, int64_t number) {
  if (number == 0) return PointBody();
  absl::StatusOr<StoredPoint> point = ReadPoint(store, number);
  if (absl::IsDataLoss(point.status())) return PointBody();
  EVENTLOG_RETURN_IF_ERROR(point);
  return std::move(point->body);
}

absl::StatusOr<MetadataPoints> ReadMetadataPoints(ObjectStore* store, const PointHeader& last) {
  MetadataPoints points;
  EVENTLOG_ASSIGN_OR_RETURN(points.with_checkpoint,
                            ReadBodyUnlessLost(store, last.checkpoint_point));
  points.catalog = points.with_checkpoint.changes.catalog;
  if (last.catalog_point != last.checkpoint_point) {
    EVENTLOG_ASSIGN_OR_RETURN(PointBody body, ReadBodyUnlessLost(store, last.catalog_point));
    points.catalog = std::move(body.changes.catalog);
  }
  return points;
}

// Whether a log that was restored from this log's history has taken over the store. A restore skips
// a block of leader epochs, unlike the reopenings that separate a log from its older copy.
bool IsReplaced(const PointHeader& last, const LogCut& cut) {
  const int32_t epoch = cut.metadata.checkpoint.leader_epoch;
  return last.generation > 1 && last.leader_epoch > epoch &&
         last.leader_epoch >= NextBackupBlock(epoch);
}

absl::StatusOr<PointHeader> PrepareStartPoint(const ContinuousBackupOptions& options,
                                              const PointHeader& last, const CutSource& source) {
  ObjectStore* const store = options.store.get();
  EVENTLOG_ASSIGN_OR_RETURN(const LogCut cut, FindCutWithRetries(source));
  PointHeader start = last;
  start.log_id = cut.metadata.checkpoint.log_id;
  start.leader_epoch = cut.metadata.checkpoint.leader_epoch;
  start.interval_ms = absl::ToInt64Milliseconds(options.interval);
  const absl::Duration usual = last.number == 0 ? kDefaultKeep : absl::Milliseconds(last.keep_ms);
  start.keep_ms =
      std::min(absl::ToInt64Milliseconds(options.keep.value_or(usual)), kMaxPointTimeMs);
  start.generation = std::max(last.generation, 1);
  if (last.last_restorable() == 0) return start;  // there is no history to protect
  EVENTLOG_RETURN_IF_ERROR(CheckSameLog(store->location(), last, cut));
  EVENTLOG_ASSIGN_OR_RETURN(const MetadataPoints stored, ReadMetadataPoints(store, last));
  const absl::Status continues =
      CheckContinues(store->location(), last, stored.metadata(), source, cut);
  if (continues.ok()) return start;
  if (!options.force)
    return IsReplaced(last, cut) ? absl::AbortedError(continues.message()) : continues;
  BeginGeneration(&start);
  return start;
}

absl::StatusOr<std::optional<ChainEnd>> FindChainEnd(ObjectStore* store, const PointHeader& start,
                                                     const Audit& audit) {
  if (start.catalog_point == 0 || !audit.loss.ok()) return std::nullopt;
  EVENTLOG_ASSIGN_OR_RETURN(MetadataPoints stored, ReadMetadataPoints(store, start));
  auto& [index, changes] = stored.with_checkpoint;
  const auto base_point = ReadPointHeader(store, start.base.point);
  if (!absl::IsDataLoss(base_point.status())) EVENTLOG_RETURN_IF_ERROR(base_point);
  if (!base_point.ok() || !changes.checkpoint.has_value() || !stored.catalog.has_value()) {
    return std::nullopt;
  }
  for (const auto& [key, end_offset] : audit.point->body.index.ends) index.ends[key] = end_offset;
  std::erase_if(index.ends, [&](const auto& end) {
    return FindCatalogTopic(*stored.catalog, end.first.first) == nullptr;
  });
  ChainEnd chain = {
      .differ = LogDiffer({*std::move(changes.checkpoint), *std::move(stored.catalog)}, index.ends),
      .parts = audit.point->body.index.parts,
      .base_bytes = start.base.manifest.bytes,
      .base_steady_ms = base_point->steady_ms};
  if (chain.differ.state_hash() != start.state_hash) return std::nullopt;
  for (const ChunkRef& chunk : ChunksOf(audit.manifest->segments)) chain.base_bytes += chunk.bytes;
  for (const auto& [id, pieces] : audit.manifest->segments) {
    if (id.name.is_replacement()) chain.rewritten.insert(id);
  }
  return chain;
}

}  // namespace

absl::StatusOr<PointHeader> TakeOverStore(
    const ContinuousBackupOptions& options,
    absl::FunctionRef<absl::StatusOr<CutSource>()> new_source) {
  const auto prepare = [&](const PointHeader& last) -> absl::StatusOr<PointHeader> {
    // Read the log after the store, because another backup may have stored a newer state.
    EVENTLOG_ASSIGN_OR_RETURN(const CutSource source, new_source());
    return PrepareStartPoint(options, last, source);
  };
  return PutStartPoint(options.store.get(), prepare);
}

absl::StatusOr<StoreContents> ReadStoreContents(ObjectStore* store, const PointHeader& start) {
  StoreContents contents;
  if (start.previous == 0) return contents;
  PointHeader newest = start;  // which repeats that point's base and sizes
  newest.number = start.previous;
  EVENTLOG_ASSIGN_OR_RETURN(contents.audit, AuditPoint(store, newest));
  EVENTLOG_ASSIGN_OR_RETURN(contents.chain, FindChainEnd(store, start, contents.audit));
  return contents;
}

}  // namespace eventlog::inline v1::internal
