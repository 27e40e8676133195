// Base classes for test file systems that change a few calls and forward the others. Uses public
// headers only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/file_system.h"

namespace eventlog::test {

class ForwardingFile : public File {
 public:
  explicit ForwardingFile(std::unique_ptr<File> inner) : inner_(std::move(inner)) {}

  absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) override {
    return inner_->ReadAt(offset, to);
  }
  absl::Status WriteAt(int64_t offset, absl::Span<const std::string_view> pieces) override {
    return inner_->WriteAt(offset, pieces);
  }
  absl::Status Allocate(int64_t offset, int64_t bytes) override {
    return inner_->Allocate(offset, bytes);
  }
  absl::Status Truncate(int64_t bytes) override { return inner_->Truncate(bytes); }
  absl::Status SyncData() override { return inner_->SyncData(); }
  absl::StatusOr<int64_t> Size() override { return inner_->Size(); }
  absl::Status DropCache() override { return inner_->DropCache(); }
  absl::StatusOr<absl::Span<char>> MapShared(int64_t bytes) override {
    return inner_->MapShared(bytes);
  }

 protected:
  File* inner() const { return inner_.get(); }

 private:
  const std::unique_ptr<File> inner_;
};

class ForwardingFiles : public FileSystem {
 public:
  // `inner` must outlive this object.
  explicit ForwardingFiles(FileSystem* inner) : inner_(inner) {}

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    return inner_->OpenFile(path, how);
  }
  absl::Status CreateDirectory(const std::string& path) override {
    return inner_->CreateDirectory(path);
  }
  absl::StatusOr<std::vector<std::string>> List(const std::string& directory) override {
    return inner_->List(directory);
  }
  absl::Status Rename(const std::string& from, const std::string& to) override {
    return inner_->Rename(from, to);
  }
  absl::Status Link(const std::string& from, const std::string& to) override {
    return inner_->Link(from, to);
  }
  absl::Status Remove(const std::string& path) override { return inner_->Remove(path); }
  absl::Status SyncDirectory(const std::string& path) override {
    return inner_->SyncDirectory(path);
  }
  absl::StatusOr<std::unique_ptr<File>> LockDirectory(const std::string& path) override {
    return inner_->LockDirectory(path);
  }

 private:
  FileSystem* const inner_;
};

}  // namespace eventlog::test
