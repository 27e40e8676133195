#include "os/posix/posix_file.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/fork_guard.h"
#include "base/process.h"
#include "io/zeros.h"
#include "os/posix/file_calls.h"
#include "os/posix/posix_path_error.h"
#include "os/posix/retry_on_eintr.h"

namespace eventlog::inline v1::internal {
namespace {

// Returns offset + bytes. On overflow, returns INT64_MAX, which the caller then rejects as too
// large.
int64_t EndOf(int64_t offset, int64_t bytes) {
  int64_t end = 0;
  return __builtin_add_overflow(offset, bytes, &end) ? INT64_MAX : end;
}

}  // namespace

PosixFile::~PosixFile() {
  const bool is_forked = fd_.get() < 0;  // mappings are not inherited (MADV_DONTFORK)
  if (!mapping_.empty() && !is_forked) munmap(mapping_.data(), mapping_.size());
}

absl::StatusOr<std::size_t> PosixFile::ReadAt(int64_t offset, absl::Span<char> to) {
  std::size_t done = 0;
  while (done < to.size()) {
    const ssize_t got = RetryOnEintr([&] {
      return pread(fd_.get(), to.data() + done, to.size() - done,
                   offset + static_cast<int64_t>(done));
    });
    if (got < 0) return Error("read");
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

absl::Status PosixFile::WriteAt(int64_t offset, absl::Span<const std::string_view> pieces) {
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  int64_t end = offset;
  for (const std::string_view piece : pieces) end = EndOf(end, std::ssize(piece));
  if (end > size_limit_.load(std::memory_order_relaxed)) {
    EVENTLOG_RETURN_IF_ERROR(CheckSize("write", end));
  }
  if (offset < dirty_from_.load(std::memory_order_relaxed)) {
    dirty_from_.store(offset, std::memory_order_relaxed);
  }
  for (std::size_t skip = 0;;) {  // bytes of the first piece that are already written
    while (!pieces.empty() && skip >= pieces.front().size()) {
      skip -= pieces.front().size();
      pieces.remove_prefix(1);
    }
    if (pieces.empty()) return absl::OkStatus();
    std::array<iovec, 64> vectors;
    const std::size_t count = std::min(pieces.size(), vectors.size());
    for (std::size_t i = 0; i < count; ++i) {
      const std::string_view piece = pieces[i].substr(i == 0 ? skip : 0);
      vectors[i] = {const_cast<char*>(piece.data()), piece.size()};
    }
    const ssize_t got = RetryOnEintr(
        [&] { return pwritev(fd_.get(), vectors.data(), static_cast<int>(count), offset); });
    if (got < 0) return Error("write");
    if (got == 0) return ErrnoError(EIO, "write", path_);  // no progress: avoid an endless loop
    offset += got;
    skip += static_cast<std::size_t>(got);
  }
}

absl::Status PosixFile::Allocate(int64_t offset, int64_t bytes) {
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  if (bytes == 0) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(CheckSize("allocate", EndOf(offset, bytes)));
  if (ReserveSpace(fd_.get(), offset, bytes, &may_share_blocks_) == 0) return absl::OkStatus();
  if (errno != EOPNOTSUPP) return Error("allocate");
  // Extend the file with zeros, and leave existing contents unchanged.
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t file_bytes, Size());
  return WriteZeros(this, std::max(offset, file_bytes), EndOf(offset, bytes));
}

absl::Status PosixFile::Truncate(int64_t bytes) {
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  EVENTLOG_RETURN_IF_ERROR(CheckSize("truncate", bytes));
  return RetryOnEintr([&] { return ftruncate(fd_.get(), bytes); }) == 0 ? absl::OkStatus()
                                                                        : Error("truncate");
}

absl::Status PosixFile::SyncData() {
  dirty_from_.store(INT64_MAX, std::memory_order_relaxed);
  return SyncFileData(fd_.get()) == 0 ? absl::OkStatus() : AsFailure(Error("sync"));
}

absl::StatusOr<int64_t> PosixFile::Size() {
  struct stat status;
  if (fstat(fd_.get(), &status) != 0) return Error("stat");
  return status.st_size;
}

bool PosixFile::Prefetch(int64_t offset, int64_t bytes) {
  return PrefetchFile(fd_.get(), offset, bytes);
}

void PosixFile::StartWriteback() {
  const int64_t dirty_from = dirty_from_.exchange(INT64_MAX, std::memory_order_relaxed);
  if (dirty_from != INT64_MAX) StartFileWriteback(fd_.get(), dirty_from);
}

absl::Status PosixFile::DropCache() {
  return DropFileCache(fd_.get()) == 0 ? absl::OkStatus() : Error("advise");
}

absl::StatusOr<absl::Span<char>> PosixFile::MapShared(int64_t bytes) {
  EVENTLOG_RETURN_IF_ERROR(CheckWritable());
  EVENTLOG_ASSIGN_OR_RETURN(const int64_t file_bytes, Size());
  // The mapping must not extend past the end of the file, because a write there raises SIGBUS.
  if (!mapping_.empty() || bytes <= 0 || bytes > file_bytes) {
    return absl::FailedPreconditionError(fmt::format(
        "cannot map {}: the file is already mapped, or is shorter than {} bytes", path_, bytes));
  }
  if (!std::in_range<std::size_t>(bytes)) return PathError(ENOMEM, "map", path_);
  EVENTLOG_ASSIGN_OR_RETURN(mapping_, MapFile(fd_.get(), static_cast<std::size_t>(bytes), path_));
  return mapping_;
}

std::shared_ptr<char> PosixFile::MapUnsafe(int64_t bytes, Access access) {
  if (!std::in_range<std::size_t>(bytes)) return nullptr;
  const auto size = static_cast<std::size_t>(bytes);
  char* const mapping = MapFileUnsafely(fd_.get(), size, access);
  if (mapping == nullptr) return nullptr;
  return {mapping, [size, process = ForkGuard()](char* at) {
            if (!process.Forked()) munmap(at, size);  // mappings are not inherited
          }};
}

absl::Status PosixFile::Error(std::string_view call) const { return PathError(errno, call, path_); }
absl::Status PosixFile::CheckWritable() const {
  if (writable_) return absl::OkStatus();
  return absl::PermissionDeniedError(fmt::format("{}: opened read-only", path_));
}
// Fails with kDiskFull (EFBIG) if a file size of `bytes` would exceed RLIMIT_FSIZE, and refreshes
// size_limit_. To save a system call, WriteAt calls this only when it would exceed size_limit_.
absl::Status PosixFile::CheckSize(std::string_view call, int64_t bytes) {
  const int64_t limit = FileSizeLimit();
  size_limit_.store(limit, std::memory_order_relaxed);
  return bytes <= limit ? absl::OkStatus() : ErrnoError(EFBIG, call, path_);
}

}  // namespace eventlog::inline v1::internal
