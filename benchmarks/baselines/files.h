// Baselines: plain kernel writes, fsyncs and reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace eventlog::bench {

// A file that grows with every write(2).
class GrowingFile {
 public:
  explicit GrowingFile(const std::string& path);
  ~GrowingFile();
  GrowingFile(const GrowingFile&) = delete;
  GrowingFile& operator=(const GrowingFile&) = delete;
  void Write(std::string_view bytes) const;
  // Starts writing the dirty pages from `offset` on to the device, and does not wait for them.
  void StartWriteback(int64_t offset) const;
  void Sync() const;

 private:
  int fd_;
};

// A file that was prefilled and synced, so that syncing an overwrite writes no metadata.
class SyncedFile {
 public:
  SyncedFile(const std::string& path, int64_t blocks);
  ~SyncedFile();
  SyncedFile(const SyncedFile&) = delete;
  SyncedFile& operator=(const SyncedFile&) = delete;
  // Writes the next `blocks` blocks of 4 KiB with pwrite(2), then calls fdatasync(2).
  void WriteBlocks(int64_t blocks = 1);

 private:
  const int64_t blocks_;
  int fd_;
  int64_t next_ = 0;
  std::string bytes_;
};

// Reads the whole file with read(2), in pieces of this size.
void ReadFile(const std::string& path, std::size_t block_bytes);

// Syncs a file and removes it from the page cache.
void Evict(const std::string& path);
// Evicts all files below the directory, including the pages that this process has mapped. The
// mappings stay valid. Releases the process's fcntl(2) locks on these files.
void EvictAll(const std::string& directory);

// The I/O of this process so far, from /proc.
struct IoCounts {
  int64_t written_bytes = 0;  // passed to write(2) and similar calls
  int64_t device_read_bytes = 0;
  int64_t device_written_bytes = 0;  // includes dirty pages, until their file is deleted
};
IoCounts CountIo();

}  // namespace eventlog::bench
