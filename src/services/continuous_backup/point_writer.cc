#include "continuous_backup/point_writer.h"

#include "base/assert.h"
#include "continuous_backup/history.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

absl::Status FencedError(const ObjectStore& store) {
  return absl::AbortedError(
      "this backup was fenced: another backup, or a restore with --resume, has taken over " +
      store.location());
}

void PointWriter::UseBase(const BaseRef& base, int64_t restore_bytes) {
  next_.base = {base.point, stored_.number + 1, base.manifest};
  next_.restore_bytes = restore_bytes;
  std::erase_if(parts_, [&](const ChunkRef& part) { return part.after_point < base.point; });
  needs_metadata_ = true;
}

void PointWriter::AddMetadata(const LogMetadataFiles& metadata, LogChanges* changes) {
  constexpr int64_t kCatalogInterval = 64;
  const bool is_new = needs_metadata_ || changes->catalog.has_value();
  if (is_new) next_.catalog_point = next_.number;
  // The next point and later ones repeat it, because a salvage cannot read a topic without it.
  if ((next_.number - next_.catalog_point) % kCatalogInterval == 1 || is_new)
    changes->catalog = metadata.catalog;
  if (std::exchange(needs_metadata_, false)) changes->checkpoint = metadata.checkpoint;
  if (changes->checkpoint.has_value()) next_.checkpoint_point = next_.number;
}

EndOffsets PointWriter::EndsToStore(EndOffsets ends, bool has_checkpoint) {
  if (has_checkpoint) ends_at_checkpoint_.clear();
  std::erase_if(ends, [this](const auto& end) {
    const auto before = ends_at_checkpoint_.find(end.first);
    return end.second == (before == ends_at_checkpoint_.end() ? 0 : before->second);
  });
  if (has_checkpoint) ends_at_checkpoint_ = ends;
  return ends;
}

std::string PointWriter::Add(NewPoint point) {
  EVENTLOG_ASSERT(!has_pending());
  next_.number = stored_.number + 1;
  next_.previous = stored_.last_restorable();
  next_.leader_epoch = point.metadata.checkpoint.leader_epoch;
  next_.state_hash = point.state_hash;
  std::string warning = clock_.Date(point.time, point.unchanged_until, &next_);
  LogChanges& changes = point.difference.changes;
  AddMetadata(point.metadata, &changes);
  for (const ChunkRef& part : point.difference.parts) {
    next_.restore_bytes += parts_.emplace_back(part).bytes;
  }
  const PointIndex index = {EndsToStore(std::move(point.ends), changes.checkpoint.has_value()),
                            parts_};
  const std::string body = EncodePointBody({index, std::move(changes)});
  if (next_.number > next_.base.point) {
    next_.restore_bytes += kPointFormat.header_bytes + std::ssize(body);
  }
  pending_ = EncodePoint(next_, body);
  return warning;
}

absl::StatusOr<int64_t> PointWriter::Flush() {
  if (!has_pending()) return 0;
  const absl::Status put = PutPoint(store_, next_.number, pending_);
  if (absl::IsAlreadyExists(put)) return FencedError(*store_);
  EVENTLOG_RETURN_IF_ERROR(put);
  stored_ = next_;
  return std::ssize(std::exchange(pending_, std::string()));
}

}  // namespace eventlog::inline v1::internal
