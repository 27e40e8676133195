// Holds the JoinGroup requests of a classic group after a reset, until all its members rejoin.
// Otherwise the first member would start alone, and the next one would interrupt it with a
// rebalance, in which clients can process records twice. It waits for at most 4 s.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>

#include "absl/time/time.h"
#include "kafka/request/exchange.h"
#include "test_broker/clients/live_members.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class RejoinBarrier {
 public:
  explicit RejoinBarrier(const LiveMembers* members) : members_(members) {}

  // Moves from `exchange` and returns true if it is the JoinGroup request of a stale member.
  bool Hold(Exchange* exchange);
  // Returns the requests of the groups that are complete or have waited too long. Call it after
  // Hold, and then periodically until the barrier is empty.
  std::list<Exchange> Release();
  bool empty() const { return groups_.empty(); }
  void Disconnect(uint64_t connection);
  void Clear() { groups_.clear(); }

 private:
  struct Group {
    absl::Duration deadline = {};  // on the system's monotonic clock
    std::list<Exchange> joins = {};
  };

  const LiveMembers* const members_;
  std::map<std::string, Group> groups_;
};

}  // namespace eventlog::inline v1::kafka
