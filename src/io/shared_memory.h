// Memory mapped by two processes. One creates it and sends the descriptor to the other.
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
  // Creates zero-filled memory, and sets *descriptor to the descriptor to send to the other
  // process. Fails with ResourceExhausted.
  static absl::StatusOr<std::shared_ptr<SharedMemory>> Create(
      std::size_t bytes, std::optional<OwnedDescriptor>* descriptor);
  // Maps memory that another process created. Fails with InvalidArgument if its size is outside
  // [least_bytes, most_bytes], or if the other process could still shrink it, which would crash
  // this one. May also fail with ResourceExhausted.
  static absl::StatusOr<std::shared_ptr<SharedMemory>> Map(const OwnedDescriptor& descriptor,
                                                           std::size_t least_bytes,
                                                           std::size_t most_bytes);
  ~SharedMemory();
  SharedMemory(const SharedMemory&) = delete;
  SharedMemory& operator=(const SharedMemory&) = delete;

  // The bytes are page-aligned. The system may round their number up to whole pages.
  absl::Span<char> bytes() const { return bytes_; }

 private:
  explicit SharedMemory(absl::Span<char> bytes) : bytes_(bytes) {}

  const absl::Span<char> bytes_;
};

}  // namespace eventlog::inline v1::internal
