// Checks every byte of a log without opening it. Writes nothing.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "inspect/verify_report.h"

namespace eventlog::inline v1::inspect {

// Verifies the log in a directory of the real file system, in time proportional to its size.
// Concurrent changes by a process that has the log open are not reported as corruption. Corruption
// is listed in the report and is not an error. NotFound (kDirectoryNotFound) if the directory
// contains no log; Internal or PermissionDenied if it cannot be read.
absl::StatusOr<VerifyReport> Verify(const std::string& directory,
                                    const OnBytes& on_bytes = nullptr);
// Like Verify, for a log that no other process can be using.
absl::StatusOr<VerifyReport> VerifyUnused(FileSystem* file_system, const std::string& directory);

}  // namespace eventlog::inline v1::inspect
