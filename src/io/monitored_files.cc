#include "io/monitored_files.h"

#include <string>
#include <utility>
#include <vector>

#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {
namespace {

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

class MonitoredFile final : public File {
 public:
  MonitoredFile(std::unique_ptr<File> inner, StorageErrors* errors)
      : inner_(std::move(inner)), errors_(errors) {}

  absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) override {
    return Monitor(errors_, [&] { return inner_->ReadAt(offset, to); });
  }
  absl::Status WriteAt(int64_t offset, absl::Span<const std::string_view> pieces) override {
    return Monitor(errors_, [&] { return inner_->WriteAt(offset, pieces); });
  }
  absl::Status Allocate(int64_t offset, int64_t bytes) override {
    return Monitor(errors_, [&] { return inner_->Allocate(offset, bytes); });
  }
  absl::Status Truncate(int64_t bytes) override {
    return Monitor(errors_, [&] { return inner_->Truncate(bytes); });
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

 private:
  const std::unique_ptr<File> inner_;
  StorageErrors* const errors_;
};

class MonitoredFiles final : public FileSystem {
 public:
  MonitoredFiles(FileSystem* inner, StorageErrors* errors) : inner_(inner), errors_(errors) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    const auto open = [&] { return inner_->OpenFile(path, how); };
    EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<File> file, Monitor(errors_, open));
    return std::make_unique<MonitoredFile>(std::move(file), errors_);
  }
  absl::Status CreateDirectory(const std::string& path) override {
    return Monitor(errors_, [&] { return inner_->CreateDirectory(path); });
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override {
    return Monitor(errors_, [&] { return inner_->List(directory); });
  }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return Monitor(errors_, [&] { return inner_->Rename(from, to); });
  }
  absl::Status Link(const std::string& from, const std::string& to) override {
    return Monitor(errors_, [&] { return inner_->Link(from, to); });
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
    return inner_->FreeBytes(directory);
  }

 private:
  FileSystem* const inner_;
  StorageErrors* const errors_;
};

}  // namespace

std::unique_ptr<FileSystem> MonitorFiles(FileSystem* inner, StorageErrors* errors) {
  return std::make_unique<MonitoredFiles>(inner, errors);
}

}  // namespace eventlog::inline v1::internal
