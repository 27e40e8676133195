// Memory budget shared by the requests of all clients of a port.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>

#include "absl/functional/any_invocable.h"

namespace eventlog::inline v1::net {

// Loop thread only.
class RequestMemory {
 public:
  // Requests up to this size never wait for memory.
  static constexpr std::size_t kFreeBytes = 64 << 10;

  explicit RequestMemory(std::size_t most) : most_(most) {}

  std::size_t most() const { return most_; }
  bool is_full() const { return taken_ >= most_; }
  // Reserves `bytes` of the budget. Returns false if too little remains. In that case `again`,
  // unless it is null, is called when memory is released, so that the caller can retry.
  bool Take(std::size_t bytes, absl::AnyInvocable<void()> again) {
    const bool fits = taken_ == 0 || taken_ + bytes <= most_;
    if (!fits && bytes > kFreeBytes) {
      if (again) waiting_.push_back(std::move(again));
      return false;
    }
    taken_ += bytes;
    return true;
  }
  void GiveBack(std::size_t bytes) {
    taken_ -= bytes;
    if (bytes == 0 || waiting_.empty()) return;
    for (auto& again : std::exchange(waiting_, {})) again();
  }
  void ForgetWaiting() { waiting_.clear(); }

 private:
  const std::size_t most_;
  std::size_t taken_ = 0;
  std::deque<absl::AnyInvocable<void()>> waiting_;
};

}  // namespace eventlog::inline v1::net
