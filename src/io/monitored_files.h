// Records every failed file operation of a log, including those of background tasks, which have no
// caller to return an error to.
#pragma once

#include <memory>

#include "base/storage_errors.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Returns a thread-safe file system that forwards each call to `inner`, returns its result
// unchanged, and passes failures to `errors`. The files that it opens do the same. Both arguments
// must outlive the result and its files.
std::unique_ptr<FileSystem> MonitorFiles(FileSystem* inner, StorageErrors* errors);

}  // namespace eventlog::inline v1::internal
