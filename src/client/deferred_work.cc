#include "eventlog/internal/deferred_work.h"

#include <utility>

#include "client/handle_access.h"
#include "client/remote_handles.h"
#include "engine/maintenance/work_runner.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {
namespace {

// Returns null in a forked child.
WorkRunner* WorkRunnerOf(const std::shared_ptr<TopicState>& topic) {
  if (auto* const remote = RemoteOf(topic)) return remote->work_runner();
  return topic->engine()->fork_guard().Forked() ? nullptr : topic->engine()->work_runner();
}

}  // namespace

std::shared_ptr<DeferredWork> AttachWork(const ManagedTopic& topic,
                                         std::shared_ptr<DeferredWork> work) {
  const std::shared_ptr<TopicState>& state = HandleAccess::State(topic);
  WorkRunner* const runner = WorkRunnerOf(state);
  return runner == nullptr ? work : runner->Attach(state, std::move(work));
}

void CheckWorkWithin(const ManagedTopic& topic, absl::Duration delay) {
  if (auto* const runner = WorkRunnerOf(HandleAccess::State(topic))) runner->CheckWithin(delay);
}

}  // namespace eventlog::inline v1::internal
