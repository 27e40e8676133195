#include "multiprocess/guest/line_pool.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/monotonic.h"

namespace eventlog::inline v1::internal::multiprocess {

LinePool::Line LinePool::TakeIdle(std::size_t parts) {
  const auto found = std::find_if(idle_.rbegin(), idle_.rend(), [parts](const Line& line) {
    return line->page()->room() >= parts;
  });
  if (found == idle_.rend()) return nullptr;
  Line line = std::move(*found);
  idle_.erase(std::next(found).base());
  ++in_use_;
  return line;
}

void LinePool::Return(Line line) {
  --in_use_;
  if (line != nullptr) idle_.push_back(std::move(line));
}

bool LinePool::BeginConnect() {
  // Each attempt costs the owner a descriptor before it can reject the line. So start slowly,
  // because all guests connect at the same time after a failover.
  constexpr std::size_t kMaxConnecting = 8;
  const std::size_t at_once = is_limited_ ? 1 : std::clamp<std::size_t>(in_use_, 1, kMaxConnecting);
  if (connecting_ >= at_once || MonotonicNs() < next_connect_ns_) return false;
  const std::size_t most = MaxLines();
  const std::size_t busy = in_use_ + connecting_;
  is_limited_ = is_limited_ || busy >= most;
  if (busy >= most) return false;
  if (busy + idle_.size() >= most) idle_.erase(idle_.begin());  // its receipt is too small
  ++connecting_;
  return true;
}

void LinePool::NoteConnected() {
  --connecting_;
  is_limited_ = false;
  ++in_use_;
}

void LinePool::NoteConnectFailed(bool is_scarce, std::size_t parts) {
  constexpr int64_t kRetryNs = 5'000'000;
  constexpr int64_t kScarceRetryNs = 100'000'000;
  --connecting_;
  is_limited_ = is_scarce;
  const bool makes_room = is_scarce && !idle_.empty() && idle_.front()->page()->room() < parts;
  if (makes_room) idle_.erase(idle_.begin());
  next_connect_ns_ = MonotonicNs() + (is_scarce && !makes_room ? kScarceRetryNs : kRetryNs);
}

void LinePool::Trim(absl::Duration age) {
  if (idle_.empty()) return;
  const int64_t oldest_ns = MonotonicNs() - absl::ToInt64Nanoseconds(age);
  const auto kept = std::find_if(idle_.begin(), idle_.end() - 1, [oldest_ns](const Line& line) {
    return line->last_used_ns() >= oldest_ns;
  });
  idle_.erase(idle_.begin(), kept);
}

}  // namespace eventlog::inline v1::internal::multiprocess
