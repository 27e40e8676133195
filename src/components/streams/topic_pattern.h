// Topic name patterns, in which `*` matches any sequence of characters.
#pragma once

#include <fnmatch.h>

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"

namespace eventlog::inline v1::streams_internal {

inline bool IsPattern(const std::string& name) { return name.find('*') != std::string::npos; }

// Returns whether all characters other than `*` are valid in a topic name.
inline bool CanMatch(const std::string& pattern) {
  return std::all_of(pattern.begin(), pattern.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '_' || c == '-' ||
           c == '*';
  });
}

inline bool Matches(const std::string& pattern, const std::string& topic) {
  return fnmatch(pattern.c_str(), topic.c_str(), 0) == 0;
}

}  // namespace eventlog::inline v1::streams_internal
