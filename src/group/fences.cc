#include "group/fences.h"

#include <utility>

#include "base/error.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::Status Fences::Begin(std::string_view group, int32_t generation) {
  MutexLock lock(&mutex_);
  Holder& holder = holders_[std::string(group)];
  if (holder.writes.load() > 0) {
    return MakeError(ErrorReason::kGroupActive,
                     fmt::format("a write of the previous consumer of group {} is still in "
                                 "progress; retry",
                                 group));
  }
  holder.generation = generation;
  holder.has_left = false;
  return absl::OkStatus();
}

void Fences::End(std::string_view group) {
  constexpr std::size_t kMaxLeft = 4096;
  MutexLock lock(&mutex_);
  const auto holder = holders_.find(group);
  if (holder == holders_.end()) return;  // it joined before a LogServer enabled the fences
  holder->second.has_left = true;
  if (!std::exchange(holder->second.is_listed, true)) left_.push_back(holder);
  if (left_.size() <= kMaxLeft) return;
  const auto oldest = left_.front();
  left_.pop_front();
  oldest->second.is_listed = false;
  if (oldest->second.has_left && oldest->second.writes.load() == 0) holders_.erase(oldest);
}

void Fences::Revoke(int32_t generation) {
  MutexLock lock(&mutex_);
  revoked_.insert(generation);
}

absl::Status Fences::CheckNotRevoked(const ConsumerGroupMetadata& member) const {
  if (!AppliesTo(member)) return absl::OkStatus();
  MutexLock lock(&mutex_);
  if (!revoked_.contains(member.generation)) return absl::OkStatus();
  return MakeError(ErrorReason::kGroupActive,
                   fmt::format("the write was rejected: its consumer lost group {} in a "
                               "failover, and another may have processed the same records",
                               member.group));
}

absl::StatusOr<Fences::Admission> Fences::Admit(const ConsumerGroupMetadata& member) {
  EVENTLOG_RETURN_IF_ERROR(CheckNotRevoked(member));
  MutexLock lock(&mutex_);
  const auto holder = holders_.find(member.group);
  if (holder == holders_.end()) return Admission();
  if (holder->second.generation == member.generation) {
    holder->second.writes.fetch_add(1);
    return Admission(&holder->second.writes);
  }
  return MakeError(
      ErrorReason::kGroupActive,
      fmt::format("the write was rejected: another consumer has joined group {}", member.group));
}

}  // namespace eventlog::inline v1::internal
