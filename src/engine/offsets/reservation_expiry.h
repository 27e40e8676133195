// Ends the reservations of remote clients (see group/reservations.h).
#pragma once

#include "absl/types/span.h"
#include "engine/engine.h"
#include "format/checkpoint.h"

namespace eventlog::inline v1::internal {

// Ends each current reservation after its timeout, unless its client reconnects. Call it when this
// process has become the writer, and when its LogServer has stopped.
void ExpireReservationsLater(Engine* engine);
// Deletes those of the notes that are unchanged, and wakes the consumers that wait for any
// reservation. The caller must hold a Call (see call.h) or be a task of the scheduler.
void EndReservations(Engine* engine, absl::Span<const CommittedOffset> notes);

}  // namespace eventlog::inline v1::internal
