// An event store on three replicas, in one process.
#pragma once

#include <algorithm>
#include <array>
#include <string>

#include "components/event_store/stores.h"
#include "eventlog/replica.h"
#include "eventlog/testing/fault_network.h"
#include "eventlog/testing/manual_clock.h"
#include "support/eventually.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {

struct StoreReplica {
  bool leads() { return replica.log().CheckWritable().ok(); }
  bool HasInFiles(std::string_view text) const {
    return std::ranges::any_of(disk.Files(), [&](const std::string& file) {
      return disk.Contents(file).find(text) != std::string::npos;
    });
  }
  int64_t Add(const std::string& stream, const std::string& data) const {
    return Must(store.Append({{stream, "Note", data}})).position;
  }

  const std::string name;
  SimulatedDisk disk = {};
  Replica replica = {};
  EventStore store = {};
};

// "a" is the leader, and the others are in sync.
struct ReplicatedStore {
  enum class Time { kSimulated, kReal };

  explicit ReplicatedStore(Time time = Time::kSimulated)
      : clock(time == Time::kReal ? Clock::System() : &manual) {
    for (StoreReplica* const each : all) {
      LogOptions log = {.directory = "log", .clock = clock, .file_system = &each->disk};
      log.max_write_bytes = log.max_record_bytes = 512 << 10;
      log.tuning.journal_bytes = 1 << 20;
      each->replica = Must(Replica::Open(log, network.Node(each->name)));
    }
    AwaitInSync();
    a.store = Must(EventStore::Open(a.replica.log(), "events"));
    for (StoreReplica* const each : {&b, &c}) {
      REQUIRE(Await([&] { return each->replica.log().DescribeTopic("events").ok(); }));
      each->store = Must(EventStore::Open(each->replica.log(), "events"));
    }
  }

  // Lets time pass until the condition holds.
  template <typename Condition>
  bool Await(Condition holds) {
    return Eventually([&] {
      if (holds()) return true;
      if (!clock->IsManual()) return false;
      manual.Advance(absl::Milliseconds(50));
      for (StoreReplica* const each : all) each->replica.log().RunMaintenance().IgnoreError();
      return false;
    });
  }
  void AwaitInSync() {
    REQUIRE(Await([this] {
      return std::ranges::all_of(all, [](const StoreReplica* each) {
        const ReplicaSetDescription set = each->replica.Describe();
        return set.is_ready && set.replicas.size() == 3 && set.problem.empty();
      });
    }));
  }
  void AwaitPosition(const StoreReplica& replica, int64_t position) {
    REQUIRE(Await([&] { return Must(replica.store.Describe()).head >= position; }));
  }
  // Returns the replica that leads instead of "a".
  StoreReplica& AwaitSuccessor() {
    REQUIRE(Await([this] { return b.leads() || c.leads(); }));
    return b.leads() ? b : c;
  }

  ManualClock manual;
  Clock* const clock;
  FaultNetwork network{clock};
  StoreReplica a{"a"}, b{"b"}, c{"c"};
  const std::array<StoreReplica*, 3> all = {&a, &b, &c};
};

}  // namespace eventlog::test
