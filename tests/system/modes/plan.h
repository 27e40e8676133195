// The parameters of one run of the campaign.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "eventlog/options.h"
#include "system/modes/table.h"

namespace eventlog::test::modes {

// The processes of a run, which are called members.
enum class Deployment {
  kMemory,      // one with a memory log
  kDisk,        // one writer, and one with a read-only log
  kShared,      // three that share a log, and one with a read-only log
  kReplicated,  // three replicas with a coordinator
};

enum class Fault {
  kKill,
  kClose,
  kSuspension,
  kSuspensionAcrossFailover,
  kKillDuringFsync,
  kClockJump,
  kStoppedReaders,
  kRestore,
  kFullDisk,
  kStepDown,
};
inline constexpr std::array<std::string_view, 10> kFaultNames = {"kill",
                                                                 "close",
                                                                 "suspension",
                                                                 "suspension across a failover",
                                                                 "kill during an fsync",
                                                                 "clock jump",
                                                                 "stopped readers",
                                                                 "restore",
                                                                 "full disk",
                                                                 "step-down"};

// The length of a day in the topics of the readers that kStoppedReaders stops for 60 days.
inline constexpr int64_t kSimulatedDayMs = 10;

// Whether a process can be in this mode after the fault.
bool Applies(Fault fault, Mode mode);

struct Plan {
  // Derives everything from the seed.
  static Plan FromSeed(uint64_t seed, std::string directory);
  // Runs the features from `first` to `last` under every fault that applies to the deployment.
  static Plan WithAllFaults(Deployment deployment, std::string_view first, std::string_view last,
                            uint64_t seed, std::string directory);

  std::size_t members() const;
  // Returns the modes that the members can be in.
  std::vector<Mode> modes() const;
  bool IsReadOnly(std::size_t member) const;
  std::string log_directory() const { return directory + "/log"; }
  std::string cluster_directory() const { return directory + "/cluster"; }
  std::string ToString() const;

  uint64_t seed = 0;
  std::string directory = {};  // for all files of the run
  Deployment deployment = Deployment::kMemory;
  std::vector<std::size_t> features = {};  // indexes of Features()
  std::vector<Fault> faults = {};
  LogTuning tuning = {};
  TopicOptions topic = {};
  Assignor assignor = Assignor::kExclusive;
  bool is_copy_on_write = false;  // see copy_on_write.h
};

}  // namespace eventlog::test::modes
