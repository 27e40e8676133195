// Finds the offsets that the log's own records refer to: a group has read the records below its
// committed offset, a queue has the jobs that it has finished, and a transaction has all its
// records when it ends. This orders bypassing records against a journal without watermark notes.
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

// -1: the catalog has no such topic.
int32_t FindTopicId(const CatalogFile& catalog, std::string_view name);

// The highest offset for each partition. DataLoss (kCorruptData); Unimplemented (kNewerFormat).
absl::StatusOr<std::map<PartitionKey, int64_t>> FindReferencedEnds(
    const CatalogFile& catalog, absl::Span<const JournalFrame> frames);

}  // namespace eventlog::inline v1::internal
