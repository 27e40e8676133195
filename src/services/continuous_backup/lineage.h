// Decides whether a log continues the history in a store. An older or a restored copy of the log
// must not become the newest restore point unnoticed, because the real history would then expire.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "backup/cut.h"
#include "continuous_backup/object_format.h"

namespace eventlog::inline v1::internal {

// Fails with FailedPrecondition if the store, whose newest point is `point`, has another log.
absl::Status CheckSameLog(const std::string& store, const PointHeader& point, const LogCut& cut);

// What a store's newest point proves about the log. Either may be unknown.
struct StoredMetadata {
  const Checkpoint* checkpoint = nullptr;
  const CatalogFile* catalog = nullptr;
};

// Fails with FailedPrecondition unless the log has the point's leader epoch or a successor of it,
// and has all records that the stored checkpoint proves durable.
absl::Status CheckContinues(const std::string& store, const PointHeader& point,
                            const StoredMetadata& stored, const CutSource& source,
                            const LogCut& cut);

// Makes a start point the first of a new generation, which does not continue the earlier points.
void BeginGeneration(PointHeader* start);

// Returns the leader epoch for a log that takes over a store whose newest point has `epoch`. It is
// above the epochs of the copies that were restored from the store without taking it over.
int32_t ResumedEpoch(int32_t epoch);

}  // namespace eventlog::inline v1::internal
