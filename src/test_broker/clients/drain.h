// The first phase of a reset, in which running consumers finish the records that they have already
// fetched. Otherwise their results would appear in the next test.
//
// The members have been removed from their groups and cannot fetch. A consumer rejoins from its
// poll loop, after it has processed the records that poll has returned and discarded the others.
// Its request to join is held until the reset is complete, so it does not have to rejoin twice.
//
// A drain first clears the injected faults. It ends when the members have asked to rejoin and the
// producers have been idle for 100 ms. Drained consumers have already detected the reset, so the
// next test need not wait for their next heartbeat.
#pragma once

#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "kafka/request/exchange.h"

namespace eventlog::inline v1::kafka {

// Use only on the event loop thread. All times are those of the system's monotonic clock.
class Drain {
 public:
  struct Consumer {
    std::string group = {};
    std::string member_id = {};
    uint64_t connection = 0;  // to the coordinator
    bool is_classic = true;   // the group protocol
  };

  // Starts to wait for these consumers, and to hold all requests to join.
  void Begin(std::vector<Consumer> consumers);
  bool is_active() const { return is_active_; }
  // Call Hold for each request. It moves from `exchange` and returns true if it holds the request.
  bool Hold(Exchange* exchange);
  void Disconnect(uint64_t connection);
  // Returns whether the consumers have rejoined or left and the producers are idle, or else the
  // time limit has passed. A consumer that the test itself polls cannot rejoin during a reset.
  bool IsComplete() const;
  // Returns the held requests, oldest first.
  std::list<Exchange> End();

 private:
  // Returns whether the request is one to join.
  template <typename Request>
  bool NoteJoinOrLeave(const Exchange& exchange);

  bool is_active_ = false;
  std::vector<Consumer> awaited_;
  std::list<Exchange> held_;
  absl::Duration deadline_;
  absl::Duration idle_at_;  // when the producers count as idle
};

}  // namespace eventlog::inline v1::kafka
