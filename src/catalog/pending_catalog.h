// Adds a topic to a closed log atomically, although that changes both the catalog and the
// checkpoint.
//
// The new catalog, whose last topic is the added one, is first written as `catalog.pending`. The
// checkpoint that lists the topic's partitions then commits the change.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

std::string PendingCatalogPath(const std::string& log_directory);

// Makes a pending catalog the log's catalog if it is committed, and otherwise removes it. The
// caller holds the directory's lock. Fails like ReadCheckpoint, and with the errors of the file
// system.
absl::Status ResolvePendingCatalog(FileSystem* file_system, const std::string& log_directory);

}  // namespace eventlog::inline v1::internal
