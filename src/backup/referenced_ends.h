// Finds the offsets that the records of the internal topics refer to. A committed offset, a
// finished job or a completed transaction each implies that certain records exist, so a consistent
// backup must include those records. This is needed for journals without watermark notes, because
// the records may have bypassed the journal.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "format/catalog_file.h"
#include "format/file_names.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::internal {

// Returns the ID of the topic, or -1 if the catalog has no such topic.
int32_t FindTopicId(const CatalogFile& catalog, std::string_view name);

// Returns, for each partition, the highest end offset that the records in `frames` refer to.
// Errors: DataLoss (kCorruptData), Unimplemented (kNewerFormat).
absl::StatusOr<std::map<PartitionKey, int64_t>> FindReferencedEnds(
    const CatalogFile& catalog, absl::Span<const JournalFrame> frames);

}  // namespace eventlog::inline v1::internal
