// Checks that the store has the objects of one point, without downloading its records.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "absl/status/statusor.h"
#include "continuous_backup/history.h"

namespace eventlog::inline v1::internal {

struct Audit {
  // These are not set if they are missing or corrupt.
  std::optional<Manifest> manifest = {};
  std::optional<StoredPoint> point = {};
  std::set<ChunkRef> lost_chunks = {};
  int64_t losses = 0;      // missing or truncated objects; those of the chain count as one
  absl::Status loss = {};  // DataLoss for the first of them, or OK
};

// Downloads the point and its manifest, and lists its other objects. `point` must not be a start
// point. Fails with the errors of the store.
absl::StatusOr<Audit> AuditPoint(ObjectStore* store, const PointHeader& point);

}  // namespace eventlog::inline v1::internal
