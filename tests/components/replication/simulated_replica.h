// One replica of a simulation: a ReplicaProtocol and a journal that survives its crashes.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "replication/entry_chain.h"
#include "replication/replica_protocol.h"

namespace eventlog::test {

struct SimulatedReplica {
  internal::ReplicaId id = 0;
  std::vector<internal::JournalWrite> journal = {};  // all writes; these survive a kill
  std::size_t synced = 0;                            // number of writes that survive a power loss
  std::size_t before = 0;                            // number of writes at the last start
  std::unique_ptr<internal::ReplicaProtocol> protocol = {};  // null while the replica is down

  void Start();
  void Kill() { protocol.reset(); }
  // Simulates a power loss in which the first `kept` unsynced writes survive.
  void CutPower(std::size_t kept = 0);
  // Appends the protocol's pending writes to the journal. Returns how many replaced a tail.
  int Write();
  // Makes the whole journal durable.
  void Sync();
  // Returns the entries that are guaranteed to be on disk.
  internal::EntryChain Durable() const;
};

}  // namespace eventlog::test
