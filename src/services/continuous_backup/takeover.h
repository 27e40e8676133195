// The start of a continuous backup: fences the previous writer, and finds out what the store has.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "continuous_backup/audit.h"
#include "continuous_backup/log_differ.h"
#include "eventlog/continuous_backup.h"

namespace eventlog::inline v1::internal {

inline constexpr absl::Duration kDefaultKeep = absl::Hours(7 * 24);

// Stores a start point. Fails like CheckSameLog, CheckContinues, PutStartPoint and FindCut.
absl::StatusOr<PointHeader> TakeOverStore(
    const ContinuousBackupOptions& options,
    absl::FunctionRef<absl::StatusOr<CutSource>()> new_source);

// The state at the end of an earlier writer's chain.
struct ChainEnd {
  LogDiffer differ;
  std::vector<ChunkRef> parts = {};
  std::set<SegmentId> rewritten = {};  // the base's segments that compaction has written
  int64_t base_bytes = 0;
  int64_t base_steady_ms = 0;
};

struct StoreContents {
  Audit audit = {};  // of the newest point; empty if there is none
  // Not set if the next point needs a base: objects are lost, the point has format version 1, or a
  // new generation begins.
  std::optional<ChainEnd> chain = {};
};

// `start` is the result of TakeOverStore. Fails with the errors of the store.
absl::StatusOr<StoreContents> ReadStoreContents(ObjectStore* store, const PointHeader& start);

}  // namespace eventlog::inline v1::internal
