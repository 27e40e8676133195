// The rate at which writers may use the journal's remaining space while a checkpoint runs.
#pragma once

#include <cstdint>
#include <optional>

namespace eventlog::inline v1::internal {

// A quarter of the space is available at once. Of the rest, the fraction 1 / sqrt(1 + 4t / T) is
// left at time t, where T is the expected duration of the checkpoint. The rate therefore falls
// steadily but never reaches zero, however long the checkpoint takes.
class WriteRate {
 public:
  WriteRate(int64_t room_bytes, int64_t expected_ns)
      : room_bytes_(room_bytes), expected_ns_(expected_ns) {}

  // Returns the time from which `bytes` in total may be used, or nullopt if they never may.
  std::optional<int64_t> DueNs(int64_t bytes) const {
    constexpr double kNeverNs = 1e18;
    const int64_t free_bytes = room_bytes_ / 4;
    if (bytes >= room_bytes_) return std::nullopt;
    if (bytes <= free_bytes) return 0;
    const double ratio =
        static_cast<double>(room_bytes_ - free_bytes) / static_cast<double>(room_bytes_ - bytes);
    const double due_ns = static_cast<double>(expected_ns_) / 4 * (ratio * ratio - 1);
    return due_ns < kNeverNs ? std::optional(static_cast<int64_t>(due_ns)) : std::nullopt;
  }

 private:
  int64_t room_bytes_;
  int64_t expected_ns_;
};

}  // namespace eventlog::inline v1::internal
