// Waits for many descriptors and a timer with epoll(7). A second thread can stand by, to handle the
// events while the first is busy.
#pragma once

#include <poll.h>

#include <cstdint>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "io/owned_descriptor.h"

namespace eventlog::inline v1::internal {

// Thread-safe.
class Poller {
 public:
  static constexpr uint64_t kTimerId = 0;
  static constexpr int kMaxEvents = 32;
  using Ids = absl::InlinedVector<uint64_t, kMaxEvents>;

  // Fails with ResourceExhausted.
  static absl::StatusOr<Poller> Create();

  // Makes one call to Wait return `id` when the descriptor is ready. Replaces the descriptor's
  // earlier request; closing the descriptor cancels it. Returns false if the kernel has no room.
  bool Arm(const pollfd& descriptor, uint64_t id);
  // Makes one call to Wait return kTimerId after `delay`. Replaces the earlier delay.
  void SetTimer(absl::Duration delay);
  // Returns the IDs that are ready. If `blocks`, first waits for one, or for a signal.
  Ids Wait(bool blocks);

  // Sets whether AwaitStandby returns when an ID is ready. Enabling it wakes no thread until then.
  // Each return of AwaitStandby disables it.
  void SetStandby(bool is_enabled);
  void AwaitStandby();

 private:
  Poller(OwnedDescriptor epoll, OwnedDescriptor standby, OwnedDescriptor timer)
      : epoll_(std::move(epoll)), standby_(std::move(standby)), timer_(std::move(timer)) {}

  OwnedDescriptor epoll_;
  OwnedDescriptor standby_;  // watches epoll_
  OwnedDescriptor timer_;
};

}  // namespace eventlog::inline v1::internal
