// Tracks which group members are alive, for tests that advance the clock or reset the broker.
// Without it, both operations would treat members that still send heartbeats as expired.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "kafka/request/exchange.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread.
class LiveMembers {
 public:
  using Member = std::pair<std::string, std::string>;  // group name and member id

  // Call Note for each request, and Disconnect when a connection closes.
  void Note(const Exchange& exchange);
  void Disconnect(uint64_t connection);

  // Returns the connected members that sent a heartbeat in the last few seconds of real time.
  std::vector<Member> List() const;
  // Records that a broker reset has removed all members from their groups. Each member finds this
  // out from its next heartbeat.
  void Reset();
  // Returns whether the request is a read by a consumer that has not yet noticed the broker reset.
  // If the read were served, the consumer would read the same records again after rejoining its
  // group.
  bool IsTooEarly(const Exchange& exchange);

 private:
  struct LastHeartbeat {
    ClientIdentity client = {};
    uint64_t connection = 0;
    absl::Duration at = {};         // when the heartbeat was received, on the system clock
    bool is_forgotten = false;      // a broker reset has removed the member from its group
    bool was_at_beginning = false;  // the member had read no records before that reset
  };
  struct Reader {
    ClientIdentity client = {};
    bool is_at_beginning = false;  // the client fetches from offset 0 in all its partitions
  };

  template <typename Request>
  void RecordHeartbeat(const Exchange& exchange);
  void Forget(uint64_t connection);
  void NoteFetch(const Exchange& exchange);

  std::map<Member, LastHeartbeat> heartbeats_;
  // Keyed by the connection used for fetches. Clients send heartbeats on a different connection.
  std::map<uint64_t, Reader> readers_;
  std::set<uint64_t> begun_;  // connections that started reading after the reset
};

}  // namespace eventlog::inline v1::kafka
