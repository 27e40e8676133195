// Converts the library's paths, which are UTF-8 with either kind of slash, for the Windows API.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace eventlog::inline v1::internal {

// Returns an empty string if `utf8` is invalid.
std::wstring ToWide(std::string_view utf8);
std::string ToUtf8(std::wstring_view wide);

// Returns the absolute path with the prefix \\?\, which lifts the limit of 260 characters. Returns
// an empty string, which every call rejects, if the path is empty or invalid.
std::wstring NativePath(const std::string& path);

// Fails with InvalidArgument if Windows resolves the path to a device, as it does "NUL".
absl::Status CheckNotDevice(const std::string& path);

}  // namespace eventlog::inline v1::internal
