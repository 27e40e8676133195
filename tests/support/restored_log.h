// A log with the gap of a restore.
#pragma once

#include "eventlog/managed_topic.h"
#include "support/must.h"
#include "support/temp_dir.h"

namespace eventlog::test {

// Returns a log whose managed topic "events" has two records before the gap, and one after it.
inline Log OpenLogWithGap(const TempDir& root, Clock* clock = Clock::System()) {
  const auto append = [](Log& log) {
    Must(Must(ManagedTopic::Open(log, "events")).Write({.records = {{"key", "value"}}}));
  };
  Log original = Must(Log::Open({.directory = root / "original", .clock = clock}));
  append(original);
  append(original);
  Must(original.Backup(root / "backup"));
  Must(Log::Restore(root / "backup", root / "restored"));
  Log restored = Must(Log::Open({.directory = root / "restored", .clock = clock}));
  append(restored);
  return restored;
}

}  // namespace eventlog::test
