// Liveness probe: connects to the owner's socket to distinguish a hung owner from a slow one.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/time/time.h"
#include "io/local_socket.h"
#include "multiprocess/protocol/channel.h"

namespace eventlog::inline v1::internal::multiprocess {

// Not thread-safe. No method blocks.
class LivenessProbe {
 public:
  // Interval at which to call Tick while probing.
  static constexpr absl::Duration kTick = absl::Milliseconds(25);

  explicit LivenessProbe(const SocketEndpoint* place) : place_(place) {}

  // Connects to the owner, or checks whether the owner has sent its Greeting on the pending
  // connection. Returns how long the owner has been unresponsive, counted from the first Tick after
  // its last response. Time during which this process itself was stopped is excluded.
  absl::Duration Tick();
  // Call Tick as soon as this is ready. An open probe costs the owner a descriptor.
  Awaited ToPoll() const { return probe_ == nullptr ? Awaited() : probe_->ToPoll(); }
  void NoteLife();
  // Returns the ID of the owner whose Greeting has arrived since the last call, or 0.
  int64_t TakeGreeter() { return std::exchange(greeter_, 0); }

 private:
  const SocketEndpoint* const place_;
  std::unique_ptr<Channel> probe_;
  int64_t greeter_ = 0;
  absl::Duration silence_;
  absl::Duration last_tick_ = absl::InfiniteDuration();
  absl::Duration next_probe_ = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal::multiprocess
