// Erases the events of a stream or a tag:
// 1. Append the notice. From then on every view hides the events, and no snapshot that contains
//    them can be saved or loaded.
// 2. Copy their command IDs to new records, record the new versions of the streams that keep other
//    events, and erase the snapshots of their streams.
// 3. Remove the events from all files. This comes last, because step 2 reads them.
// 4. Append the record that marks the erasure as finished.
// Steps 2 to 4 are idempotent, so any process can repeat them, also concurrently.
#pragma once

#include <cstdint>

#include "event_store/store.h"

namespace eventlog::inline v1::event_store_internal {

// Performs all steps, and returns the position of the last notice.
absl::StatusOr<int64_t> EraseEvents(Store* store, const std::vector<Erasure>& erasures);
// Performs step 1.
absl::StatusOr<HiddenEvents> HideEvents(Store* store, const std::vector<Erasure>& erasures,
                                        absl::Duration remove_within);
// Performs steps 2 to 4 for all unfinished erasures.
absl::Status RemoveHiddenEvents(Store* store);
// Like RemoveHiddenEvents, but fails with kGroupActive if a live process is doing the same.
absl::Status ResumeErasures(Store* store);

}  // namespace eventlog::inline v1::event_store_internal
