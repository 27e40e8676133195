// A log on real files, with a workload and an oracle, for tests under resource limits.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "support/lab/application.h"

namespace eventlog::test {

// Runs in a child process, so it uses no Catch2 assertions. wrong() returns the first failure.
class LimitedLog {
 public:
  explicit LimitedLog(std::string directory, uint64_t seed = 1);

  // Opens the log, and creates the topics "disk", "process" and "deleted" with two partitions each.
  absl::Status Open();
  // Runs a mixed workload. Operations may fail only for lack of the limited resource.
  void Work(int rounds);
  // Runs one more round, in which no operation may be rejected.
  void ExpectNoRejection(const std::string& when);
  // Like ExpectNoRejection, for a few small records.
  void ExpectRoom(const std::string& when);
  // Abandons the log as if the process had been killed. Call Open afterwards.
  void Kill();
  // Checks the log's contents against the oracle. Reopens the log first if it is poisoned.
  void Verify(const std::string& when);
  // Deletes all records of the topic "disk".
  absl::Status DeleteAll();
  // Expects OK, ResourceExhausted or kPoisoned.
  void Expect(const std::string& what, const absl::Status& status);
  void Fail(const std::string& what);

  Application* application() { return &application_; }
  Oracle* oracle() { return &oracle_; }
  int refused() const { return refused_; }
  // Returns the error of the first call that found the log poisoned, or an empty string.
  const std::string& stopped() const { return stopped_; }
  const std::string& wrong() const { return wrong_; }

 private:
  void Round(int round);

  const std::string directory_;
  FaultFileSystem files_{FileSystem::Posix()};
  ManualClock clock_;
  Oracle oracle_;
  Application application_;
  int refused_ = 0;
  int topics_ = 0;
  std::string stopped_;
  std::string wrong_;
};

// A file at `path` that uses up all free space of its file system.
class Ballast {
 public:
  explicit Ballast(std::string path) : path_(std::move(path)) {}
  // Fills the disk, except for `pages_left` pages.
  void Fill(int pages_left = 0);
  void Remove();

 private:
  const std::string path_;
};

}  // namespace eventlog::test
