// A file system that silently drops some calls and reports success. It tests that the campaigns
// detect the resulting data loss.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "support/forwarding_files.h"

namespace eventlog::test {

// Forwards all calls to another file system, except for some syncs and writes.
class ForgetfulFiles final : public ForwardingFiles {
 public:
  // Returns whether to drop this call ("SyncData", "SyncDirectory" or "WriteAt") for this path.
  // Runs on the caller's thread.
  using Forgets = std::function<bool(std::string_view call, const std::string& path)>;

  ForgetfulFiles(FileSystem* inner, Forgets forgets)
      : ForwardingFiles(inner), forgets_(std::move(forgets)) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override;
  absl::Status SyncDirectory(const std::string& path) override {
    return forgets_("SyncDirectory", path) ? absl::OkStatus()
                                           : ForwardingFiles::SyncDirectory(path);
  }

 private:
  class ForgetfulFile;

  const Forgets forgets_;
};

}  // namespace eventlog::test
