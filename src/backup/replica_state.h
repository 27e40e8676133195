// What a replica tells a backup through its files.
//
// A replica's log has only committed entries, so a cut of it is a prefix of the replicated log. The
// exceptions are a full copy, and the time after a recovery until the entries are applied again.
// Otherwise the replica is *settled*, and `replica/settled` has one line:
//
//      <checkpoint generation> <ID of an applied entry> <boot ID>
//
// A recovery changes the generation, and power loss changes the boot ID, so both invalidate the
// line without a write. The replica empties the file before a full copy.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/file_system.h"
#include "format/file_names.h"

namespace eventlog::inline v1::internal {

// The directory of a replica with LogOptions::memory, on its own file system.
inline constexpr char kMemoryReplicaDirectory[] = "memory:log";

// These are durable, and fail with the errors of the file system.
absl::Status MarkSettled(FileSystem* file_system, const std::string& log_directory,
                         uint64_t generation, std::string_view applied_entry);
absl::Status MarkUnsettled(FileSystem* file_system, const std::string& log_directory);

// Inline, because the WebAssembly build has the engine but not this directory.
inline bool IsReplica(FileSystem* file_system, const std::string& log_directory) {
  return file_system->List(SegmentsDirectory(ReplicaDirectory(log_directory))).ok();
}

// Returns the contents of `replica/settled`. FailedPrecondition (kNotLeader): the file is missing,
// as with a replica of an older version.
absl::StatusOr<std::string> ReadSettledMark(FileSystem* file_system,
                                            const std::string& log_directory);
// Call it after finding a cut with this generation. `mark` was read before. Unavailable: the
// replica was not settled during the whole time.
absl::Status CheckSettled(FileSystem* file_system, const std::string& log_directory,
                          const std::string& mark, uint64_t generation);

// Returns how far the log may be behind the leader's, or zero if it is no replica. The lag of a
// replica that has stopped grows, because the others may continue.
absl::Duration ReadReplicaLag(FileSystem* file_system, const std::string& log_directory,
                              absl::Time now);

}  // namespace eventlog::inline v1::internal
