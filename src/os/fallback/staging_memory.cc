// These systems map no files, so nothing is copied.
#include "io/staging_memory.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<std::unique_ptr<StagingMemory>> StagingMemory::Create(std::size_t /*bytes*/) {
  return absl::UnimplementedError("only Linux can copy from and to a mapping safely");
}

bool StagingMemory::Gather(absl::Span<const std::string_view> /*pieces*/) const { return false; }

bool StagingMemory::Scatter(std::size_t /*position*/,
                            absl::Span<const absl::Span<char>> /*pieces*/) const {
  return false;
}

}  // namespace eventlog::inline v1::internal
