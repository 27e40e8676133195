// A file system wrapper that counts read calls and the bytes that they return. Uses public headers
// only.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "support/forwarding_files.h"

namespace eventlog::test {

struct Reads {
  int64_t calls = 0;
  int64_t bytes = 0;
  int64_t prefetches = 0;
};

class ReadCounter final : public ForwardingFiles {
 public:
  explicit ReadCounter(FileSystem* inner) : ForwardingFiles(inner) {}

  // The reads of all threads while `action` runs.
  template <typename Action>
  Reads During(Action action) {
    const Reads before = {calls_, bytes_, prefetches_};
    action();
    return {calls_ - before.calls, bytes_ - before.bytes, prefetches_ - before.prefetches};
  }
  // Makes File::Prefetch report that its bytes are not cached.
  void SetCold(bool is_cold) { is_cold_ = is_cold; }

  absl::StatusOr<std::unique_ptr<File>> OpenFile(const std::string& path, Open how) override {
    auto file = ForwardingFiles::OpenFile(path, how);
    if (!file.ok()) return file;
    return std::make_unique<CountedFile>(this, *std::move(file));
  }

 private:
  class CountedFile final : public ForwardingFile {
   public:
    CountedFile(ReadCounter* counter, std::unique_ptr<File> inner)
        : ForwardingFile(std::move(inner)), counter_(counter) {}

    absl::StatusOr<std::size_t> ReadAt(int64_t offset, absl::Span<char> to) override {
      auto read = ForwardingFile::ReadAt(offset, to);
      ++counter_->calls_;
      counter_->bytes_ += static_cast<int64_t>(read.value_or(0));
      return read;
    }
    bool Prefetch(int64_t /*offset*/, int64_t /*bytes*/) override {
      ++counter_->prefetches_;
      return counter_->is_cold_;
    }
    std::shared_ptr<char> MapUnsafe(int64_t bytes, Access access) override {
      return inner()->MapUnsafe(bytes, access);
    }

   private:
    ReadCounter* const counter_;
  };

  std::atomic<int64_t> calls_{0};
  std::atomic<int64_t> bytes_{0};
  std::atomic<int64_t> prefetches_{0};
  std::atomic<bool> is_cold_{false};
};

}  // namespace eventlog::test
