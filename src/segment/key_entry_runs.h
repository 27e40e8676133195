// An external merge sort, for key index entries that do not fit in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "eventlog/file_system.h"
#include "format/key_index_file.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. Both methods return the errors of the file.
class KeyEntryRuns {
 public:
  // The runs are stored in `file`, from `position` on.
  KeyEntryRuns(File* file, int64_t position) : file_(file), end_(position) {}

  // Sorts the entries, stores them as one run, and clears them.
  absl::Status Add(std::vector<KeyEntry>* entries);
  // Passes all entries to `take` in order, with about `max_entries` in memory. Every part except
  // the last consists of whole index pages. Call it once.
  absl::Status Merge(std::size_t max_entries,
                     absl::FunctionRef<absl::Status(absl::Span<const KeyEntry>)> take);

 private:
  struct Run {
    int64_t position = 0;
    std::size_t unread = 0;
    std::vector<KeyEntry> buffered = {};  // the smallest entry is last
  };
  absl::Status Fill(Run* run, std::size_t max_entries);

  File* const file_;
  int64_t end_;
  std::vector<Run> runs_;
};

}  // namespace eventlog::inline v1::internal
