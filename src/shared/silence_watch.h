// Tells an owner that stands still from one that is slow, by knocking at its door.
#pragma once

#include <memory>

#include "absl/time/time.h"
#include "io/local_socket.h"
#include "shared/channel.h"

namespace eventlog::inline v1::internal::shared {

// One thread at a time. Nothing here waits.
class SilenceWatch {
 public:
  // How often Tick is due while a sign of life is wanted.
  static constexpr absl::Duration kTick = absl::Milliseconds(25);

  explicit SilenceWatch(const SocketPlace* place) : place_(place) {}

  // Knocks, or looks for the greeting. Returns the time since the last sign of life or the first
  // Tick after it. Time for which this process was stopped itself does not count.
  absl::Duration Tick();
  void NoteLife();

 private:
  const SocketPlace* const place_;
  std::unique_ptr<Channel> knock_;
  absl::Duration silence_;
  absl::Duration last_tick_ = absl::InfiniteDuration();
  absl::Duration next_knock_ = -absl::InfiniteDuration();
};

}  // namespace eventlog::inline v1::internal::shared
