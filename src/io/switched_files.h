// The file system of a shared log, which is read-only until the process becomes the owner.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/file_system.h"
#include "io/read_only_files.h"

namespace eventlog::inline v1::internal {

// Thread-safe, but SwitchTo must not run concurrently with other calls.
class SwitchedFiles final : public FileSystem {
 public:
  explicit SwitchedFiles(FileSystem* disk) : read_only_(disk) {}

  // Forwards all later calls to `writable`. Null makes the files read-only again.
  void SwitchTo(std::unique_ptr<FileSystem> writable) {
    now_.store(writable == nullptr ? &read_only_ : writable.get());
    writable_ = std::move(writable);
  }

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    return now()->OpenFile(path, how);
  }
  absl::Status CreateDirectory(const std::string& path) override {
    return now()->CreateDirectory(path);
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override {
    return now()->List(directory);
  }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return now()->Rename(from, to);
  }
  absl::Status Link(const std::string& from, const std::string& to) override {
    return now()->Link(from, to);
  }
  absl::Status Remove(const std::string& path) override { return now()->Remove(path); }
  absl::Status SyncDirectory(const std::string& path) override {
    return now()->SyncDirectory(path);
  }
  absl::StatusOr<std::unique_ptr<File>> LockDirectory(const std::string& path) override {
    return now()->LockDirectory(path);
  }
  std::optional<int64_t> FreeBytes(const std::string& directory) override {
    return now()->FreeBytes(directory);
  }

 private:
  FileSystem* now() const { return now_.load(); }

  ReadOnlyFiles read_only_;
  std::unique_ptr<FileSystem> writable_;
  std::atomic<FileSystem*> now_{&read_only_};
};

}  // namespace eventlog::inline v1::internal
