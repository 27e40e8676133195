// Simulates three replicas with a coordinator, in one process and with a manual clock.
#pragma once

#include <optional>

#include "eventlog/eventlog.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "eventlog/testing/memory_file_system.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {

struct Machine {
  MemoryFileSystem disk;
  std::optional<Replica> replica = {};
};

// Three machines and a coordinator. "a" is the leader, and the others are in sync.
struct Site {
  Site() {
    for (Machine* const machine : {&a, &b, &c}) Start(machine);
    Run(absl::Seconds(10));
  }

  void Start(Machine* machine, int64_t copy_bytes_per_second = 0) {
    LogOptions log = {.directory = "log", .clock = &clock, .file_system = &machine->disk};
    log.max_write_bytes = log.max_record_bytes = 512 << 10;
    log.tuning.journal_bytes = 1 << 20;
    ReplicaOptions options = network.Node(machine == &a ? "a" : machine == &b ? "b" : "c");
    if (copy_bytes_per_second > 0) options.copy_bytes_per_second = copy_bytes_per_second;
    auto replica = Must(Replica::Open(log, options));
    machine->replica = std::move(replica);
  }
  static void CutPower(Machine* machine) {
    machine->disk.CutPower();
    machine->replica.reset();
  }
  void Run(absl::Duration time) {
    for (const absl::Duration end = clock.Monotonic() + time; clock.Monotonic() < end;) {
      clock.Advance(absl::Milliseconds(50));
      for (Machine* const machine : {&a, &b, &c}) {
        if (machine->replica) REQUIRE(machine->replica->log().RunMaintenance().ok());
      }
    }
  }

  ManualClock clock;
  FaultNetwork network{&clock};
  Machine a, b, c;
};

}  // namespace eventlog::test
