#include "group/worker_process.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace eventlog::inline v1::internal {

WorkerProcess::~WorkerProcess() {
  CancelDrain();
  MutexLock lock(&mutex_);
  SetRestricted(false);
}

WorkerProcess::Admission WorkerProcess::Peek(const LostJob& due, const LogMoment& now) {
  MutexLock lock(&mutex_);
  return Decide(due, now, /*polls=*/false);
}

std::optional<ShareScope> WorkerProcess::BeginPoll(const LostJob& due, const LogMoment& now) {
  MutexLock lock(&mutex_);
  const std::optional<ShareScope> scope = Decide(due, now, /*polls=*/true).scope;
  if (scope.has_value()) ++polls_;
  if (scope == ShareScope::kLost) is_polling_lost_ = is_poll_awaited_ = true;
  return scope;
}

void WorkerProcess::NoteIsolated(const LostJob& job, int64_t offset, ShareHolder holder,
                                 const LogMoment& now) {
  MutexLock lock(&mutex_);
  isolated_.push_back({job.queue, offset, holder, now.log_ms, job.is_final});
  // A drain that has timed out stays in effect, so that further lost jobs do not wait again.
  if (was_empty_) EndDrain();
}

void WorkerProcess::EndPoll() {
  {
    MutexLock lock(&mutex_);
    is_polling_lost_ = false;
    if (--polls_ > 0 || !std::exchange(is_poll_awaited_, false)) return;
  }
  groups_->isolation()->waiters()->Notify();
}

void WorkerProcess::CancelDrain() {
  {
    MutexLock lock(&mutex_);
    if (!drain_.has_value()) return;
    EndDrain();
  }
  groups_->isolation()->waiters()->Notify();
}

WorkerProcess::Admission WorkerProcess::Decide(const LostJob& due, const LogMoment& now,
                                               bool polls) {
  if (due.queue == nullptr && !is_restricted_) return {ShareScope::kNotLost};
  if (is_polling_lost_) return {};
  SetRestricted(true);  // before reading the queues, so that no release goes unnoticed
  ForgetFinished(now);
  int64_t blocked_until_ms = std::numeric_limits<int64_t>::min();
  bool excludes_due = false;
  for (const Isolated& job : isolated_) {
    blocked_until_ms = std::max(blocked_until_ms, job.since_ms + kMaxWaitMs);
    excludes_due = excludes_due || job.is_final || due.is_final;
  }
  const absl::Duration pause = UpdatePause(now.log_ms);
  const bool is_paused = due.queue != nullptr && pause > absl::ZeroDuration();
  const bool wants_due = due.queue != nullptr && !excludes_due && !is_paused;
  was_empty_ = wants_due && !groups_->HasJobs(id_);
  absl::Duration until_change = is_paused ? pause : absl::InfiniteDuration();
  if (wants_due && !was_empty_ && !drain_.has_value()) {
    until_change = TryDrain(due.queue, now.log_ms, /*begins=*/polls);
    if (!polls && until_change == absl::ZeroDuration()) return {ShareScope::kLost};
  }
  if (drain_.has_value()) {
    blocked_until_ms = std::max(blocked_until_ms, drain_->since_ms + kMaxWaitMs);
  }
  const bool is_blocked = now.log_ms < blocked_until_ms;
  if (wants_due && (was_empty_ || (drain_.has_value() && !is_blocked))) {
    if (polls_ == 0) return {ShareScope::kLost};
    is_poll_awaited_ = true;  // that poll may be acquiring a job
    return {};
  }
  if (is_blocked) return {std::nullopt, absl::Milliseconds(blocked_until_ms - now.log_ms)};
  SetRestricted(due.queue != nullptr || drain_.has_value() || !isolated_.empty());
  return {ShareScope::kNotLost, until_change};
}

void WorkerProcess::ForgetFinished(const LogMoment& now) {
  int64_t longest_ms = 0;
  std::erase_if(isolated_, [&](const Isolated& job) {
    const std::shared_ptr<ShareQueue> queue = job.queue.lock();
    if (queue == nullptr) return true;
    MutexLock lock(&queue->mutex);
    if (queue->records.Held(job.offset, job.holder).has_value()) return false;
    longest_ms = std::max(longest_ms, now.log_ms - job.since_ms);
    return true;
  });
  streak_ms_ += longest_ms;
  if (!drain_.has_value()) return;
  if (const std::shared_ptr<ShareQueue> queue = drain_->queue.lock()) {
    MutexLock lock(&queue->mutex);
    if (queue->records.NextLost(now).has_value()) return;
  }
  EndDrain();
}

absl::Duration WorkerProcess::UpdatePause(int64_t now_ms) {
  if (streak_ms_ >= kMaxStreakMs && isolated_.empty()) {
    streak_ms_ = 0;
    paused_since_ms_ = now_ms;
    if (drain_.has_value() && now_ms < drain_->since_ms + kMaxWaitMs) EndDrain();
  }
  if (!paused_since_ms_.has_value()) return absl::ZeroDuration();
  return absl::Milliseconds(std::max<int64_t>(*paused_since_ms_ + kPauseMs - now_ms, 0));
}

absl::Duration WorkerProcess::TryDrain(const std::shared_ptr<ShareQueue>& queue, int64_t now_ms,
                                       bool begins) {
  MutexLock lock(&queue->mutex);
  // The draining process may have stopped polling, so its claim expires.
  const int64_t claimed_ms = queue->drains_since_ms + 2 * kMaxWaitMs - now_ms;
  if (queue->drainer != 0 && claimed_ms > 0) return absl::Milliseconds(claimed_ms);
  if (begins) {
    queue->drainer = id_;
    queue->drains_since_ms = now_ms;
    drain_ = Drain{queue, now_ms};
  }
  return absl::ZeroDuration();
}

void WorkerProcess::EndDrain() {
  if (!drain_.has_value()) return;
  const std::shared_ptr<ShareQueue> queue = std::exchange(drain_, std::nullopt)->queue.lock();
  if (queue == nullptr) return;
  MutexLock lock(&queue->mutex);
  if (queue->drainer == id_) queue->drainer = 0;
}

void WorkerProcess::SetRestricted(bool is_restricted) {
  if (std::exchange(is_restricted_, is_restricted) == is_restricted) return;
  groups_->isolation()->AddProcesses(is_restricted ? 1 : -1);
}

}  // namespace eventlog::inline v1::internal
