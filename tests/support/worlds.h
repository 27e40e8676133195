// Runs the same test on three kinds of logs: a memory log, a log on a file system in memory, and a
// log in a real directory. For Catch2's GENERATE. Uses public headers only.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/polling.h"
#include "support/temp_dir.h"

namespace eventlog::test {

enum class World { kMemoryLog, kMemoryFileSystem, kDirectory };

// Runs the test once for each kind of log.
inline World AnyWorld() {
  return GENERATE(World::kMemoryLog, World::kMemoryFileSystem, World::kDirectory);
}

inline const char* NameOf(World world) {
  switch (world) {
    case World::kMemoryLog:
      return "memory log";
    case World::kMemoryFileSystem:
      return "memory file system";
    case World::kDirectory:
      break;
  }
  return "directory";
}

// The storage of one log, which can be opened several times. It must outlive the logs.
class Place {
 public:
  explicit Place(World world) : world_(world) {
    if (world_ == World::kDirectory) temp_dir_ = std::make_unique<TempDir>();
  }

  // Options to open the log. The test may change them.
  LogOptions options() {
    LogOptions options;
    options.memory = world_ == World::kMemoryLog;
    if (world_ == World::kMemoryFileSystem) options.file_system = &file_system_;
    if (world_ != World::kMemoryLog) options.directory = directory();
    return options;
  }
  std::string directory() const { return temp_dir_ == nullptr ? "data/log" : *temp_dir_ / "log"; }
  bool survives_close() const { return world_ != World::kMemoryLog; }
  MemoryFileSystem* file_system() { return &file_system_; }

 private:
  const World world_;
  MemoryFileSystem file_system_;
  std::unique_ptr<TempDir> temp_dir_;
};

inline Log OpenLog(LogOptions options) { return Must(Log::Open(std::move(options))); }

// Turns a backup into a log in place, as docs/reference/restores.md describes.
inline void TurnIntoLog(const std::string& backup, FileSystem* files = FileSystem::Posix()) {
  REQUIRE(files->Remove(backup + "/this-is-a-backup").ok());
}
inline Log OpenBackupAsLog(LogOptions options) {
  TurnIntoLog(options.directory,
              options.file_system == nullptr ? FileSystem::Posix() : options.file_system);
  return OpenLog(std::move(options));
}

// The values of all records, in order within a partition.
inline std::vector<std::string> ReadTopic(Log* log, const std::string& topic) {
  auto consumer = Must(log->NewConsumer({.topics = {topic}}));
  return DrainValues(consumer);
}

}  // namespace eventlog::test
