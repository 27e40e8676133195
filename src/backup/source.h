// Reads the log that is being copied, while its writer may replace or delete any file.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "backup/cut.h"
#include "eventlog/file_system.h"

namespace eventlog::inline v1::internal {

// Retries `attempt` while it returns Unavailable. NotFound and DataLoss can also be transient,
// because the writer may be replacing the file. They are retried until the same error occurs twice
// in a row, and NotFound then becomes DataLoss (kDurableDataMissing).
absl::Status RetryWhileChanging(absl::FunctionRef<absl::Status()> attempt);

// Like ReadMetadataFiles, with retries. NotFound (kDirectoryNotFound): the directory has no log.
absl::StatusOr<LogMetadataFiles> ReadSourceMetadata(FileSystem* file_system,
                                                    const std::string& directory);

// Calls FindCut through RetryWhileChanging.
absl::StatusOr<LogCut> FindCutWithRetries(const CutSource& source);

// Reads the catalog again. Returns false if that fails.
bool IsTopicDeleted(const CutSource& source, int32_t topic_id);

// Begins a run that copies the log from outside its writer. Also returns the log's metadata, if
// `metadata` is set. Fails like ReadSourceMetadata and ReadSettledMark.
absl::StatusOr<CutSource> OpenCutSource(FileSystem* file_system, const std::string& directory,
                                        LogMetadataFiles* metadata = nullptr);

}  // namespace eventlog::inline v1::internal
