#include "eventlog/internal/deferred_work.h"

#include <utility>

#include "client/handle_access.h"
#include "engine/maintenance/work_runner.h"
#include "engine/topics/topic_state.h"

namespace eventlog::inline v1::internal {

std::shared_ptr<DeferredWork> AttachWork(const ManagedTopic& topic,
                                         std::shared_ptr<DeferredWork> work) {
  const std::shared_ptr<TopicState>& state = HandleAccess::State(topic);
  return state->engine()->work_runner()->Attach(state, std::move(work));
}

void CheckWorkWithin(const ManagedTopic& topic, absl::Duration delay) {
  Engine* const engine = HandleAccess::State(topic)->engine();
  if (!engine->fork_guard().Forked()) engine->work_runner()->CheckWithin(delay);
}

}  // namespace eventlog::inline v1::internal
