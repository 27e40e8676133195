#include "baselines/files.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>

#include "harness/measure.h"

namespace eventlog::bench {
namespace {

constexpr std::size_t kBlockBytes = 4096;

int OpenOrDie(const std::string& path, int flags) {
  const int fd = open(path.c_str(), flags | O_CLOEXEC, 0644);
  Check(fd >= 0, "cannot open a file");
  return fd;
}

// The kernel evicts no page that is in a page table. Unmapping the pages of a private, writable
// mapping would lose its changes, so those stay.
void UnmapPagesBelow(const std::string& directory) {
  const std::string prefix = " " + std::filesystem::canonical(directory).string() + "/";
  std::ifstream maps("/proc/self/maps");
  for (std::string line; std::getline(maps, line);) {
    if (line.find(prefix) == line.npos) continue;
    void* begin = nullptr;
    void* end = nullptr;
    char mode[5] = {};
    Check(std::sscanf(line.c_str(), "%p-%p %4s", &begin, &end, mode) == 3,
          "cannot parse /proc/self/maps");
    if (mode[1] == 'w' && mode[3] == 'p') continue;
    const auto bytes = static_cast<char*>(end) - static_cast<char*>(begin);
    Check(madvise(begin, static_cast<std::size_t>(bytes), MADV_DONTNEED) == 0,
          "cannot unmap pages");
  }
}

}  // namespace

GrowingFile::GrowingFile(const std::string& path)
    : fd_(OpenOrDie(path, O_WRONLY | O_CREAT | O_TRUNC)) {}

GrowingFile::~GrowingFile() { close(fd_); }

void GrowingFile::Write(std::string_view bytes) const {
  Check(write(fd_, bytes.data(), bytes.size()) == std::ssize(bytes), "cannot write");
}

void GrowingFile::StartWriteback(int64_t offset) const {
  Check(sync_file_range(fd_, offset, 0, SYNC_FILE_RANGE_WRITE) == 0, "cannot start writeback");
}

void GrowingFile::Sync() const { Check(fdatasync(fd_) == 0, "cannot sync"); }

SyncedFile::SyncedFile(const std::string& path, int64_t blocks)
    : blocks_(blocks), fd_(OpenOrDie(path, O_RDWR | O_CREAT | O_TRUNC)) {
  bytes_.assign(kBlockBytes, 'b');
  for (int64_t i = 0; i < blocks; ++i) {
    Check(write(fd_, bytes_.data(), kBlockBytes) == std::ssize(bytes_), "cannot write");
  }
  Check(fsync(fd_) == 0, "cannot sync");
}

SyncedFile::~SyncedFile() { close(fd_); }

void SyncedFile::WriteBlocks(int64_t blocks) {
  if (next_ + blocks > blocks_) next_ = 0;
  bytes_.resize(static_cast<std::size_t>(blocks) * kBlockBytes, 'b');
  const auto position = static_cast<off_t>(next_ * static_cast<int64_t>(kBlockBytes));
  Check(pwrite(fd_, bytes_.data(), bytes_.size(), position) == std::ssize(bytes_), "cannot write");
  Check(fdatasync(fd_) == 0, "cannot sync");
  next_ += blocks;
}

void ReadFile(const std::string& path, std::size_t block_bytes) {
  const int fd = OpenOrDie(path, O_RDONLY);
  std::string bytes(block_bytes, '\0');
  ssize_t got = 0;
  while ((got = read(fd, bytes.data(), bytes.size())) > 0) {
  }
  Check(got == 0, "cannot read");
  close(fd);
}

void Evict(const std::string& path) {
  const int fd = OpenOrDie(path, O_RDONLY);
  Check(fsync(fd) == 0, "cannot sync");
  Check(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0, "cannot evict");
  close(fd);
}

void EvictAll(const std::string& directory) {
  UnmapPagesBelow(directory);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.is_regular_file()) Evict(entry.path().string());
  }
}

IoCounts CountIo() {
  std::ifstream file("/proc/self/io");
  std::map<std::string, int64_t> counts;
  for (std::string name; file >> name;) file >> counts[name];
  Check(!counts.empty(), "cannot read /proc/self/io");
  return {.written_bytes = counts["wchar:"],
          .device_read_bytes = counts["read_bytes:"],
          .device_written_bytes = counts["write_bytes:"] - counts["cancelled_write_bytes:"]};
}

}  // namespace eventlog::bench
