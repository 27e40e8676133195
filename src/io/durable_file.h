// Atomic replacement of small files. The library renames files only through these functions.
// Invariant of ReplacedFile: an old version is overwritten only after the rename that replaced it
// is durable, so a crash cannot bring a partly overwritten file back under its real name.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Writes `bytes` to `path` + ".tmp", fsyncs that file, renames it over `path` and fsyncs the
// directory. If the directory fsync fails, `path` may have either the old or the new contents.
// After any other error, the old file is intact. Calls for the same path must not run concurrently.
absl::Status ReplaceFile(FileSystem* file_system, const std::string& path, std::string_view bytes);
// Like the above, but `write` fills the new file. If it returns an error, the old file remains.
absl::Status ReplaceFile(FileSystem* file_system, const std::string& path,
                         absl::FunctionRef<absl::Status(File*)> write);

// A file that can be replaced atomically and repeatedly, even on a completely full disk. Each
// replacement keeps the previous version as a spare file, `path` + ".tmp", with enough space
// allocated for contents of the current size. The next replacement writes into the spare. Its disk
// space is never freed, so other files cannot take it.
class ReplacedFile {
 public:
  ReplacedFile(FileSystem* file_system, std::string path);

  // Like ReplaceFile, but writes the new contents into the spare file. If it fails with
  // ResourceExhausted (kDiskFull), the old file and the spare both remain. Not thread-safe.
  absl::Status Replace(std::string_view bytes);
  // Returns the size of the contents that Replace was last called with.
  int64_t bytes() const { return bytes_; }

 private:
  absl::StatusOr<std::unique_ptr<File>> OpenSpare();
  absl::Status WriteSpare(std::string_view bytes);
  void KeepSpare(bool linked, int64_t bytes);

  FileSystem* const file_system_;
  const std::string path_;
  const std::string spare_;     // path of the spare
  const std::string replaced_;  // temporary name of the previous version
  bool has_spare_ = false;      // this object made the spare; older ones are not reused
  int64_t bytes_ = 0;
};

// Removes the spare and temporary files of a ReplacedFile, including those of an interrupted
// replacement.
absl::Status RemoveSpares(FileSystem* file_system, const std::string& path);

// Renames `from`, which must be fsynced, over `to` in the same directory, and fsyncs the directory.
// After an error, `to` is either the old or the new file. After a kDiskFull error, it is always the
// old file.
absl::Status DurableRename(FileSystem* file_system, const std::string& from, const std::string& to);

// Creates the file `path`, lets `write` fill it, and fsyncs it, but not its directory.
absl::Status WriteNewFile(FileSystem* file_system, const std::string& path,
                          absl::FunctionRef<absl::Status(File*)> write);

// Copies the first `bytes` of `source`, which was opened as `from`. Calls `check` after each chunk,
// and stops at its error. Fails with DataLoss (kDurableDataMissing) if the source is too short.
absl::Status CopyBytes(
    File* source, const std::string& from, File* target, int64_t bytes,
    absl::FunctionRef<absl::Status()> check = [] { return absl::OkStatus(); });

// Reads the whole file. Fails with NotFound if it does not exist, and with DataLoss (kCorruptData)
// if it is larger than `max_bytes`.
absl::StatusOr<std::string> ReadWholeFile(FileSystem* file_system, const std::string& path,
                                          int64_t max_bytes);

// Maximum number of attempts to read data that another process may be changing concurrently.
inline constexpr int kMaxReadAttempts = 100;
// Reads a file that another process may replace through ReplacedFile. That process overwrites the
// old version when it reuses it as the spare, so the contents can change during a read. This
// function therefore repeats the read until two consecutive results are equal, at most
// kMaxReadAttempts times.
absl::StatusOr<std::string> ReadReplacedFile(FileSystem* file_system, const std::string& path,
                                             int64_t max_bytes);

// Creates the directory `path` and its missing ancestors, and fsyncs the parent of each new
// directory. If a directory already exists, its parent is still fsynced where permissions allow,
// because an earlier process may have been killed between the mkdir and the fsync. Returns OK if
// `path` already exists, even if it is not a directory.
absl::Status CreateDirectories(FileSystem* file_system, const std::string& path);

// Removes a file. Returns OK if it does not exist.
absl::Status RemoveIfExists(FileSystem* file_system, const std::string& path);

// Removes a directory, its files, and its subdirectories up to `depth` levels deep. Returns OK if
// the directory does not exist.
absl::Status RemoveTree(FileSystem* file_system, const std::string& directory, int depth);

// Returns "a/b" for "a/b/c" and "a/b/c/", "." for "c", and "/" for "/c" and "/".
std::string ParentDirectory(const std::string& path);

}  // namespace eventlog::inline v1::internal
