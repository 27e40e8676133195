// An open directory, for detecting that it or its entries were removed, moved or replaced. A
// check that fails for another reason, such as a lack of descriptors, reports no such change.
#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/process.h"
#include "io/file_identity.h"
#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

// Thread-safe. The `path` arguments are paths of entries, which are looked up by name in the open
// directory. Symbolic links among them are not followed.
class DirectoryHandle {
 public:
  struct Entry {
    FileIdentity identity;
    UserId user = 0;
  };

  // Fails like FileSystem::List.
  static absl::StatusOr<DirectoryHandle> Open(const std::string& directory);

  int fd() const { return fd_.get(); }
  // Returns true if the directory's path now leads to nothing or to another directory.
  bool HasMoved() const;
  // Fails with NotFound if there is no such entry.
  absl::StatusOr<Entry> Find(const std::string& path) const;
  // Removes a file or an empty directory, and ignores errors.
  void Remove(const std::string& path) const;
  // Fails with PermissionDenied if the directory's mode or its mount forbids writing.
  absl::Status CheckWritable() const;
  // No other call may be in progress or follow.
  void Close() { fd_.Close(); }

 private:
  DirectoryHandle(OwnedDescriptor fd, std::string directory)
      : fd_(std::move(fd)), directory_(std::move(directory)) {}

  OwnedDescriptor fd_;
  std::string directory_;
};

}  // namespace eventlog::inline v1::internal
