// Classifies a write by what a full disk means for it (see disk_admission.h).
#pragma once

#include <cstdint>

#include "absl/types/span.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

enum class WriteKind {
  kRecords,   // new records, even if offsets are committed with them
  kOutcome,   // ends work on stored records: dead letters, results of jobs, coordinator state
  kProgress,  // only deliveries, acknowledgements and commits
};

struct SpaceNeed {
  WriteKind kind = WriteKind::kRecords;
  int64_t outcome_bytes = 0;  // the size of the records of a kOutcome write
};

SpaceNeed SpaceNeedOf(absl::Span<const WritePart> parts);

}  // namespace eventlog::inline v1::internal
