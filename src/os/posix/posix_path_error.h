// Error mapping for system calls on a path that may refer to the wrong kind of file.
#pragma once

#include <errno.h>

#include <string_view>
#include <system_error>

#include "absl/status/status.h"
#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

// Whether the kernel or the file system lacks an operation.
inline bool IsUnsupported(int error_number) {
  for (const int each : {EINVAL, ENOSYS, EOPNOTSUPP, ENOTSUP}) {  // the last two differ on macOS
    if (error_number == each) return true;
  }
  return false;
}

// Returns FailedPrecondition for ENOTDIR, EISDIR, ENOTEMPTY and ELOOP (a symbolic link that is not
// followed), and ErrnoError otherwise.
inline absl::Status PathError(int error_number, std::string_view call, std::string_view path) {
  switch (error_number) {
    case ENOTDIR:
    case EISDIR:
    case ENOTEMPTY:
    case ELOOP:
      return absl::FailedPreconditionError(
          fmt::format("{} {}: {}", call, path, std::generic_category().message(error_number)));
    default:
      return ErrnoError(error_number, call, path);
  }
}

}  // namespace eventlog::inline v1::internal
