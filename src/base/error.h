// Functions that create the library's Status values. Each has a status code for control flow, an
// ErrorReason that distinguishes errors with the same code, and a message for humans. Applications
// inspect them with eventlog/errors.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "eventlog/errors.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

// Returns the status code of a reason, as grouped in errors.h.
absl::StatusCode CodeOf(ErrorReason reason);

// Returns a Status with this reason and the code CodeOf(reason).
absl::Status MakeError(ErrorReason reason, std::string_view message);
// Returns a Status that has no ErrorReason. Most errors should use the overload above.
absl::Status MakeError(absl::StatusCode code, std::string_view message);
// Returns kCorruptData with the message "`what`: `why`", such as "record batch: body is truncated".
absl::Status Corrupt(std::string_view what, std::string_view why);

// Returns kNotLeader, the error for any write to a follower.
absl::Status NotLeaderError();
// Returns kReadOnly, the error for any write to a read-only log.
absl::Status ReadOnlyError();

// Return `status` with a payload added, which ActualOffset or FailedIndex can read. `status` may be
// OK, and need not have other payloads.
absl::Status WithActualOffset(absl::Status status, int64_t offset);
absl::Status WithFailedIndex(absl::Status status, std::size_t index);
// Returns a deep copy of `status`, for use by another thread. An ordinary copy shares
// reference-counted memory with the original. That is thread-safe, but ThreadSanitizer reports a
// false data race on it unless Abseil itself was built with the sanitizer.
absl::Status OwnCopy(const absl::Status& status);
// Returns the Status with the message "`context`: message" and the same code and payloads.
absl::Status Annotate(const absl::Status& status, std::string_view context);

// Turns the errno of a failed system call into a Status:
// - ENOSPC, EDQUOT, EFBIG: ResourceExhausted (kDiskFull)
// - ENOENT: NotFound
// - EEXIST: AlreadyExists
// - EACCES, EPERM, EROFS: PermissionDenied
// - EMFILE, ENFILE, ENOMEM: ResourceExhausted
// - all others, mainly EIO: Internal
absl::Status ErrnoError(int error_number, std::string_view call, std::string_view path);

// Returns whether the OS rejected a call before it changed anything, for lack of space, inodes,
// file descriptors, memory or permission. A retry may succeed.
bool IsRefusal(const absl::Status& status);
// If IsRefusal(status), returns the error with the code Internal; otherwise returns `status`. Use
// it when the operation may already have changed something, so that callers do not assume that it
// had no effect.
absl::Status AsFailure(const absl::Status& status);

inline bool IsDiskFull(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kDiskFull;
}

// Whether the error means that the bytes were read but are corrupt or have a newer format, as
// opposed to an I/O error.
inline bool IsDamage(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsUnimplemented(status);
}

}  // namespace eventlog::inline v1::internal
