#include "engine/send/sender.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "eventlog/status_macros.h"
#include "partition/append_wait.h"
#include "partition/group_share.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr absl::Duration kMaxWriteTime = absl::Milliseconds(10);

}  // namespace

Sender::Sender(const SenderEnvironment& environment)
    : environment_(environment),
      own_scheduler_(environment_.scheduler->callers_run_tasks()
                         ? nullptr
                         : std::make_unique<Scheduler>(environment_.options->clock,
                                                       /*background=*/true,
                                                       environment_.after_task)),
      scheduler_(own_scheduler_ != nullptr ? own_scheduler_.get() : environment_.scheduler),
      task_(scheduler_->Add([this] { Run(); }, Scheduler::Runs::kInAnyRole)),
      guest_sends_(environment) {}

absl::Status Sender::Start() {
  MutexLock lock(&start_mutex_);
  if (own_scheduler_ == nullptr || is_started_) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(own_scheduler_->Start("eventlog-send"));
  is_started_ = true;
  return absl::OkStatus();
}

void Sender::Stop() {
  if (own_scheduler_ != nullptr) own_scheduler_->Stop();
}

void Sender::RunDue(absl::Duration budget) {
  if (own_scheduler_ != nullptr) own_scheduler_->RunDue(budget);
}

void Sender::RunAlone(absl::FunctionRef<void()> work) {
  MutexLock running(&run_mutex_);
  work();
}

void Sender::OnQueued(SendQueue* queue, const SendQueue::Queued& queued) {
  bool is_due = queued.is_due;
  if (queued.is_unlisted) {
    {
      MutexLock lock(&mutex_);
      queues_.push_back(queue->shared_from_this());
    }
    // Check again: the send task may have run just before the queue was added, and missed it.
    is_due = is_due || queue->IsDueOrRejected();
  }
  if (is_due) {
    ScheduleNow();
  } else if (queued.is_first) {
    scheduler_->Schedule(task_, queued.linger);
  }
}

void Sender::OnQueuedAsGuest(absl::Duration linger) {
  if (linger <= absl::ZeroDuration()) return ScheduleNow();
  scheduler_->Schedule(task_, linger);
}

void Sender::ScheduleAll() {
  all_due_.store(true);
  ScheduleNow();
}

// It is safe to return early when scheduled_ is already set. If the caller's record was queued
// before the send task examines that queue, the task sees it. If it was queued later, the queue's
// lock guarantees that this thread sees scheduled_ cleared. The task cannot miss all_due_ either,
// because both flags use sequentially consistent ordering.
void Sender::ScheduleNow() {
  if (scheduled_.load() || scheduled_.exchange(true)) return;
  scheduler_->Schedule(task_, absl::ZeroDuration());
}

void Sender::Run() {
  MutexLock running(&run_mutex_);
  scheduled_.store(false);
  if (environment_.role->sharing() != nullptr && guest_sends_.Run()) ScheduleNow();
  const bool all = all_due_.exchange(false);
  const absl::Duration now = environment_.options->clock->Monotonic();
  const auto queues = Queues();
  std::vector<PendingAppend> due;
  Collect(queues, now, all, &due);
  const absl::Status resolved = AwaitResolved(environment_.storage->journal(), due);
  if (!resolved.ok()) FailAll(resolved);
  absl::Duration next = absl::InfiniteDuration();
  for (const auto& queue : queues) next = std::min(next, queue->FinishRound(now));
  WriteClosedWhileIdle(due);
  DelistEmpty();
  if (next == SendQueue::kDueNow) {
    ScheduleNow();
  } else if (next != absl::InfiniteDuration()) {
    scheduler_->Schedule(
        task_, std::max(absl::ZeroDuration(), next - environment_.options->clock->Monotonic()));
  }
}

// A backlog reaches the replicas in many groups. If a run waited for all of them, a producer would
// receive the results of its whole buffer at once, and could send nothing until then.
void Sender::Collect(const std::vector<std::shared_ptr<SendQueue>>& queues, absl::Duration now,
                     bool all, std::vector<PendingAppend>* due) {
  const bool is_replicated = environment_.storage->kind() == LogKind::kReplicated;
  int64_t room = kGroupShareBytes;
  const std::size_t first = first_queue_;
  for (std::size_t i = 0; i < queues.size(); ++i) {
    const bool had_room = room > 0;
    const std::size_t index = (first + i) % queues.size();
    queues[index]->Collect(now, all, is_replicated ? &room : nullptr, due);
    if (had_room && room <= 0) first_queue_ = index + 1;
  }
}

// Once further records are waiting, stops after a short time, because their results must not wait
// for a write to every partition. A later run or the next checkpoint writes the other batches.
void Sender::WriteClosedWhileIdle(absl::Span<const PendingAppend> appends) const {
  std::optional<absl::Duration> end;
  for (const PendingAppend& append : appends) {
    if (!append.partition->has_closed_batches()) continue;
    if (scheduled_.load()) {
      const absl::Duration now = environment_.options->clock->Monotonic();
      if (now > end.value_or(now)) return;
      end = end.value_or(now + kMaxWriteTime);
    }
    WriteClosed(append.partition.get());
  }
}

void Sender::RunToEnd() {
  while (!Queues().empty()) {
    all_due_.store(true);
    Run();
  }
}

void Sender::FailAll(const absl::Status& why) {
  for (const auto& queue : Queues()) queue->Fail(why);
  DelistEmpty();
}

void Sender::Disown(const SendSink* sink, const absl::Status& why) {
  for (const auto& queue : Queues()) queue->Disown(sink, why);
  guest_sends_.Disown(sink, why);
}

std::vector<std::shared_ptr<SendQueue>> Sender::Queues() {
  MutexLock lock(&mutex_);
  return queues_;
}

void Sender::DelistEmpty() {
  MutexLock lock(&mutex_);
  const auto kept = std::remove_if(queues_.begin(), queues_.end(),
                                   [](const auto& queue) { return queue->Delist(); });
  queues_.erase(kept, queues_.end());
}

void Sender::AddReady(std::shared_ptr<SendSink> sink) {
  MutexLock lock(&ready_mutex_);
  ready_.push_back(std::move(sink));
}

void Sender::Deliver() {
  for (;;) {
    std::shared_ptr<SendSink> sink;
    {
      MutexLock lock(&ready_mutex_);
      if (ready_.empty()) return;
      sink = std::move(ready_.front());
      ready_.pop_front();
      ++delivering_;
    }
    sink->Deliver();
    MutexLock lock(&ready_mutex_);
    if (--delivering_ == 0) delivered_.NotifyAll();
  }
}

void Sender::DeliverAll() {
  Deliver();
  MutexLock lock(&ready_mutex_);
  while (delivering_ > 0) delivered_.Wait(&ready_mutex_);
}

}  // namespace eventlog::inline v1::internal
