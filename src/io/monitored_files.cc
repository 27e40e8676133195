#include "io/monitored_files.h"

#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {
namespace {

// NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): no caller passes a temporary
const absl::Status& StatusIn(const absl::Status& result) { return result; }
template <typename T>
const absl::Status& StatusIn(const absl::StatusOr<T>& result) {
  return result.status();
}

// Runs `operation` and records its error, if any. It takes a function instead of a result so that
// the result is never moved, which matters because every append passes through here.
template <typename Operation>
auto Monitor(StorageErrors* errors, const Operation& operation) {
  auto result = operation();
  if (!result.ok()) errors->RecordFileError(StatusIn(result));
  return result;
}

// Returns the result of `operation`, which has failed with `result`, after any retries with space
// from the reserve.
template <typename Result, typename Operation>
Result RetryWithReserve(Result result, DiskReserve* reserve, bool is_covered, int64_t bytes,
                        const Operation& operation) {
  if (!IsDiskFull(StatusIn(result))) return result;
  reserve->NoteDiskFull();
  if (!is_covered) return result;
  reserve->Supply(bytes, [&] {
    result = operation();
    return !IsDiskFull(StatusIn(result));
  });
  return result;
}

class MonitoredFile final : public File {
 public:
  MonitoredFile(std::unique_ptr<File> inner, StorageErrors* errors, DiskReserve* reserve,
                bool is_covered)
      : inner_(std::move(inner)), errors_(errors), reserve_(reserve), is_covered_(is_covered) {}

  absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) override {
    return Monitor(errors_, [&] { return inner_->ReadAt(offset, to); });
  }
  absl::Status WriteAt(int64_t offset, absl::Span<const std::string_view> pieces) override {
    const auto write = [&] { return inner_->WriteAt(offset, pieces); };
    absl::Status written = Monitor(errors_, write);
    if (written.ok()) return written;
    int64_t bytes = 0;
    for (const std::string_view piece : pieces) bytes += std::ssize(piece);
    written = RetryWithReserve(std::move(written), reserve_, is_covered_, bytes, write);
    return written;
  }
  absl::Status Allocate(int64_t offset, int64_t bytes) override {
    const auto allocate = [&] { return inner_->Allocate(offset, bytes); };
    absl::Status allocated =
        RetryWithReserve(Monitor(errors_, allocate), reserve_, is_covered_, bytes, allocate);
    if (allocated.ok()) reserve_->NoteAllocated(bytes);
    return allocated;
  }
  absl::Status Truncate(int64_t bytes) override {
    const auto truncate = [&] { return inner_->Truncate(bytes); };  // may copy a shared block
    return RetryWithReserve(Monitor(errors_, truncate), reserve_, is_covered_, /*bytes=*/1,
                            truncate);
  }
  absl::Status SyncData() override {
    return Monitor(errors_, [&] { return inner_->SyncData(); });
  }
  void StartWriteback() override { inner_->StartWriteback(); }
  absl::StatusOr<int64_t> Size() override {
    return Monitor(errors_, [&] { return inner_->Size(); });
  }
  absl::Status DropCache() override {
    return Monitor(errors_, [&] { return inner_->DropCache(); });
  }
  absl::StatusOr<absl::Span<char>> MapShared(int64_t bytes) override {
    return Monitor(errors_, [&] { return inner_->MapShared(bytes); });
  }
  bool Prefetch(int64_t offset, int64_t bytes) override { return inner_->Prefetch(offset, bytes); }
  std::shared_ptr<char> MapUnsafe(int64_t bytes, Access access) override {
    return inner_->MapUnsafe(bytes, access);
  }

 private:
  const std::unique_ptr<File> inner_;
  StorageErrors* const errors_;
  DiskReserve* const reserve_;
  const bool is_covered_;  // see DiskReserve::Covers
};

class MonitoredFiles final : public FileSystem {
  // Runs an operation that adds `path` to its directory, which may need a block.
  template <typename Operation>
  auto AddName(const std::string& path, const Operation& operation) {
    return RetryWithReserve(Monitor(errors_, operation), reserve_, reserve_->Covers(path),
                            /*bytes=*/1, operation);
  }

 public:
  MonitoredFiles(FileSystem* inner, StorageErrors* errors, DiskReserve* reserve)
      : inner_(inner), errors_(errors), reserve_(reserve) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    const auto open = [&] { return inner_->OpenFile(path, how); };
    EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<File> file, AddName(path, open));
    return std::make_unique<MonitoredFile>(std::move(file), errors_, reserve_,
                                           reserve_->Covers(path));
  }
  absl::Status CreateDirectory(const std::string& path) override {
    return AddName(path, [&] { return inner_->CreateDirectory(path); });
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override {
    return Monitor(errors_, [&] { return inner_->List(directory); });
  }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return AddName(from, [&] { return inner_->Rename(from, to); });
  }
  absl::Status Link(const std::string& from, const std::string& to) override {
    return AddName(to, [&] { return inner_->Link(from, to); });
  }
  absl::Status Remove(const std::string& path) override {
    return Monitor(errors_, [&] { return inner_->Remove(path); });
  }
  absl::Status SyncDirectory(const std::string& path) override {
    return Monitor(errors_, [&] { return inner_->SyncDirectory(path); });
  }
  absl::StatusOr<std::unique_ptr<File>> LockDirectory(const std::string& path) override {
    return Monitor(errors_, [&] { return inner_->LockDirectory(path); });
  }
  std::optional<int64_t> FreeBytes(const std::string& directory) override {
    // The disk may have free space that a quota keeps the log from using.
    return reserve_->is_space_scarce() ? 0 : inner_->FreeBytes(directory);
  }

 private:
  FileSystem* const inner_;
  StorageErrors* const errors_;
  DiskReserve* const reserve_;
};

}  // namespace

std::unique_ptr<FileSystem> MonitorFiles(FileSystem* inner, StorageErrors* errors,
                                         DiskReserve* reserve) {
  return std::make_unique<MonitoredFiles>(inner, errors, reserve);
}

}  // namespace eventlog::inline v1::internal
