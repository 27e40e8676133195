// Tells the partitions that were added after a group first subscribed from those that existed then.
// The group needs every record of a later partition: `auto_offset_reset` would skip them silently.
//
// The group has a note (see offset_commit.h) for each name or pattern, and one for each topic that
// it matched at the time. Only subscriptions that can skip records in this way get notes.
#pragma once

#include <cstdint>
#include <string>

#include "engine/engine.h"
#include "eventlog/options.h"

namespace eventlog::inline v1::internal {

// Blocks for an fsync if the group has not had this subscription before. After a failure, as in a
// follower, all partitions count as earlier ones until the next call.
void NoteSubscription(Engine* engine, const ConsumerOptions& options);

bool IsLaterPartition(Engine* engine, const ConsumerOptions& options, const std::string& topic,
                      int32_t partition);

}  // namespace eventlog::inline v1::internal
