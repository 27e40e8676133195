#include "os/windows/windows_file.h"

#include <algorithm>

#include "base/error.h"
#include "os/windows/errors.h"
#include "os/windows/handles.h"

namespace eventlog::inline v1::internal {
namespace {

DWORD BytesPerCall(std::size_t wanted) {
  return static_cast<DWORD>(std::min<std::size_t>(wanted, 16 << 20));
}

// Returns the error of a read or write. Retries it while another program has locked the range, or
// the kernel lacks the memory for it.
DWORD RetryTransfer(absl::FunctionRef<DWORD()> transfer) {
  DWORD error = ERROR_SUCCESS;
  RetryWhileInUse([&]() -> DWORD {
    error = transfer();
    const bool is_transient = error == ERROR_LOCK_VIOLATION || error == ERROR_NO_SYSTEM_RESOURCES;
    return is_transient ? ERROR_SHARING_VIOLATION : ERROR_SUCCESS;
  });
  return error;
}

}  // namespace

absl::StatusOr<std::size_t> WindowsFile::ReadAt(int64_t offset, absl::Span<char> to) {
  EVENTLOG_RETURN_IF_ERROR(CheckRange("read", offset, std::ssize(to)));
  std::size_t done = 0;
  while (done < to.size()) {
    OVERLAPPED at = AtOffset(offset + static_cast<int64_t>(done));
    DWORD got = 0;
    const DWORD error = RetryTransfer([&] {
      return ErrorOf(
          ReadFile(handle(), to.data() + done, BytesPerCall(to.size() - done), &got, &at));
    });
    if (error == ERROR_HANDLE_EOF || (error == ERROR_SUCCESS && got == 0)) break;
    EVENTLOG_RETURN_IF_ERROR(WindowsError(error, "read", path_));
    done += got;
  }
  return done;
}

// Windows has no gathering write for cached files, so small pieces are joined to save system calls.
absl::Status WindowsFile::WriteAt(int64_t offset, absl::Span<const std::string_view> pieces) {
  constexpr std::size_t kMaxJoinedBytes = 64 << 10;
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  std::string joined;
  while (!pieces.empty()) {
    std::string_view next = pieces.front();
    pieces.remove_prefix(1);
    for (joined.clear(); !pieces.empty() && next.size() + pieces[0].size() <= kMaxJoinedBytes;) {
      if (joined.empty()) joined = next;
      next = joined.append(pieces.front());
      pieces.remove_prefix(1);
    }
    EVENTLOG_RETURN_IF_ERROR(Write(offset, next));
    offset += std::ssize(next);
  }
  return absl::OkStatus();
}

absl::Status WindowsFile::Write(int64_t offset, std::string_view bytes) {
  EVENTLOG_RETURN_IF_ERROR(CheckRange("write", offset, std::ssize(bytes)));
  while (!bytes.empty()) {
    OVERLAPPED at = AtOffset(offset);
    DWORD done = 0;
    const DWORD error = RetryTransfer([&] {
      return ErrorOf(WriteFile(handle(), bytes.data(), BytesPerCall(bytes.size()), &done, &at));
    });
    EVENTLOG_RETURN_IF_ERROR(WindowsError(error, "write", path_));
    if (done == 0) return WindowsError(ERROR_WRITE_FAULT, "write", path_);
    bytes.remove_prefix(done);
    offset += done;
  }
  return absl::OkStatus();
}

// NTFS allocates the space of a file when it grows, unless the file is sparse or compressed.
absl::Status WindowsFile::Allocate(int64_t offset, int64_t bytes) {
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  EVENTLOG_RETURN_IF_ERROR(CheckRange("allocate", offset, bytes));
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t size, Size());
  return bytes == 0 || offset + bytes <= size ? absl::OkStatus() : Truncate(offset + bytes);
}

absl::Status WindowsFile::Truncate(int64_t bytes) {
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  EVENTLOG_RETURN_IF_ERROR(CheckRange("truncate", 0, bytes));
  FILE_END_OF_FILE_INFO end = {};
  end.EndOfFile.QuadPart = bytes;
  const DWORD error = RetryWhileInUse([&] {
    return ErrorOf(SetFileInformationByHandle(handle(), FileEndOfFileInfo, &end, sizeof end));
  });
  return WindowsError(error, "truncate", path_);
}

absl::Status WindowsFile::SyncData() {
  HANDLE flushed = handle();
  const DWORD refused = OpenSyncHandle(&flushed);
  if (!writable_ && (refused == ERROR_ACCESS_DENIED || refused == ERROR_WRITE_PROTECT)) {
    // No process of this user can have written to it. ReaderSync recognizes this code.
    return absl::InvalidArgumentError("sync " + path_ + ": the file is read-only");
  }
  return AsFailure(WindowsError(ErrorOf(FlushFileBuffers(flushed)), "sync", path_));
}

// Windows serializes the calls on one handle, so reads and writes would wait for a flush. A flush
// also requires write access, even if the file is only read.
DWORD WindowsFile::OpenSyncHandle(HANDLE* opened) {
  MutexLock lock(&mutex_);
  DWORD error = ERROR_SUCCESS;
  const auto reopen = [&]() ABSL_NO_THREAD_SAFETY_ANALYSIS {
    error = ErrorOf(sync_file_.emplace(Own(ReOpenFile(handle(), GENERIC_WRITE, kShareAll, 0))));
    return error == ERROR_SHARING_VIOLATION && !writable_ ? error : DWORD{ERROR_SUCCESS};
  };
  if (!sync_file_.has_value() || sync_file_->get() < 0) RetryWhileInUse(reopen);
  if (error == ERROR_SUCCESS) *opened = ToHandle(*sync_file_);
  return error;
}

absl::StatusOr<int64_t> WindowsFile::Size() {
  LARGE_INTEGER size = {};
  if (!GetFileSizeEx(handle(), &size)) return WindowsError(GetLastError(), "examine", path_);
  return size.QuadPart;
}

// Windows has no documented way. Its sample FAT driver drops a file's cached pages when the file is
// opened without buffering, provided that no handle with buffering is open.
absl::Status WindowsFile::DropCache() {
  const auto reopen = [](HANDLE file, DWORD access, DWORD flags) {
    return Own(ReOpenFile(file, access, kShareAll, flags));
  };
  const DWORD access = GENERIC_READ | (writable_ ? GENERIC_WRITE : 0);
  const OwnedDescriptor unbuffered = reopen(handle(), access, FILE_FLAG_NO_BUFFERING);
  if (unbuffered.get() < 0) return absl::OkStatus();
  MutexLock lock(&mutex_);
  sync_file_.reset();
  file_.reset();
  reopen(ToHandle(unbuffered), GENERIC_READ, FILE_FLAG_NO_BUFFERING);
  const DWORD error = ErrorOf(file_.emplace(reopen(ToHandle(unbuffered), access, 0)));
  return AsFailure(WindowsError(error, "reopen", path_));
}

// A mapped file cannot be truncated, and Windows does not promise that ReadFile sees its stores.
absl::StatusOr<absl::Span<char>> WindowsFile::MapShared(int64_t /*bytes*/) {
  return absl::UnimplementedError(path_ + ": files are not mapped on Windows");
}

// Windows would append at offset -1, and use the handle's position at offset -2.
absl::Status WindowsFile::CheckRange(std::string_view call, int64_t offset, int64_t bytes) const {
  if (offset < 0 || bytes < 0) return WindowsError(ERROR_NEGATIVE_SEEK, call, path_);
  return WindowsError(bytes > INT64_MAX - offset ? ERROR_FILE_TOO_LARGE : ERROR_SUCCESS, call,
                      path_);
}

absl::Status WindowsFile::CheckWritable() const {
  return writable_ ? absl::OkStatus() : absl::PermissionDeniedError(path_ + ": opened read-only");
}

}  // namespace eventlog::inline v1::internal
