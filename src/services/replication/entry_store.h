// Durable storage for a replica's entries. The store is a second eventlog log inside the replica's
// directory, with one record per JournalWrite. Each record names the preceding entry. Records are
// never overwritten: when a new leader replaces uncommitted entries, they remain on disk, but no
// later record refers to them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/options.h"
#include "replication/entry_chain.h"
#include "replication/replica_notes.h"
#include "replication/replica_protocol.h"

namespace eventlog::inline v1::internal {

class Engine;
class Partition;

// Write, Reset and Forget must not be called concurrently. The other methods are thread-safe.
class EntryStore {
 public:
  struct Contents {
    EntryChain chain;        // the last entry written and its predecessors
    EntryId committed = {};  // an entry of the chain that is known to be committed
    ReplicaNotes notes = {};
  };

  // Opens or creates the store's log. Fails like Log::Open.
  static absl::StatusOr<std::unique_ptr<EntryStore>> Open(LogOptions options, Contents* contents);
  ~EntryStore();
  EntryStore(const EntryStore&) = delete;
  EntryStore& operator=(const EntryStore&) = delete;

  // Returns the replica's ID: the first bytes of the store's UUID, which is generated when the
  // store's directory is created.
  ReplicaId replica_id() const;
  // Ensures that the journal has space for more writes. Like Sync, it may block on disk I/O.
  absl::Status EnsureJournalSpace();
  // Appends an entry without waiting for the disk. The entry is durable once synced() counts this
  // write. `committed` is the newest entry known to be committed.
  absl::Status Write(const JournalWrite& write, const EntryId& committed);
  // Waits until all earlier writes are durable. Returns the same errors as an append to a log.
  // After a failure, the store must be reopened.
  absl::Status Sync();
  uint64_t synced() const;  // number of durable writes since Open or Reset
  // Stores the replica's metadata (ReplicaNotes), and returns once it is durable.
  absl::Status WriteNotes(const ReplicaNotes& notes);
  // Durably stores `notes`, and then deletes all entries. Blocks on disk I/O.
  absl::Status Reset(const ReplicaNotes& notes);
  // Removes the entries up to `base` from the in-memory index. Returns the record offset to pass to
  // DeleteBelow, which deletes them from disk. If no entry remains, the notes must have that base
  // first. Does not block.
  int64_t Forget(const EntryId& base);
  // Deletes the stored entries below `offset`. Blocks.
  absl::Status DeleteBelow(int64_t offset);
  // Starts a new segment. Once the durable entries from before this call are deleted,
  // EraseLeftovers removes their bytes from all files. Both block.
  absl::Status Roll();
  absl::Status EraseLeftovers();

 private:
  explicit EntryStore(std::shared_ptr<Engine> engine) : engine_(std::move(engine)) {}
  absl::Status Load(Contents* contents);

  const std::shared_ptr<Engine> engine_;
  std::shared_ptr<Partition> entries_;
  std::shared_ptr<Partition> notes_;
  int64_t first_write_ = 0;             // offset of the first write that synced() counts
  std::map<EntryId, int64_t> offsets_;  // record offset of each entry
};

}  // namespace eventlog::inline v1::internal
