// Shares the time of a partition's workers equally between retries and first attempts, while both
// kinds are due. Counting deliveries would not do: a retry that runs into a timeout may take
// thousands of times as long as a healthy job.
#pragma once

#include <algorithm>
#include <cstdint>

namespace eventlog::inline v1::internal {

// Not thread-safe.
class WorkerTime {
 public:
  // A delivery counts as a millisecond, so that the kinds also alternate if no time passes.
  void NoteHold(bool is_retry) {
    held_ += Weight(is_retry);
    busy_ = held_;
    lead_ms_ += Weight(is_retry);
  }
  void NoteEndOfHold(bool is_retry) { held_ -= Weight(is_retry); }

  // Returns whether a retry is delivered next. A worker asks for its next job as soon as it is
  // free, so each hold counts as lasting until the first call after its end.
  bool ChoosesRetry(int64_t now_ms, bool has_retry, bool has_first_attempt) {
    lead_ms_ += busy_ * std::clamp<int64_t>(now_ms - asked_ms_, 0, kMaxDebtMs);
    lead_ms_ = std::clamp<int64_t>(lead_ms_, has_first_attempt ? -kMaxDebtMs : 0,
                                   has_retry && has_first_attempt ? kMaxLeadMs : 0);
    // Retries occupy at most half of the workers. One worker may take several in a batch.
    const bool has_room = !has_first_attempt || held_ >= 0 || asked_ms_ == now_ms;
    asked_ms_ = now_ms;
    busy_ = held_;
    return has_retry && has_room && lead_ms_ >= 0;
  }

 private:
  // How long one kind can wait because the other has had less time. A worker that pauses after a
  // job makes that job appear longer than it was.
  static constexpr int64_t kMaxLeadMs = 1'000;
  static constexpr int64_t kMaxDebtMs = 600'000;

  static int64_t Weight(bool is_retry) { return is_retry ? -1 : 1; }

  int64_t held_ = 0;     // held first attempts minus held retries
  int64_t busy_ = 0;     // held_ after the last delivery or request
  int64_t lead_ms_ = 0;  // the time of first attempts minus that of retries
  int64_t asked_ms_ = 0;
};

}  // namespace eventlog::inline v1::internal
