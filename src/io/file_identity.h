// Detects whether a path still refers to the same file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace eventlog::inline v1::internal {

// Identifies a file. It is unique only while the file is open, because inode numbers are reused.
struct FileIdentity {
  uint64_t device = 0;
  uint64_t inode = 0;

  bool operator==(const FileIdentity&) const = default;
};

// Returns the identity of the file at `path`, following symbolic links. Returns nullopt if the file
// does not exist or cannot be examined.
std::optional<FileIdentity> IdentityOf(const std::string& path);

}  // namespace eventlog::inline v1::internal
