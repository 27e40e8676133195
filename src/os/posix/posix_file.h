// Implements File for a regular file of the operating system. Invariants:
// - Interrupted system calls are retried and partial ones are continued, so each operation either
//   completes or returns an error.
// - No operation raises a signal.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/file_system.h"
#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

class PosixFile final : public File {
 public:
  // Takes ownership of `fd`. `path` is for error messages.
  PosixFile(int fd, std::string path, bool writable)
      : fd_(fd), path_(std::move(path)), writable_(writable) {}
  ~PosixFile() override;

  absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) override;
  absl::Status WriteAt(int64_t offset, absl::Span<const std::string_view> pieces) override;
  absl::Status Allocate(int64_t offset, int64_t bytes) override;
  absl::Status Truncate(int64_t bytes) override;
  absl::Status SyncData() override;
  void StartWriteback() override;
  absl::StatusOr<int64_t> Size() override;
  absl::Status DropCache() override;
  absl::StatusOr<absl::Span<char>> MapShared(int64_t bytes) override;
  bool Prefetch(int64_t offset, int64_t bytes) override;
  std::shared_ptr<char> MapUnsafe(int64_t bytes, Access access) override;

 private:
  absl::Status Error(std::string_view call) const;
  absl::Status CheckWritable() const;
  absl::Status CheckSize(std::string_view call, int64_t bytes);

  const OwnedDescriptor fd_;
  const std::string path_;
  const bool writable_;
  std::atomic<int64_t> size_limit_{0};  // cached value of RLIMIT_FSIZE
  // The lowest position written since the last fsync or writeback. A hint, so races do no harm.
  std::atomic<int64_t> dirty_from_{INT64_MAX};
  bool may_share_blocks_ = true;  // for ReserveSpace
  absl::Span<char> mapping_;
};

}  // namespace eventlog::inline v1::internal
