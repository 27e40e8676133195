// Case-insensitive substring search that also matches JSON escapes such as "M\u00fcller", even in
// JSON nested inside a JSON string.
#pragma once

#include <cstddef>
#include <string_view>

#include "re2/re2.h"

namespace eventlog::inline v1::kafka {

class TextSearch {
 public:
  // `wanted` is the text to search for, in UTF-8.
  explicit TextSearch(std::string_view wanted);

  // Returns the position of the first match, or npos.
  std::size_t Find(std::string_view in) const;

 private:
  const re2::RE2 pattern_;
};

}  // namespace eventlog::inline v1::kafka
