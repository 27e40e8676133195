// Simulates replicas on separate machines, in one process and with a manual clock.
#pragma once

#include <string>
#include <string_view>

#include "eventlog/eventlog.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {

// Replicas without a coordinator.
struct Machines {
  LogOptions LogOn(FileSystem* disk) const {
    LogOptions options = {.directory = "log", .clock = &clock, .file_system = disk};
    options.max_write_bytes = max_write_bytes;
    options.tuning.journal_bytes = 2 * max_write_bytes;
    return options;
  }
  absl::StatusOr<Replica> TryOpen(FileSystem* disk, const std::string& name,
                                  const std::string& leader) {
    ReplicaOptions options = network.Node(name);
    options.coordinator = nullptr;
    options.leader = leader;
    options.copy_bytes_per_second = copy_bytes_per_second;
    return Replica::Open(LogOn(disk), options);
  }
  Replica Open(FileSystem* disk, const std::string& name, const std::string& leader = "") {
    return Must(TryOpen(disk, name, leader));
  }
  // Advances the clock and runs the tasks of all replicas.
  void Run(Replica& any, absl::Duration time) {
    for (const absl::Duration end = clock.Monotonic() + time; clock.Monotonic() < end;) {
      clock.Advance(absl::Milliseconds(50));
      REQUIRE(any.log().RunMaintenance().ok());
    }
  }

  int64_t max_write_bytes = 1 << 20;  // so that the journal can be small
  int64_t copy_bytes_per_second = 0;
  mutable ManualClock clock;
  FaultNetwork network{&clock};
  MemoryFileSystem disks[3];
};

inline int64_t EndOf(Replica& replica, std::string_view topic) {
  const auto description = replica.log().DescribeTopic(topic);
  return description.ok() ? description->partitions[0].watermarks.high_watermark : -1;
}

}  // namespace eventlog::test
