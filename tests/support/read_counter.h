// A file system wrapper that counts read calls and the bytes that they return. Uses public headers
// only.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/file_system.h"

namespace eventlog::test {

struct Reads {
  int64_t calls = 0;
  int64_t bytes = 0;
};

class ReadCounter final : public FileSystem {
 public:
  explicit ReadCounter(FileSystem* inner) : inner_(inner) {}

  // The reads of all threads while `action` runs.
  template <typename Action>
  Reads During(Action action) {
    const Reads before = {calls_, bytes_};
    action();
    return {calls_ - before.calls, bytes_ - before.bytes};
  }

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    auto file = inner_->OpenFile(path, how);
    if (!file.ok()) return file;
    return std::make_unique<CountedFile>(this, *std::move(file));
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
  class CountedFile final : public File {
   public:
    CountedFile(ReadCounter* counter, std::unique_ptr<File> inner)
        : counter_(counter), inner_(std::move(inner)) {}

    absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) override {
      auto read = inner_->ReadAt(offset, to);
      ++counter_->calls_;
      counter_->bytes_ += static_cast<int64_t>(read.value_or(0));
      return read;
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

   private:
    ReadCounter* const counter_;
    const std::unique_ptr<File> inner_;
  };

  FileSystem* const inner_;
  std::atomic<int64_t> calls_{0};
  std::atomic<int64_t> bytes_{0};
};

}  // namespace eventlog::test
