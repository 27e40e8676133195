// The fault "full disk". Another program takes all free space of the logs' disk, and the space of
// every file that a log deletes. Backups and external systems are on other disks.
#pragma once

#include <string>

#include "system/modes/facts.h"

namespace eventlog::test::modes {

// Subjects this process to `disk`, for the paths that begin with `log_directory`.
void ObeyDiskFacts(DiskFacts* disk, const std::string& log_directory);

}  // namespace eventlog::test::modes
