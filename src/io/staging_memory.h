// Memory through which the kernel copies to and from file mappings (File::MapUnsafe). Where a load
// or a store would raise SIGBUS, such a copy fails instead. One system call copies many pieces, and
// costs less than one write to the file.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "io/owned_descriptor.h"
#include "io/shared_memory.h"

namespace eventlog::inline v1::internal {

// Uses one descriptor. Threads may use different bytes concurrently. In a forked child, all copies
// fail.
class StagingMemory {
 public:
  static constexpr std::size_t kMaxPieces = 256;

  // Errors: ResourceExhausted; any other error means that the system lacks such memory.
  static absl::StatusOr<std::unique_ptr<StagingMemory>> Create(std::size_t bytes);

  char* bytes() const { return memory_->bytes().data(); }
  // Copies the pieces to the start of this memory, one after another. Returns false if one is
  // unreadable.
  [[nodiscard]] bool Gather(absl::Span<const std::string_view> pieces) const;
  // Fills the pieces in order with the bytes from `position` on. Returns false if one is not
  // writable; later ones are then unchanged.
  [[nodiscard]] bool Scatter(std::size_t position, absl::Span<const absl::Span<char>> pieces) const;

 private:
  StagingMemory() = default;

  std::optional<OwnedDescriptor> descriptor_;
  std::shared_ptr<SharedMemory> memory_;
};

}  // namespace eventlog::inline v1::internal
