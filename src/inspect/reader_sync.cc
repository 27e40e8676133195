#include "inspect/reader_sync.h"

#include "io/posix_file_system.h"

namespace eventlog::inline v1::inspect {

bool ReaderSync::Try(absl::Duration waited, absl::FunctionRef<absl::Status()> sync) {
  if (!internal::MayReadersSync()) return true;
  // Never retry a failed fsync, because a later success would not prove that the data is durable.
  // The writer's fsync fails too, so the writer must reopen the log, which starts a new generation.
  if (waited < kWriterSyncTimeout || has_failed_) return false;
  const absl::Status synced = sync();
  // A read-only file system may not support fsync.
  has_failed_ = !synced.ok() && !absl::IsInvalidArgument(synced);
  return !has_failed_;
}

}  // namespace eventlog::inline v1::inspect
