// Copies scattered pieces of a file mapping (File::MapUnsafe) with one system call.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/types/span.h"
#include "base/mutex.h"
#include "io/staging_memory.h"

namespace eventlog::inline v1::internal {

// Thread-safe. Each concurrent call has staging memory of its own, which later calls reuse.
class Gatherer {
 public:
  static constexpr std::size_t kMaxBytes = 64 << 10;

  // Copies at most kMaxBytes in StagingMemory::kMaxPieces to `to`, one piece after another. Returns
  // false if a piece is unreadable, or no staging memory is available. Reading the file instead
  // then yields the bytes, or the error.
  [[nodiscard]] bool Copy(absl::Span<const std::string_view> pieces, absl::Span<char> to)
      EVENTLOG_LOCKS(mutex_);
  // Frees the staging memory that is not in use.
  void Clear();

 private:
  std::unique_ptr<StagingMemory> Take() EVENTLOG_LOCKS(mutex_);

  Mutex mutex_;
  std::vector<std::unique_ptr<StagingMemory>> unused_ ABSL_GUARDED_BY(mutex_);
  std::size_t count_ ABSL_GUARDED_BY(mutex_) = 0;  // in use or not; a failed creation counts too
};

}  // namespace eventlog::inline v1::internal
