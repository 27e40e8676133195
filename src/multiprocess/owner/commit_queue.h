// The requests that wait for the owner's next group commit. A guest that has just received a
// response usually sends its next request at once. So the next commit waits briefly for those
// requests, and one fsync covers them too.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "eventlog/clock.h"
#include "multiprocess/owner/served_line.h"

namespace eventlog::inline v1::internal::multiprocess {

// Guarded by the GuestServer's lock.
class CommitQueue {
 public:
  using Lines = std::vector<std::shared_ptr<ServedLine>>;

  void Push(std::shared_ptr<ServedLine> line) {
    waiting_.push_back(std::move(line));
    expected_ = std::max<int64_t>(expected_ - 1, 0);
  }
  // Returns the time on the system's monotonic clock at which the next commit should begin.
  absl::Duration due() const {
    if (is_committing_ || waiting_.empty()) return absl::InfiniteDuration();
    return expected_ == 0 ? -absl::InfiniteDuration() : gather_until_;
  }
  // Begins a commit and returns its requests, or returns none if no commit is due.
  Lines Begin() {
    if (due() == absl::InfiniteDuration()) return {};
    const absl::Duration now = Clock::System()->Monotonic();
    if (now < due()) return {};
    is_committing_ = true;
    begun_ = now;
    expected_ = 0;
    return std::exchange(waiting_, {});
  }
  void NoteResponses(int64_t count) { expected_ = count; }
  void End() {
    constexpr absl::Duration kMaxDelay = absl::Milliseconds(5);
    const absl::Duration now = Clock::System()->Monotonic();
    is_committing_ = false;
    gather_until_ = now + std::min((now - begun_) / 2, kMaxDelay);
  }

 private:
  Lines waiting_;
  bool is_committing_ = false;
  int64_t expected_ = 0;  // responses of the last commit that no request has followed yet
  absl::Duration begun_;
  absl::Duration gather_until_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
