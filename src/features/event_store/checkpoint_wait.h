// Implements EventStore::WaitFor.
#pragma once

#include <cstdint>
#include <string_view>

#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

absl::Status AwaitCheckpoint(Store* store, std::string_view name, int64_t position,
                             absl::Duration timeout);

}  // namespace eventlog::inline v1::event_store_internal
