// Creates the state of a consumer or a share consumer in any role.
#pragma once

#include <memory>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "engine/engine.h"
#include "engine/offsets/group_offsets.h"
#include "eventlog/status_macros.h"
#include "group/reservations.h"

namespace eventlog::inline v1::internal {

// Calls State::Create, and retries if this guest becomes the owner concurrently. The caller must
// hold a Call (see call.h).
template <typename State, typename Options>
auto Join(const std::shared_ptr<Engine>& engine, Options options)
    -> decltype(State::Create(engine, options)) {
  while (engine->is_guest()) {
    const int64_t changes = engine->role().changes();
    EVENTLOG_RETURN_IF_ERROR(engine->Refresh());
    auto state = State::Create(engine, options);
    if (!absl::IsUnavailable(state.status()) || engine->role().changes() == changes) return state;
  }
  if (!options.group.empty()) engine->groups()->AwaitGuests();
  if constexpr (std::is_same_v<Options, ConsumerOptions>) {
    EVENTLOG_RETURN_IF_ERROR(CheckNotReserved(*engine->offsets(), options.group, options.assignor));
  }
  return State::Create(engine, std::move(options));
}

}  // namespace eventlog::inline v1::internal
