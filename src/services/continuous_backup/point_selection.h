// Chooses the point that a restore uses, and finds another one if objects are lost.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "continuous_backup/history.h"

namespace eventlog::inline v1::internal {

// The object whose loss has ended a restore. At most one field is set.
struct LostObject {
  int64_t point = 0;  // also for one of its parts
  std::optional<ChunkRef> chunk = {};
};

struct SelectedPoint {
  int64_t newest = 0;      // the store's newest point
  PointHeader point = {};  // the last readable one at or before the time; number 0 if there is none
  // DataLoss if a later point, `lost_point`, is unreadable and may be the right one.
  absl::Status loss = {};
  int64_t lost_point = 0;
  std::vector<std::string> warnings = {};
};

// Fails like RequireNewestPoint, and with OutOfRange if `at` precedes the oldest restorable time.
absl::StatusOr<SelectedPoint> SelectPoint(ObjectStore* store, absl::Time at);

// Returns the newest point up to `point` that has the topic. Returns `point` if the store's format
// does not tell. NotFound (kUnknownTopic): no retained point has it.
absl::StatusOr<PointHeader> FindPointWithTopic(ObjectStore* store, PointHeader point,
                                               const std::string& topic);

// Adds the last restorable time to `loss`, or returns OutOfRange if the point has expired since it
// was selected.
absl::Status ExplainLoss(ObjectStore* store, const SelectedPoint& selected, const LostObject& lost,
                         const absl::Status& loss);

}  // namespace eventlog::inline v1::internal
