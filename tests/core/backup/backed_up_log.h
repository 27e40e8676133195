// A closed log with several segments and a backup of it, in a file system that tests can corrupt.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "backup/backup.h"
#include "eventlog/eventlog.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/memory_file_system.h"
#include "io/durable_file.h"
#include "support/catch.h"
#include "support/worlds.h"

namespace eventlog::test {

// The paths and contents of all files below `directory`. Empty if it is missing.
inline std::map<std::string, std::string> AllFiles(FileSystem* files,
                                                   const std::string& directory) {
  std::map<std::string, std::string> all;
  for (const std::string& name : files->List(directory).value_or(std::vector<std::string>())) {
    const std::string path = directory + "/" + name;
    if (files->List(path).ok()) {
      all.merge(AllFiles(files, path));
    } else {
      all[path] = internal::ReadWholeFile(files, path, int64_t{1} << 30).value();
    }
  }
  return all;
}

// The log in "log" has a topic "t" with kRecords records. Its backup, "copy", behaves as if it were
// on another disk: the log's files cannot be hard-linked into it.
class BackedUpLog {
 public:
  static constexpr int kRecords = 40;

  BackedUpLog() {
    files_.Intercept([this](const FaultFileSystem::Call& call) {
      if (call.name == "WriteAt" && call.path.contains(".tmp/") && call.path.ends_with(".log"))
        ++segment_writes_;
      const bool crosses = call.name == "Link" && call.path.starts_with("log/segments/");
      return crosses ? absl::InternalError("Invalid cross-device link") : absl::OkStatus();
    });
    Append(kRecords);
    REQUIRE(BackUp().ok());
  }

  FileSystem* files() { return &files_; }
  Log Open(const std::string& directory = "log", RecoveryMode mode = RecoveryMode::kRefuse) {
    return OpenLog({.directory = directory,
                    .recovery_mode = mode,
                    .background_thread = false,
                    .file_system = &files_});
  }
  // Six records fill a segment. Records have one of five keys.
  void Append(int count, char filler = 'a', const std::string& name = "t") {
    Log log = Open();
    const Topic topic = *log.OpenTopic(name, {.segment_bytes = 64 << 10, .batch_bytes = 4 << 10});
    for (int i = 0; i < count; ++i) {
      const std::string value(10'000, filler);
      REQUIRE(topic.Append({.key = std::to_string(i % 5), .value = value}).ok());
    }
  }
  absl::Status BackUp(const BackupOptions& options = {}, const std::string& target = "copy") {
    findings_ = {};
    return internal::BackUp({.file_system = &files_,
                             .log_directory = "log",
                             .directory = target,
                             .options = options,
                             .findings = &findings_});
  }
  // The findings of the last call of BackUp.
  const internal::BackupFindings& findings() const { return findings_; }
  void ReplaceLogBy(const std::string& backup) {
    REQUIRE(internal::RemoveTree(&files_, "log", /*depth=*/2).ok());
    REQUIRE(Log::Restore(backup, "log", &files_).ok());
  }
  // The number of records in "t" after a restore.
  std::size_t CountBackedUp() {
    REQUIRE(internal::RemoveTree(&files_, "drill", /*depth=*/2).ok());
    REQUIRE(Log::Restore("copy", "drill", &files_).ok());
    Log log = Open("drill");
    return ReadTopic(&log, "t").size();
  }
  int64_t TakeSegmentWrites() { return std::exchange(segment_writes_, 0); }

  // A negative `number` counts from the end.
  std::string SegmentOf(const std::string& directory, int number) {
    const std::string partition = directory + "/segments/1-0";
    std::vector<std::string> names = *files_.List(partition);
    std::erase_if(names, [](const std::string& name) { return !name.ends_with(".log"); });
    std::sort(names.begin(), names.end());
    return partition + "/" + *((number < 0 ? names.end() : names.begin()) + number);
  }
  // A negative `position` counts from the end.
  void Overwrite(const std::string& path, int64_t position) {
    const auto file = *files_.OpenFile(path, FileSystem::Open::kExisting);
    const std::string_view bytes = "ZZZZ";
    REQUIRE(file->WriteAt(position < 0 ? *file->Size() + position : position, {&bytes, 1}).ok());
  }
  void Halve(const std::string& path) {
    const auto file = *files_.OpenFile(path, FileSystem::Open::kExisting);
    REQUIRE(file->Truncate(*file->Size() / 2).ok());
  }
  void Remove(const std::string& path) { REQUIRE(files_.Remove(path).ok()); }
  void Touch(const std::string& path) {
    REQUIRE(files_.OpenFile(path, FileSystem::Open::kCreateNew).ok());
  }

 private:
  MemoryFileSystem memory_;
  FaultFileSystem files_{&memory_};
  int64_t segment_writes_ = 0;
  internal::BackupFindings findings_;
};

}  // namespace eventlog::test
