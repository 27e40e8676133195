// Helpers for reading the files of a log that another process may be modifying.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/catalog_file.h"
#include "format/checkpoint.h"
#include "format/file_names.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::inspect {

using internal::kMaxListBytes;
using internal::kMaxReadAttempts;
using internal::PartitionKey;

// Number of attempts before a reader reports data loss. Data can appear to be missing for a moment
// when another process has just opened or recreated the log, or changed the durability of a topic.
inline constexpr int kDataLossAttempts = 3;

// Returns the bytes of the catalog or the checkpoint. The writer reuses the old file for its next
// replacement, so the contents may change during a read. This function therefore rereads the file
// until two reads match, up to a fixed number of attempts. Returns NotFound if the file is missing.
absl::StatusOr<std::string> ReadReplacedFile(FileSystem* file_system, const std::string& path);

// Like ReadReplacedFile, but decodes the file. NotFound; DataLoss (kCorruptData); Unimplemented
// (kNewerFormat).
absl::StatusOr<internal::CatalogFile> ReadCatalog(FileSystem* file_system, const std::string& path);
absl::StatusOr<internal::Checkpoint> ReadCheckpoint(FileSystem* file_system,
                                                    const std::string& path);

// Whether a log was created in the directory, even if it has lost files since. False while the
// creation is running or after it was interrupted, because a writer would then start it again.
// Fails if a file cannot be read or decoded.
absl::StatusOr<bool> IsLogCreated(FileSystem* file_system, const std::string& log_directory);

// Returns DataLoss (kCorruptData) if the catalog and the checkpoint have different log IDs.
absl::Status CheckSameLog(const std::string& log_directory, const internal::CatalogFile& catalog,
                          const internal::Checkpoint& checkpoint);

// Describes the process that has the log open, for messages: "process 4711". Empty if there is none
// or it cannot be determined.
std::string FindHolder(const std::string& log_directory);

}  // namespace eventlog::inline v1::inspect
