// A random history of a compacted topic on a simulated disk, checked against a model. Each round
// appends, compacts and reads, sometimes until the disk is full. It then crashes at a random file
// system call, recovers (which may crash too) and verifies these invariants:
//
// - The record at an offset may be removed, but its key and value never change.
// - The newest record of a key is removed only if it is an expired tombstone, and then no older
//   record of that key remains.
// - A consumer that reads during compaction ends with the same state as the log.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "eventlog/testing/fault_file_system.h"
#include "support/lab/application.h"
#include "support/lab/power_loss.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {

class CompactionHistory {
 public:
  explicit CompactionHistory(uint64_t seed);
  ~CompactionHistory();

  // Returns the first violation, or an empty string.
  std::string Run(int crashes, int operations);
  const CrashStats& stats() const { return stats_; }
  int64_t compacted() const { return compacted_; }  // records removed by the end of the run

 private:
  struct Written {
    std::string key;
    std::optional<std::string> value;  // nullopt for a tombstone
    absl::Duration at;
  };
  using State = std::map<std::string, std::string>;

  int Below(int limit) { return static_cast<int>(rng_() % static_cast<uint64_t>(limit)); }
  void ArmCrash(int calls);
  void CrashNow();
  absl::Status Work(int operations);
  absl::Status Operate();
  absl::Status Compact();
  absl::Status Append();
  void TakeTried(int64_t end_offset);
  absl::Status Read();
  std::string Recover();
  std::string Verify();
  std::string VerifyKeys(const std::map<std::string, int64_t>& found);
  // Checks a record against the model, including any interrupted append. Returns the violation.
  std::string Check(const RecordView& record);

  std::mt19937_64 rng_;
  ManualClock clock_;
  std::unique_ptr<SimulatedDisk> disk_;
  std::unique_ptr<FaultFileSystem> calls_;
  std::unique_ptr<SimulatedDisk> left_;  // the disk after the last crash
  Application application_;
  Topic topic_;
  int calls_left_ = -1;  // calls until the next crash; negative if none is planned

  std::vector<Written> written_;  // by offset
  std::vector<Written> tried_;    // records of an interrupted append, after written_
  Consumer reader_;
  State read_;                 // state built from the records read
  absl::Duration read_begun_;  // when the reader last caught up or started
  std::string wrong_;          // first violation that the reader found
  CrashStats stats_;
  int64_t compacted_ = 0;
};

}  // namespace eventlog::test
