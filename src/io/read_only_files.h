// The file system of a read-only log.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "eventlog/testing/memory_file_system.h"

namespace eventlog::inline v1::internal {

// A read-only view of the file system `disk`. Attempts to modify it return PermissionDenied
// (kReadOnly). New files can still be created and renamed, but they exist only in memory. A reader
// uses them to build an index that the writer has not written yet. Thread-safe. `disk` must be
// thread-safe too, and must outlive this object.
class ReadOnlyFiles final : public FileSystem {
 public:
  explicit ReadOnlyFiles(FileSystem* disk) : disk_(disk) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override;
  absl::Status CreateDirectory(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override {
    return disk_->List(directory);
  }
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Link(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status SyncDirectory(const std::string& path) override {
    return disk_->SyncDirectory(path);
  }
  absl::StatusOr<std::unique_ptr<File>> LockDirectory(const std::string& path) override;

 private:
  FileSystem* const disk_;
  MemoryFileSystem made_;  // in-memory files, all in one directory
};

}  // namespace eventlog::inline v1::internal
