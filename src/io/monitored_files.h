// Records every failed file operation of a log, including those of background tasks, which have no
// caller to return an error to. Retries those that lack disk space with the log's reserve.
#pragma once

#include <memory>

#include "base/storage_errors.h"
#include "eventlog/file_system.h"
#include "io/disk_reserve.h"

namespace eventlog::inline v1::internal {

// Returns a thread-safe file system that forwards each call to `inner`, passes failures to
// `errors`, and asks `reserve` for space if the disk is full. The files that it opens do the same.
// All arguments must outlive the result and its files.
std::unique_ptr<FileSystem> MonitorFiles(FileSystem* inner, StorageErrors* errors,
                                         DiskReserve* reserve);

}  // namespace eventlog::inline v1::internal
