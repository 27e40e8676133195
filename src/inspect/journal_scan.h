// Finds the groups in a journal file. Unlike recovery, it continues past corruption and modifies
// nothing.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "format/checkpoint.h"
#include "format/journal_group.h"

namespace eventlog::inline v1::inspect {

struct FoundGroup {
  int64_t position = 0;
  int64_t bytes = 0;
  internal::JournalGroup group = {};  // views into the scanned bytes
};

// Returns the complete, verified groups of this log and generation, in file order.
std::vector<FoundGroup> FindGroups(std::string_view bytes, uint64_t generation,
                                   const internal::Uuid& log_id);

// Returns the highest generation among this log's groups, complete or not, or 0 if there are none.
uint64_t FindNewestGeneration(std::string_view bytes, const internal::Uuid& log_id);

// Returns the sequence number of the first journal group that was synced but is missing from
// `groups`, or 0 if none is missing. Groups before the checkpoint are not considered. `groups` must
// come from all journal files. The `synced_upto` fields of the checkpoint and the groups determine
// which groups were synced.
uint64_t FindMissingGroup(const internal::Checkpoint& checkpoint,
                          const std::vector<FoundGroup>& groups);

}  // namespace eventlog::inline v1::inspect
