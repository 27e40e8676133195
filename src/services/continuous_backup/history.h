// Finds and reads the points of a store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "continuous_backup/object_format.h"
#include "eventlog/continuous_backup.h"

namespace eventlog::inline v1::internal {

// Returns DataLoss (kDurableDataMissing).
absl::Status MissingObject(const ObjectStore& store, const std::string& name);
// Returns the object, or its first `max_bytes`. Fails with MissingObject.
absl::StatusOr<std::string> ReadObject(ObjectStore* store, const std::string& name,
                                       int64_t max_bytes = kMaxObjectBytes);

struct StoredPoint {
  PointHeader header = {};
  PointBody body = {};
  int64_t bytes = 0;
};
// These fail with DataLoss if the point is missing or corrupt.
absl::StatusOr<PointHeader> ReadPointHeader(ObjectStore* store, int64_t number);
absl::StatusOr<StoredPoint> ReadPoint(ObjectStore* store, int64_t number);

struct ListedPoint {
  int64_t number = 0;
  int64_t bytes = -1;  // -1: unknown
};
// Returns the newest `limit` points up to `most`, in descending order.
absl::StatusOr<std::vector<ListedPoint>> ListPoints(ObjectStore* store, int64_t most,
                                                    int64_t limit);
// Returns the existing points after `base_point` up to `last`, in ascending order.
absl::StatusOr<std::vector<ListedPoint>> ListChain(ObjectStore* store, int64_t base_point,
                                                   int64_t last);

// Returns the last number up to the point's own for which all points since its base are listed.
absl::StatusOr<int64_t> FindEndOfChain(ObjectStore* store, const PointHeader& point);

struct NewestPoint {
  int64_t number = 0;  // 0 if the store has no point
  // Of the newest readable point, which is an older one if that point is corrupt.
  std::optional<PointHeader> header = {};
};
absl::StatusOr<NewestPoint> FindNewestPoint(ObjectStore* store);
// Like FindNewestPoint, but fails with NotFound (kDirectoryNotFound) unless the store has a point
// that is not a start point.
absl::StatusOr<NewestPoint> RequireNewestPoint(ObjectStore* store);

// Returns the newest point from `least` to `most` that is readable and not a start point.
absl::StatusOr<std::optional<PointHeader>> FindPointUpTo(ObjectStore* store, int64_t most,
                                                         int64_t least = 1);

// The points on both sides of a boundary. Start points and unreadable points are skipped.
struct PointBoundary {
  std::optional<PointHeader> before = {};
  std::optional<PointHeader> after = {};
};
// Bisects the points from `oldest` to `newest`. `is_before` must hold for a prefix of them.
absl::StatusOr<PointBoundary> FindBoundary(
    ObjectStore* store, int64_t oldest, int64_t newest,
    absl::FunctionRef<absl::StatusOr<bool>(const PointHeader&)> is_before);
// Returns the oldest point whose base has not expired.
absl::StatusOr<std::optional<PointHeader>> FindOldestPoint(ObjectStore* store, int64_t newest);

// Stores a point. Repeating the call after an error is safe. AlreadyExists: another writer has
// stored a point with this number.
absl::Status PutPoint(ObjectStore* store, int64_t number, std::string_view bytes);
// Stores a start point after the newest point, which fences the previous writer. `prepare` receives
// the newest readable header, or an empty one, and returns the start point's header without its
// numbers. It is called again if another writer stores a point first. FailedPrecondition: the store
// overwrites objects, or does not return what it was sent.
absl::StatusOr<PointHeader> PutStartPoint(
    ObjectStore* store, absl::FunctionRef<absl::StatusOr<PointHeader>(const PointHeader&)> prepare);

RestorePoint DescribePoint(const PointHeader& point);
// Formats a Unix time as RFC 3339.
std::string FormatPointTime(int64_t time_ms);
inline std::string TimeOfPoint(const PointHeader& point) { return FormatPointTime(point.time_ms); }

}  // namespace eventlog::inline v1::internal
