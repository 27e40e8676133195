// A file system that silently drops some calls and reports success. It tests that the campaigns
// detect the resulting data loss.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/file_system.h"

namespace eventlog::test {

// Forwards all calls to another file system, except for some syncs and writes.
class ForgetfulFiles final : public FileSystem {
 public:
  // Returns whether to drop this call ("SyncData", "SyncDirectory" or "WriteAt") for this path.
  // Runs on the caller's thread.
  using Forgets = std::function<bool(std::string_view call, const std::string& path)>;

  ForgetfulFiles(FileSystem* inner, Forgets forgets)
      : inner_(inner), forgets_(std::move(forgets)) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override;
  absl::Status CreateDirectory(const std::string& path) override {
    return inner_->CreateDirectory(path);
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override {
    return inner_->List(directory);
  }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return inner_->Rename(from, to);
  }
  absl::Status Link(const std::string& from, const std::string& to) override {
    return inner_->Link(from, to);
  }
  absl::Status Remove(const std::string& path) override { return inner_->Remove(path); }
  absl::Status SyncDirectory(const std::string& path) override {
    return forgets_("SyncDirectory", path) ? absl::OkStatus() : inner_->SyncDirectory(path);
  }
  absl::StatusOr<std::unique_ptr<File>> LockDirectory(const std::string& path) override {
    return inner_->LockDirectory(path);
  }

 private:
  class ForgetfulFile;

  FileSystem* const inner_;
  const Forgets forgets_;
};

}  // namespace eventlog::test
