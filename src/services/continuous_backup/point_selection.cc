#include "continuous_backup/point_selection.h"

#include <algorithm>

#include "base/error.h"
#include "continuous_backup/chunks.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {
namespace {

// Searches each run of increasing times (see PointClock), and prefers the latest time.
absl::StatusOr<PointBoundary> FindPointAt(ObjectStore* store, int64_t newest, absl::Time at,
                                          std::vector<std::string>* warnings) {
  const auto is_before = [at](const PointHeader& point) -> absl::StatusOr<bool> {
    return DescribePoint(point).time <= at;
  };
  PointBoundary best;
  std::optional<PointHeader> next;  // the first point after the run that is being searched
  bool is_ambiguous = false;
  for (int64_t most = newest; most > 0;) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto last, FindPointUpTo(store, most));
    if (!last.has_value()) break;
    const int64_t first = std::max<int64_t>(last->ordered_from, 1);
    EVENTLOG_ASSIGN_OR_RETURN(auto found, FindBoundary(store, first, last->number, is_before));
    const bool is_later =
        found.before.has_value() &&
        (!best.before.has_value() || found.before->time_ms > best.before->time_ms);
    is_ambiguous |= best.before.has_value() && (is_later || found.after.has_value());
    if (!found.after.has_value()) found.after = next;
    if (is_later || !best.before.has_value()) best = found;
    if (at == absl::InfiniteFuture() || first == 1) break;
    const auto header = ReadPointHeader(store, first);
    if (!absl::IsDataLoss(header.status())) EVENTLOG_RETURN_IF_ERROR(header);
    next = header.ok() ? std::optional(*header) : std::nullopt;
    most = first - 1;
  }
  if (is_ambiguous) {
    warnings->push_back(
        "the backup's clock was once set back past this time, so the dates of some restore points "
        "are wrong; check the contents of the restored log");
  }
  return best;
}

// Returns "" unless the log may have had changes at `at` that only `after` has, and that are older
// than a running backup would have left them.
std::string DescribeGap(const PointHeader& before, const PointHeader& after, absl::Time at) {
  const absl::Time known = absl::FromUnixMillis(std::max(before.time_ms, after.unchanged_until_ms));
  if (at - known <= absl::Milliseconds(after.interval_ms) + absl::Seconds(5)) return "";
  return fmt::format(
      "the backup was stopped or behind at {}: the restore point before that time is {}, and the "
      "next one is {}. The restored log lacks the changes between the two",
      FormatPointTime(absl::ToUnixMillis(at)), TimeOfPoint(before), TimeOfPoint(after));
}

// Returns the newest earlier point that does not need the lost object.
absl::StatusOr<std::optional<PointHeader>> FindUnaffectedPoint(ObjectStore* store,
                                                               const PointHeader& selected,
                                                               const LostObject& lost) {
  for (int64_t most = lost.point > 0 ? lost.point - 1 : selected.base.first_point - 1;;) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto point, FindPointUpTo(store, most));
    if (!point.has_value()) return std::nullopt;
    // Several consecutive points may be missing.
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t complete, FindEndOfChain(store, *point));
    const auto manifest = ReadManifest(store, point->base);
    if (!absl::IsDataLoss(manifest.status())) EVENTLOG_RETURN_IF_ERROR(manifest);
    if (!manifest.ok() || (lost.chunk && ChunksOf(manifest->segments).contains(*lost.chunk))) {
      most = point->base.first_point - 1;
    } else if (complete < point->number) {
      most = complete;
    } else {
      return point;
    }
  }
}

// Fails with OutOfRange if the backup has expired the point since it was selected.
absl::Status CheckNotExpired(ObjectStore* store, const SelectedPoint& selected) {
  const PointHeader& point = selected.point;
  EVENTLOG_ASSIGN_OR_RETURN(const NewestPoint newest, RequireNewestPoint(store));
  const bool may_expire = newest.number > selected.newest ||
                          point.steady_ms < newest.header->steady_ms - newest.header->keep_ms;
  if (point.number == 0 || !may_expire) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto oldest, FindOldestPoint(store, newest.number));
  if (!oldest.has_value() || oldest->number <= point.number) return absl::OkStatus();
  return absl::OutOfRangeError(fmt::format(
      "the restore point of {} expired during the restore, and the oldest restorable time is now "
      "{}; choose a later time, or stop the backup, which stops expiry",
      TimeOfPoint(point), TimeOfPoint(*oldest)));
}

}  // namespace

absl::StatusOr<SelectedPoint> SelectPoint(ObjectStore* store, absl::Time at) {
  EVENTLOG_ASSIGN_OR_RETURN(const NewestPoint newest, RequireNewestPoint(store));
  SelectedPoint selected = {.newest = newest.number};
  EVENTLOG_ASSIGN_OR_RETURN(const auto boundary,
                            FindPointAt(store, newest.number, at, &selected.warnings));
  const auto& [before, after] = boundary;
  // Expiry deletes a base's own point first.
  if (after.has_value() &&
      (!before.has_value() ||
       absl::IsDataLoss(ReadPointHeader(store, before->base.point).status()))) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto oldest, FindOldestPoint(store, newest.number));
    if (oldest.has_value() && DescribePoint(*oldest).time > at) {
      return absl::OutOfRangeError(fmt::format("the oldest restorable time of {} is {}",
                                               store->location(), TimeOfPoint(*oldest)));
    }
  }
  // The point that should be restored may be one that is missing.
  const int64_t last = after.has_value()                       ? after->previous
                       : newest.header->number < newest.number ? newest.number
                                                               : newest.header->last_restorable();
  selected.point = before.value_or(PointHeader());
  if (before.has_value() && (last == before->number || DescribePoint(*before).time == at)) {
    const std::string gap = after.has_value() ? DescribeGap(*before, *after, at) : "";
    if (!gap.empty()) selected.warnings.push_back(gap);
    return selected;
  }
  selected.lost_point = last;
  selected.loss = ReadPointHeader(store, last).status();
  if (selected.loss.ok())
    return absl::UnavailableError(store->location() + " has changed; try again");
  if (!absl::IsDataLoss(selected.loss)) return selected.loss;
  return selected;
}

absl::StatusOr<PointHeader> FindPointWithTopic(ObjectStore* store, PointHeader point,
                                               const std::string& topic) {
  const PointHeader newest = point;
  while (point.catalog_point > 0) {
    const absl::StatusOr<StoredPoint> stored = ReadPoint(store, point.catalog_point);
    // The restore reports the loss, unless the point has merely expired.
    if (absl::IsDataLoss(stored.status())) return point;
    EVENTLOG_RETURN_IF_ERROR(stored);
    const std::optional<CatalogFile>& catalog = stored->body.changes.catalog;
    const auto is_it = [&topic](const CatalogTopic& each) { return each.name == topic; };
    if (!catalog || std::any_of(catalog->topics.begin(), catalog->topics.end(), is_it))
      return point;
    EVENTLOG_ASSIGN_OR_RETURN(const auto before, FindPointUpTo(store, point.catalog_point - 1));
    if (before.has_value()) {
      point = *before;
      const absl::Status base = ReadPointHeader(store, point.base.point).status();
      if (base.ok()) continue;
      if (!absl::IsDataLoss(base)) return base;
    }
    return MakeError(
        ErrorReason::kUnknownTopic,
        fmt::format("no restore point of {} from {} to {} has the topic {}", store->location(),
                    TimeOfPoint(stored->header), TimeOfPoint(newest), topic));
  }
  return point;
}

absl::Status ExplainLoss(ObjectStore* store, const SelectedPoint& selected, const LostObject& lost,
                         const absl::Status& loss) {
  if (!absl::IsDataLoss(loss)) return loss;
  if (absl::Status expired = CheckNotExpired(store, selected); absl::IsOutOfRange(expired)) {
    return expired;
  }
  const auto point = FindUnaffectedPoint(store, selected.point, lost);
  if (!point.ok()) return loss;
  return MakeError(
      ReasonOf(loss),
      fmt::format(
          "{}; nothing was restored. {}. To restore what remains of this time, pass --salvage "
          "(StoreRestoreOptions::salvage)",
          std::string(loss.message()),
          point->has_value() ? "The last restorable time before it is " + TimeOfPoint(**point)
                             : "No earlier time is restorable either"));
}

}  // namespace eventlog::inline v1::internal
