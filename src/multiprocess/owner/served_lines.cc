#include "multiprocess/owner/served_lines.h"

#include <algorithm>
#include <utility>

#include "base/monotonic.h"
#include "fmt/format.h"
#include "multiprocess/owner/descriptor_reserve.h"

namespace eventlog::inline v1::internal::multiprocess {

absl::Status ServedLines::MakeRoom(int64_t guest, int64_t sessions, const absl::Status& reserve) {
  // Without this delay, busy guests would keep closing each other's lines.
  constexpr int64_t kMinIdleNs = 100'000'000;
  const bool is_first = !counts_.contains(guest);
  if (!reserve.ok() || CountRetrying(waiters_.end()) > 0) {
    if (is_first && TakeTurn(guest, /*has_room=*/reserve.ok())) return absl::OkStatus();
    return reserve.ok() ? TooFewDescriptors() : reserve;
  }
  const std::size_t most = MaxLines();
  if (lines_.size() + static_cast<std::size_t>(sessions) < most) return absl::OkStatus();
  ServedLine* const oldest = OldestIdleLine();
  if (oldest != nullptr && counts_[oldest->guest()] > 1 &&
      (is_first || MonotonicNs() - oldest->last_used_ns() >= kMinIdleNs)) {
    Close(oldest);
  } else if (!is_first) {
    return absl::ResourceExhaustedError(fmt::format(
        "guests already use {} connections, a quarter of its limit on open files", most));
  }
  return absl::OkStatus();
}

int64_t ServedLines::CountRetrying(std::vector<Waiter>::const_iterator end) const {
  constexpr int64_t kRecentNs = 500'000'000;  // a waiting guest retries every 100 ms
  const int64_t oldest_ns = MonotonicNs() - kRecentNs;
  return std::count_if(waiters_.begin(), end,
                       [&](const Waiter& waiter) { return waiter.asked_ns >= oldest_ns; });
}

bool ServedLines::TakeTurn(int64_t guest, bool has_room) {
  constexpr int64_t kGoneNs = 10'000'000'000;
  const int64_t now_ns = MonotonicNs();
  std::erase_if(waiters_, [&](const Waiter& each) { return now_ns - each.asked_ns > kGoneNs; });
  auto waiter = std::find_if(waiters_.begin(), waiters_.end(),
                             [guest](const Waiter& each) { return each.guest == guest; });
  const bool is_new = waiter == waiters_.end();
  if (is_new) waiter = waiters_.insert(waiter, {guest});
  waiter->asked_ns = now_ns;
  if (CountRetrying(waiter) >= (is_new ? 1 : kReservedLines)) return false;
  if (!has_room && !lines_.empty() && !CloseLine()) return false;
  waiters_.erase(waiter);
  return true;
}

bool ServedLines::CloseLine() {
  if (CloseIdleLine()) return true;
  ServedLine* oldest = nullptr;
  for (const auto& [id, line] : lines_) {
    if (line->request() != nullptr && (oldest == nullptr || id < oldest->id())) oldest = line.get();
  }
  if (oldest != nullptr) oldest->End();
  return false;
}

bool ServedLines::CloseIdleLine() {
  ServedLine* const oldest = OldestIdleLine();
  if (oldest != nullptr) Close(oldest);
  return oldest != nullptr;
}

ServedLine* ServedLines::OldestIdleLine() const {
  const auto rank = [this](const ServedLine& line) {
    return std::pair(counts_.at(line.guest()) == 1, line.last_used_ns());
  };
  ServedLine* oldest = nullptr;
  for (const auto& [id, line] : lines_) {
    if (!line->is_idle()) continue;
    if (oldest == nullptr || rank(*line) < rank(*oldest)) oldest = line.get();
  }
  return oldest;
}

void ServedLines::Close(ServedLine* line) {
  line->End();
  DropIfEnded(*line);
}

void ServedLines::Add(std::shared_ptr<ServedLine> line) {
  if (line->has_ended()) return;
  ++counts_[line->guest()];
  const uint64_t id = line->id();
  lines_.emplace(id, std::move(line));
}

std::shared_ptr<ServedLine> ServedLines::Find(uint64_t id) const {
  const auto found = lines_.find(id);
  return found == lines_.end() ? nullptr : found->second;
}

void ServedLines::DropIfEnded(const ServedLine& line) {
  if (!line.has_ended()) return;
  const int64_t guest = line.guest();
  if (lines_.erase(line.id()) > 0 && --counts_[guest] == 0) counts_.erase(guest);
}

void ServedLines::Clear() {
  lines_.clear();
  counts_.clear();
}

}  // namespace eventlog::inline v1::internal::multiprocess
