// Paths that stay right when the working directory changes.
#pragma once

#include <string>

namespace eventlog::inline v1::internal {

// `path` against the working directory of now, without slashes at its end; `path` itself when that
// cannot be told.
std::string AbsolutePath(const std::string& path);

// `path` without symbolic links; `path` itself when it leads nowhere.
std::string RealPath(const std::string& path);

// Whether `path` is a symbolic link whose target does not exist.
bool IsDanglingLink(const std::string& path);

}  // namespace eventlog::inline v1::internal
