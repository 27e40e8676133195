#include "replication/copy_server.h"

#include <algorithm>

#include "engine/maintenance/checkpointer.h"

namespace eventlog::inline v1::internal {
namespace {

constexpr std::size_t kMaxCopyRequests = 100;

}  // namespace

CopyServer::CopyServer(NodeState* state, Scheduler* thread)
    : state_(*state), task_{thread, thread->Add([this] { ServeCopies(); })} {
  state_.discard_task = {thread, thread->Add([this] { DiscardEntries(); })};
}

void CopyServer::Add(const CopyRequest& request, const Transport::Answer& response) {
  MutexLock lock(&state_.mutex);
  if (state_.stopped || copy_requests_.size() >= kMaxCopyRequests) return;
  copy_requests_.emplace_back(request, response);
  task_.Schedule(absl::ZeroDuration());
}

CopyServer::Requests CopyServer::TakeRequests() {
  MutexLock lock(&state_.mutex);
  return std::exchange(copy_requests_, {});
}

CopySource::Newest CopyServer::NewestEntries() const {
  MutexLock lock(&state_.mutex);
  return {state_.protocol->chain().last(), state_.notes.applied};
}

void CopyServer::NoteServed(const EntryId& copy) {
  MutexLock lock(&state_.mutex);
  const absl::Duration now = state_.clock->Monotonic();
  const absl::Duration lease = state_.options.replica_lag_time_max;
  std::erase_if(state_.served_copies, [&](const auto& each) { return now - each.second > lease; });
  state_.served_copies[copy] = now;
}

void CopyServer::ServeCopies() {
  for (;;) {
    std::pair<CopyRequest, Transport::Answer> next;
    {
      MutexLock lock(&state_.mutex);
      if (copy_requests_.empty()) return;
      next = std::move(copy_requests_.front());
      copy_requests_.pop_front();
    }
    const std::optional<EntryId> applied = state_.NewestApplied();
    absl::StatusOr<CopyResponse> response = absl::UnavailableError(
        "the leader cannot serve a full copy of its log at the moment; retry");
    if (applied.has_value()) {
      state_
          .UseLog([&] {
            response = copy_source_.Answer(state_.engine, next.first, *applied,
                                           [this] { return NewestEntries(); });
            return absl::OkStatus();
          })
          .IgnoreError();
    }
    if (response.ok()) NoteServed(response->copy);
    next.second(response.ok() ? absl::StatusOr<std::string>(Encode(*response)) : response.status());
  }
}

void CopyServer::DiscardEntries() {
  const std::optional<EntryId> applied = state_.NewestApplied();
  if (!applied.has_value()) return state_.discard_task.Schedule(kReplicaRetry);
  const absl::Status checkpointed =
      state_.UseLog([&] { return state_.engine->checkpointer()->Make(); });
  if (!checkpointed.ok()) return;  // retried when the next entry is written
  int64_t kept_from = 0;
  {
    MutexLock lock(&state_.mutex);
    const auto enough = static_cast<std::size_t>(state_.log_options.tuning.journal_bytes) / 2;
    state_.protocol->Forget(*applied, enough);
    kept_from = state_.store->Forget(state_.protocol->chain().base());
  }
  static_cast<void>(state_.store->DeleteBelow(kept_from));
}

}  // namespace eventlog::inline v1::internal
