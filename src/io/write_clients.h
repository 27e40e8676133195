// The interfaces through which the journal and the arena call the partitions.
#pragma once

#include <cstdint>

#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

class GroupBuilder;

// A source of records for the journal, such as a partition. Its methods are called only by the
// group commit leader, with no journal lock held. They may be called even after the Commit call
// that registered the client has returned, so clients are held by shared_ptr.
class JournalClient {
 public:
  virtual ~JournalClient() = default;
  // Adds the client's unjournaled records to `group`. This call is skipped if the group is already
  // full, but the client still receives the notifications below.
  virtual void Collect(GroupBuilder* group) = 0;
  // Called when the group is in the page cache, so that its records survive a process crash.
  virtual void OnWritten(uint64_t sequence) = 0;
  // Called when the group is durable.
  virtual void OnSynced() = 0;
  // Called when the group was rejected, for example for lack of space. It is not in the journal.
  virtual void OnRefused(const absl::Status& why) = 0;
};

// Interface for the holders of arena chunks. Partition implements it.
class ArenaUser {
 public:
  virtual ~ArenaUser() = default;
  // Writes the records in this user's chunks to a segment and releases the chunks. Called, with no
  // locks held, when another user needs a chunk and none is free. After an error, the user keeps
  // its chunks.
  virtual absl::Status SpillChunks() = 0;
};

}  // namespace eventlog::inline v1::internal
