#include "inspect/reader_sync.h"

#include <stdio.h>
#include <sys/utsname.h>

#include <utility>

namespace eventlog::inline v1::inspect {

bool ReaderSync::MaySync() {
  static const bool may_sync = [] {
    utsname system = {};
    std::pair<int, int> version;
    const bool known = uname(&system) == 0 &&
                       sscanf(system.release, "%d.%d", &version.first, &version.second) == 2;
    return known && version >= std::pair(4, 13);
  }();
  return may_sync;
}

bool ReaderSync::Try(absl::Duration waited, absl::FunctionRef<absl::Status()> sync) {
  if (!MaySync()) return true;
  // Never retry a failed fsync, because a later success would not prove that the data is durable.
  // The writer's fsync fails too, so the writer must reopen the log, which starts a new generation.
  if (waited < kWriterSyncTimeout || has_failed_) return false;
  const absl::Status synced = sync();
  // A read-only file system may not support fsync.
  has_failed_ = !synced.ok() && !absl::IsInvalidArgument(synced);
  return !has_failed_;
}

}  // namespace eventlog::inline v1::inspect
