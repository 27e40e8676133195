// The file operations that each POSIX system implements differently. Unless stated otherwise, an
// int result is 0, or -1 with errno set.
#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// These return when the data is on the device. They retry on EINTR.
int SyncFileData(int fd);
int SyncDirectoryEntries(int fd);
int SyncFileSystem(int fd);
// Implements File::StartWriteback, for a file that has no dirty bytes before `dirty_from`.
void StartFileWriteback(int fd, int64_t dirty_from);

// Implements File::Allocate, or fails with EOPNOTSUPP. `*may_share_blocks` starts as true, and
// caches for the next call whether the file can share disk blocks with a copy.
int ReserveSpace(int fd, int64_t offset, int64_t bytes, bool* may_share_blocks);
int DropFileCache(int fd);
// Implements File::Prefetch.
bool PrefetchFile(int fd, int64_t offset, int64_t bytes);
// Implements File::MapShared. Release the result with munmap(2). `path` is for error messages.
absl::StatusOr<absl::Span<char>> MapFile(int fd, std::size_t bytes, const std::string& path);
// Implements File::MapUnsafe. Release the result with munmap(2), unless it is null.
char* MapFileUnsafely(int fd, std::size_t bytes, File::Access access);

// Removes a file or an empty directory.
int RemoveEntry(int directory_fd, const char* path);
int ExchangeNames(const char* first, const char* second);
absl::Time ModificationTime(const struct stat& status);

// Returns the name of the network file system that an open directory is on, or an empty string if
// the kernel reports a local one. `path` is for error messages.
absl::StatusOr<std::string> NetworkFileSystemOf(int directory_fd, const std::string& path);

// Returns a descriptor on which reads and writes fail. See descriptor.cc.
int OpenPlaceholder();
// Returns whether descriptors 0 to 2 are all open. A placeholder counts as closed.
bool StandardStreamsAreOpen();

}  // namespace eventlog::inline v1::internal
