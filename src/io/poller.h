// Waits for many descriptors and a timer. A second thread can stand by, to handle the
// events while the first is busy.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "io/awaited.h"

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
  // earlier request; after the descriptor is closed, Wait may still return `id` once. Returns
  // false if the kernel has no room.
  bool Arm(const Awaited& descriptor, uint64_t id);
  // Makes one call to Wait return kTimerId after `delay`. Replaces the earlier delay.
  void SetTimer(absl::Duration delay);
  // Returns the IDs that are ready. If `blocks`, first waits for one, or for a signal.
  Ids Wait(bool blocks);

  // Sets whether AwaitStandby returns when an ID is ready. Enabling it wakes no thread until then.
  // Each return of AwaitStandby disables it.
  void SetStandby(bool is_enabled);
  void AwaitStandby();

 private:
  struct State;
  explicit Poller(std::shared_ptr<State> state) : state_(std::move(state)) {}

  std::shared_ptr<State> state_;
};

}  // namespace eventlog::inline v1::internal
