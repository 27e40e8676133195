// The file system that a log uses. Tests can replace it to simulate a full disk, I/O errors or
// power loss. eventlog/testing/memory_file_system.h provides an in-memory file system.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/windows_macros.h"

namespace eventlog::inline v1 {

class FileSystem;
namespace internal {
// Returns whether the file system is the operating system's.
inline bool IsPosix(FileSystem* file_system);
}  // namespace internal

// One open file. Offsets and sizes are in bytes. ReadAt, WriteAt and SyncData must be safe to call
// from several threads at the same time, for different ranges; the log never reads a range while it
// writes it. Every method may block on the device. The destructor closes the file without syncing
// it.
//
// Errors of every method: Internal (I/O error), ResourceExhausted (kDiskFull; other system limits),
// PermissionDenied (modifying a file that was opened with kReadOnly). Each method retries
// interrupted and short system calls internally.
class File {
 public:
  virtual ~File() = default;

  // Reads up to `to.size()` bytes at `offset` and returns the number of bytes read. A short read
  // occurs only at the end of the file; at or beyond the end it returns 0.
  [[nodiscard]] virtual absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) = 0;

  // Starts reading these bytes into the system's cache without waiting, so that scattered reads
  // overlap. Returns false if they seem to be cached already. The default only returns false.
  virtual bool Prefetch(int64_t /*offset*/, int64_t /*bytes*/) { return false; }

  // Writes all `pieces` one after another, starting at `offset`. The file grows as needed, and gaps
  // read as zeros. The data is durable only after SyncData. After an error any part may have been
  // written.
  [[nodiscard]] virtual absl::Status WriteAt(int64_t offset,
                                             absl::Span<const std::string_view> pieces) = 0;

  // Reserves disk space for [offset, offset + bytes), so that a later write there does not fail for
  // lack of space. Grows the file if needed; the new bytes read as zeros. Never changes existing
  // bytes. Where the system cannot reserve space, only the part beyond the file's end is reserved,
  // by writing zeros. After an error the size of the file may have changed, but not its contents.
  [[nodiscard]] virtual absl::Status Allocate(int64_t offset, int64_t bytes) = 0;

  // Sets the file size, by truncating the file or extending it with zeros. Durable only after
  // SyncData.
  [[nodiscard]] virtual absl::Status Truncate(int64_t bytes) = 0;

  // Returns when the contents and the size are on the device, like fdatasync(2). Covers everything
  // that was written before the call, through any File of the same file. After an error it is
  // unknown which unsynced data is on the device, and a later success does not prove that it is.
  [[nodiscard]] virtual absl::Status SyncData() = 0;

  // Starts writing unsynced data to the device without waiting for it, so that a later SyncData has
  // less to write. Makes nothing durable; SyncData reports any error. The default does nothing.
  virtual void StartWriteback() {}

  // Returns the size of the file, including allocated space.
  [[nodiscard]] virtual absl::StatusOr<int64_t> Size() = 0;

  // Makes later reads of synced bytes come from the device instead of a cache, as far as the system
  // allows, so that the stored data can be verified. Has no other effect.
  [[nodiscard]] virtual absl::Status DropCache() = 0;

  // Maps the first `bytes` of the file as shared, writable memory until the File is destroyed. A
  // forked child does not inherit the mapping. May be called once per File. FailedPrecondition: a
  // second call, or the file is shorter. Unimplemented: this file system cannot map files, or
  // cannot guarantee disk space for a store into the memory; the log then tries MapUnsafe.
  [[nodiscard]] virtual absl::StatusOr<absl::Span<char>> MapShared(int64_t bytes) = 0;

  // What MapUnsafe allows.
  enum class Access {
    kRead,   // reading, at scattered positions
    kWrite,  // reading and writing
  };
  // Maps the first `bytes` of the file as shared memory, until the result is destroyed. The file
  // may be shorter. An access may raise SIGBUS, so the log only passes this memory to system calls,
  // unless LogTuning::accept_sigbus is set. Returns null if the file cannot be mapped, which is the
  // default; the log then uses ReadAt and WriteAt.
  [[nodiscard]] virtual std::shared_ptr<char> MapUnsafe(int64_t /*bytes*/, Access /*access*/) {
    return nullptr;
  }
};

// Opens and manages files by path. Implementations must be thread-safe. Every method may block on
// the device. A FileSystem must outlive every Log that uses it and every File that it has opened.
//
// Errors of every method: NotFound, AlreadyExists, PermissionDenied, ResourceExhausted (kDiskFull;
// too many open files), Internal (I/O error); FailedPrecondition: the path has the wrong type (a
// directory instead of a file or the reverse, or for OpenFile a symbolic link), or a directory is
// not empty.
class FileSystem {
 public:
  // How OpenFile opens a file.
  enum class Open {
    kExisting,   // for reading and writing; NotFound when it does not exist
    kReadOnly,   // for reading; NotFound when it does not exist
    kCreateNew,  // for reading and writing; AlreadyExists. Durable only after SyncDirectory
  };
  virtual ~FileSystem() = default;

  // Opens a regular file. If the last part of the path is a symbolic link, it is not followed.
  [[nodiscard]] virtual absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path,
                                                                       Open how) = 0;

  // Creates one directory, whose parent must exist. AlreadyExists when anything has that name.
  // Durable only after SyncDirectory of the parent.
  [[nodiscard]] virtual absl::Status CreateDirectory(const std::string& path) = 0;

  // Returns the names of the directory's entries, without the path, in no particular order.
  [[nodiscard]] virtual absl::StatusOr<std::vector<std::string>> List(
      const std::string& directory) = 0;

  // Renames a file. Atomically replaces `to` if it exists. Files that are open under either name
  // stay open. Durable only after SyncDirectory of the parent, or of both parents when they differ.
  // May fail with PermissionDenied for a directory that is locked or contains an open file.
  [[nodiscard]] virtual absl::Status Rename(const std::string& from, const std::string& to) = 0;

  // Creates a hard link, for a snapshot. AlreadyExists. Durable only after SyncDirectory.
  [[nodiscard]] virtual absl::Status Link(const std::string& from, const std::string& to) = 0;

  // Removes a file or an empty directory. An open file stays readable until it is closed. Durable
  // only after SyncDirectory.
  [[nodiscard]] virtual absl::Status Remove(const std::string& path) = 0;

  // Makes the directory's entries durable: everything that was created, renamed, linked or removed
  // in it.
  [[nodiscard]] virtual absl::Status SyncDirectory(const std::string& path) = 0;

  // Locks the directory until the returned File is destroyed. The lock excludes other processes and
  // other openers in this process. A forked child does not inherit it. The methods of the returned
  // File return FailedPrecondition. Does not wait for another holder. FailedPrecondition: kLocked
  // (the message has the process id of the holder), kNotOnThisFileSystem (NFS and similar), or not
  // a directory. PermissionDenied: the directory is not writable, or the log in it belongs to
  // another user.
  [[nodiscard]] virtual absl::StatusOr<std::unique_ptr<File>> LockDirectory(
      const std::string& path) = 0;

  // Returns the space that is available for new data in a directory, or nullopt if it is unknown,
  // which is the default. The log uses it to limit the size of its journal.
  [[nodiscard]] virtual std::optional<int64_t> FreeBytes(const std::string& /*directory*/) {
    return std::nullopt;
  }

  // Returns the operating system's file system. It creates files with mode 0600 and directories
  // with mode 0700, and its descriptors are closed by exec(2). A directory is locked through a file
  // named "lock", which remains after the lock is released. On Windows, paths are UTF-8, and access
  // lists replace the modes. Never null, never destroyed.
  static FileSystem* Posix();

 private:
  friend bool internal::IsPosix(FileSystem* file_system);
  // Replaces dynamic_cast, because the application may be compiled without RTTI.
  virtual bool IsBuiltInFileSystem() const { return false; }
};

// `file_system` may be null.
inline bool internal::IsPosix(FileSystem* file_system) {
  return file_system != nullptr && file_system->IsBuiltInFileSystem();
}

}  // namespace eventlog::inline v1
