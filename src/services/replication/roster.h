// The members of a replica set, whether they are in sync or not. The leader maintains it in the
// leadership record, and every replica stores a copy.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace eventlog::inline v1::internal {

// Identifies a replica. Generated randomly when the replica's directory is created, so a replica
// that has lost its disk or was restored from a backup gets a new ID (P1).
using ReplicaId = uint64_t;

// Returns the name by which operators know a replica.
std::string NameOfReplica(ReplicaId id, const std::string& address);

struct Roster {
  struct Member {
    ReplicaId id = 0;
    std::string address = {};  // empty if it has none, or another member has taken it
    friend bool operator==(const Member&, const Member&) = default;
  };

  const Member* Find(ReplicaId id) const;
  std::string NameOf(ReplicaId id) const;
  bool IsRemoved(ReplicaId id) const;
  // Adds the replica unless it was removed, or updates its address.
  void Put(ReplicaId id, const std::string& address);
  void Remove(ReplicaId id);

  int32_t min_in_sync = 1;
  std::vector<Member> members = {};  // oldest first
  // The last replicas that were removed. They must not return, because compaction no longer keeps
  // tombstones for them.
  std::vector<ReplicaId> removed = {};
  friend bool operator==(const Roster&, const Roster&) = default;
};

// The encoding is: min_in_sync i32; a u32 count, and for each member its ID u64 and its address as
// a string; a u32 count, and the removed IDs.
void AppendRoster(std::string* bytes, const Roster& roster);
// Returns false if the roster is invalid.
bool ReadRoster(ByteReader* reader, Roster* roster);

}  // namespace eventlog::inline v1::internal
