// Decides when a reader fsyncs data that the writer may not have synced yet. A consumer must not
// act on a record before it is synced, because a power loss could still remove the record.
//
// If the reader's fsync fails, the records stay hidden until the writer confirms them, and the
// observer receives kStorageError.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"

namespace eventlog::inline v1::inspect {

// Use one instance per file, or per set of files that are written together.
class ReaderSync {
 public:
  // How long the reader waits for proof that the writer has synced the data. A busy writer writes
  // its next journal group within this time, which proves that the previous group is durable.
  // Readers then need not fsync.
  static constexpr absl::Duration kWriterSyncTimeout = absl::Milliseconds(10);

  // Calls `sync` if `waited`, the time spent waiting for the writer's fsync, has reached
  // kWriterSyncTimeout. Returns whether the data is now durable.
  bool Try(absl::Duration waited, absl::FunctionRef<absl::Status()> sync);

 private:
  bool has_failed_ = false;
};

}  // namespace eventlog::inline v1::inspect
