// Reads and replaces the checkpoint of a log.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/file_system.h"
#include "format/checkpoint.h"
#include "io/durable_file.h"

namespace eventlog::inline v1::internal {

// Reads the checkpoint of a log that is not being modified concurrently. Fails with DataLoss
// (kDurableDataMissing if the file is missing, or kCorruptData) or Unimplemented (kNewerFormat).
absl::StatusOr<Checkpoint> ReadCheckpoint(FileSystem* file_system,
                                          const std::string& log_directory);
// Replaces the checkpoint durably. On ResourceExhausted (kDiskFull), the old one remains.
absl::Status WriteCheckpoint(ReplacedFile* file, const Checkpoint& checkpoint);

}  // namespace eventlog::inline v1::internal
