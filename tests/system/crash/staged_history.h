// A scripted crash scenario: an application on a simulated disk. The test chooses the moment of
// each crash and which data survives it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "support/lab/application.h"
#include "support/lab/oracle.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {

using Call = FaultFileSystem::Call;

// These return the state of the disk after a crash.
std::unique_ptr<SimulatedDisk> NothingUnsynced(const SimulatedDisk& disk);
std::unique_ptr<SimulatedDisk> Everything(const SimulatedDisk& disk);
std::unique_ptr<SimulatedDisk> AllThatWasWritten(const SimulatedDisk& disk);  // after a kill
// A power loss before which the kernel has written back only these files and directories.
std::unique_ptr<SimulatedDisk> PowerLossKeeping(const SimulatedDisk& disk,
                                                const std::vector<std::string>& paths);
// A power loss that keeps only this directory's entry and everything in it.
std::unique_ptr<SimulatedDisk> PowerLossKeepingAllIn(const SimulatedDisk& disk,
                                                     const std::string& directory);
// Searches for a power loss whose outcome satisfies `wanted`. Fails the test if there is none.
std::unique_ptr<SimulatedDisk> PowerLossWhere(
    const SimulatedDisk& disk, const std::function<bool(const SimulatedDisk& left)>& wanted);

// Options for a topic with small batches and segments.
TopicOptions SmallTopic(Durability durability);

// Returns the sorted full paths of the files in a directory whose names end with `ending`.
std::vector<std::string> FilesOf(const SimulatedDisk& disk, const std::string& directory,
                                 std::string_view ending);
// Returns the positions at which `wanted` occurs in `bytes`.
std::vector<std::size_t> PositionsOf(std::string_view bytes, std::string_view wanted);

// Uses Catch assertions, so it must run on the main thread, as all work of this log does.
class StagedHistory {
 public:
  static constexpr char kJournal[] = "log/journal/00000000.journal";
  static constexpr char kCheckpoint[] = "log/checkpoint";

  // Creates and opens a new log.
  StagedHistory();
  // Removes the interceptor, whose captures may already be destroyed.
  ~StagedHistory() { calls_->Heal(); }

  Application& application() { return application_; }
  Log& log() { return *application_.log(); }
  SimulatedDisk& disk() { return *disk_; }

  // Calls `look` before every file system call, until the next crash.
  void BeforeEach(const std::function<void(const Call& call)>& look);
  // Until the next crash, there is no space for a checkpoint or a new journal file.
  void BlockErasure();
  // Crashes before the first call for which `moment` returns true. `outcome` determines the
  // surviving disk state, and all later calls fail.
  using Moment = std::function<bool(const Call& call)>;
  using Outcome = std::function<std::unique_ptr<SimulatedDisk>(const SimulatedDisk& disk)>;
  void CrashBefore(const Moment& moment, Crash crash, const Outcome& outcome);
  // Crashes immediately, with `left` as the surviving disk state.
  void CrashNow(Crash crash, std::unique_ptr<SimulatedDisk> left);
  bool crashed() const { return left_ != nullptr; }
  // After a crash, starts a new process on the surviving disk. It has not opened the log yet.
  void StartAgain();
  // Opens the log, and requires that this succeeds and that no guaranteed data is lost.
  void Recover();

  // Checks the open log. Returns a description of the problem, or an empty string.
  std::string Check();
  // Recovers `left` and checks the result in the same way, without affecting this history. `claim`
  // inspects the recovered log, and `during` inspects the disk before each call of the recovery.
  using Claim = std::function<void(Application* recovered)>;
  using During = std::function<void(const SimulatedDisk& disk)>;
  std::string CheckAfterCrash(Crash crash, std::unique_ptr<SimulatedDisk> left,
                              const Claim& claim = {}, const During& during = {}) const;

 private:
  mutable ManualClock clock_;  // reading it is logically const
  std::unique_ptr<SimulatedDisk> disk_ = std::make_unique<SimulatedDisk>();
  std::unique_ptr<FaultFileSystem> calls_;
  Oracle oracle_;
  Application application_;
  std::unique_ptr<SimulatedDisk> left_;
  Crash crash_ = Crash::kNone;
};

}  // namespace eventlog::test
