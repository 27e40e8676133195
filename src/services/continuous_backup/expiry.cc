#include "continuous_backup/expiry.h"

#include <algorithm>
#include <set>

#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "continuous_backup/parallel_requests.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<Expiry> Expiry::Plan(ObjectStore* store, int64_t newest, int64_t cutoff_ms) {
  Expiry expiry(store);
  const auto is_old = [cutoff_ms](const PointHeader& point) -> absl::StatusOr<bool> {
    return point.steady_ms <= cutoff_ms;
  };
  EVENTLOG_ASSIGN_OR_RETURN(const PointBoundary boundary, FindBoundary(store, 1, newest, is_old));
  if (!boundary.before.has_value()) return expiry;
  const BaseRef& base = boundary.before->base;
  const auto manifest = ReadManifest(store, base);
  // An earlier expiry with a later cutoff has deleted it, or a later base will replace it.
  if (absl::IsDataLoss(manifest.status())) return expiry;
  EVENTLOG_RETURN_IF_ERROR(manifest);
  const std::set<ChunkRef> used = ChunksOf(manifest->segments);
  EVENTLOG_ASSIGN_OR_RETURN(const auto stored, ListChunks(store, 0, base.point));
  int64_t oldest_garbage = base.point;
  for (const auto& [chunk, bytes] : stored) {
    if (chunk == base.manifest || used.contains(chunk)) continue;
    expiry.chunks_.push_back(ChunkName(chunk));
    oldest_garbage = std::min(oldest_garbage, chunk.after_point);
  }
  // The manifest of an older base is deleted after its points.
  if (!expiry.chunks_.empty()) {
    EVENTLOG_RETURN_IF_ERROR(expiry.FindPoints(base.point - 1, oldest_garbage));
  }
  return expiry;
}

absl::StatusOr<bool> Expiry::IsStartPoint(const ListedPoint& point) {
  if (point.bytes >= 0) return IsStartPointSize(point.bytes);
  if (point.number < start_) {
    const auto header = ReadPointHeader(store_, point.number);
    if (!absl::IsDataLoss(header.status())) EVENTLOG_RETURN_IF_ERROR(header);
    start_ = header.ok() ? header->start : point.number;  // a corrupt point may be a start point
  }
  return point.number == start_;
}

// The start points of all earlier runs remain, so the search must stop before it has listed them. A
// base's points begin during the run that uploads its manifest. Before the oldest garbage, several
// start points in a row therefore mark the end of the expired points.
absl::Status Expiry::FindPoints(int64_t newest, int64_t oldest_garbage) {
  constexpr int64_t kListedPoints = 1000;
  constexpr int kLastStartPoints = 8;
  for (int starts = 0; newest > 0;) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto listed, ListPoints(store_, newest, kListedPoints));
    for (const ListedPoint& point : listed) {
      EVENTLOG_ASSIGN_OR_RETURN(const bool is_start, IsStartPoint(point));
      if (!is_start) points_.push_front(PointName(point.number));
      starts = is_start && point.number < oldest_garbage ? starts + 1 : 0;
      if (starts == kLastStartPoints) return absl::OkStatus();
    }
    newest = std::ssize(listed) < kListedPoints ? 0 : listed.back().number - 1;
  }
  return absl::OkStatus();
}

// Deletes the points first. Once a base's own point is gone, the base is known to have expired.
absl::StatusOr<bool> Expiry::Advance(std::size_t parallelism) {
  std::deque<std::string>& names = points_.empty() ? chunks_ : points_;
  const std::size_t count = std::min(names.size(), parallelism);
  EVENTLOG_RETURN_IF_ERROR(
      RequestAll(count, parallelism, [&](std::size_t i) { return store_->Delete(names[i]); }));
  names.erase(names.begin(), names.begin() + static_cast<std::ptrdiff_t>(count));
  return count > 0;
}

}  // namespace eventlog::inline v1::internal
