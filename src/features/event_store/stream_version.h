// A stream's version is the position of its last event, unless a later erasure has removed other
// events of the stream. It is then the position of that erasure's notice, so that every change of
// the stream's state changes its version. Functions block on disk reads.
#pragma once

#include <cstdint>
#include <string_view>

#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

// Returns the position of the last event that `view` shows, or kNoStream. See PageReader::ReadAt.
absl::StatusOr<int64_t> LastPositionOf(Store* store, const StoreView& view,
                                       std::string_view stream);
// Returns the version of a stream whose last event is at `position`, which may be kNoStream.
absl::StatusOr<int64_t> VersionOf(const Store& store, const StoreView& view,
                                  std::string_view stream, int64_t position);

}  // namespace eventlog::inline v1::event_store_internal
