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

// Returns the newest entry such that it and all earlier entries are applied to the log. With a
// manual clock, returns nullopt while a Commit is in progress. All tasks then run on the caller's
// thread, so this thread may be inside that Commit and hold the log's locks.
std::optional<EntryId> CopyServer::NewestApplied() const {
  MutexLock lock(&state_.mutex);
  if (state_.turns != nullptr && !state_.applying.empty()) return std::nullopt;
  const EntryId applied = !state_.takes_changes ? state_.applied
                          : state_.applying.empty()
                              ? state_.protocol->committed()
                              : state_.protocol->chain().Before(*state_.applying.begin());
  return std::min(applied, state_.protocol->committed());
}

CopySource::Newest CopyServer::NewestEntries() const {
  MutexLock lock(&state_.mutex);
  return {state_.protocol->chain().last(), state_.notes.applied};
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
    const std::optional<EntryId> applied = NewestApplied();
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
    next.second(response.ok() ? absl::StatusOr<std::string>(Encode(*response)) : response.status());
  }
}

void CopyServer::DiscardEntries() {
  const std::optional<EntryId> applied = NewestApplied();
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
