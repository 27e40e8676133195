// Splits a command line into words.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace eventlog::inline v1::internal {

// Follows quotes and backslashes as a POSIX shell does, but expands nothing. Returns no words if a
// quote is not closed.
inline std::vector<std::string> ShellWords(std::string_view line) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = '\0';
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char letter = line[at];
    const char next = at + 1 < line.size() ? line[at + 1] : '\0';
    const bool is_space = quote == '\0' && (letter == ' ' || letter == '\t');
    if (!is_space && !is_in_word) words.emplace_back();
    is_in_word = !is_space;
    if (quote == '\0' ? letter == '"' || letter == '\'' : letter == quote) {
      quote = quote == '\0' ? letter : '\0';
    } else if (letter == '\\' && next != '\0' &&
               (quote == '\0' || (quote == '"' && (next == '"' || next == '\\')))) {
      words.back() += line[++at];
    } else if (!is_space) {
      words.back() += letter;
    }
  }
  return quote == '\0' ? words : std::vector<std::string>();
}

}  // namespace eventlog::inline v1::internal
