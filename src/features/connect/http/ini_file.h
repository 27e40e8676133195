// Parses the files of the AWS tools like Python's configparser, which those use.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"

namespace eventlog::inline v1::internal {

// A line that is indented further than the last setting is a nested setting, with a name such as
// "s3.endpoint_url".
using IniSection = std::map<std::string, std::string>;

// Returns the sections by their titles. Unauthenticated: a line is malformed. The message has
// `path` and the line's number, but not its text.
absl::StatusOr<std::map<std::string, IniSection>> ParseIni(const std::string& path,
                                                           const std::string& text);

}  // namespace eventlog::inline v1::internal
