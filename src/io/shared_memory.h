// Memory that two processes have mapped. One makes it and sends its descriptor to the other.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

class SharedMemory {
 public:
  // Filled with zeros. Sets *descriptor, which is for the other process. ResourceExhausted.
  static absl::StatusOr<std::shared_ptr<SharedMemory>> Create(
      std::size_t bytes, std::optional<OwnedDescriptor>* descriptor);
  // Maps what another process has made. InvalidArgument: its size is not within these, or that
  // process could still shrink it, which would kill this one. ResourceExhausted.
  static absl::StatusOr<std::shared_ptr<SharedMemory>> Map(const OwnedDescriptor& descriptor,
                                                           std::size_t least_bytes,
                                                           std::size_t most_bytes);
  ~SharedMemory();
  SharedMemory(const SharedMemory&) = delete;
  SharedMemory& operator=(const SharedMemory&) = delete;

  // They begin at a page.
  absl::Span<char> bytes() const { return bytes_; }

 private:
  explicit SharedMemory(absl::Span<char> bytes) : bytes_(bytes) {}

  const absl::Span<char> bytes_;
};

}  // namespace eventlog::inline v1::internal
