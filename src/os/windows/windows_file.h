// Implements File for a regular file of Windows.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/mutex.h"
#include "eventlog/file_system.h"
#include "os/windows/win32.h"

namespace eventlog::inline v1::internal {

class WindowsFile final : public File {
 public:
  // `path` is for error messages.
  WindowsFile(OwnedDescriptor file, std::string path, bool writable)
      : file_(std::move(file)), path_(std::move(path)), writable_(writable) {}

  absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) override;
  absl::Status WriteAt(int64_t offset, absl::Span<const std::string_view> pieces) override;
  absl::Status Allocate(int64_t offset, int64_t bytes) override;
  absl::Status Truncate(int64_t bytes) override;
  absl::Status SyncData() override EVENTLOG_LOCKS(mutex_);
  absl::StatusOr<int64_t> Size() override;
  absl::Status DropCache() override;
  absl::StatusOr<absl::Span<char>> MapShared(int64_t bytes) override;

 private:
  absl::Status CheckRange(std::string_view call, int64_t offset, int64_t bytes) const;
  absl::Status CheckWritable() const;
  absl::Status Write(int64_t offset, std::string_view bytes);
  HANDLE handle() const { return ToHandle(*file_); }
  DWORD OpenSyncHandle(HANDLE* opened) EVENTLOG_LOCKS(mutex_);

  std::optional<OwnedDescriptor> file_;  // never empty; DropCache replaces it
  const std::string path_;
  const bool writable_;
  Mutex mutex_;
  std::optional<OwnedDescriptor> sync_file_ ABSL_GUARDED_BY(mutex_);  // see OpenSyncHandle
};

}  // namespace eventlog::inline v1::internal
