#include "cli/shorten.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/utf8.h"

namespace eventlog::inline v1::cli {
namespace {

std::vector<std::string_view> LettersOf(std::string_view text) {
  std::vector<std::string_view> letters;
  for (std::size_t at = 0; at < text.size(); at += letters.back().size()) {
    letters.push_back(text.substr(at, std::max<std::size_t>(internal::Utf8CharBytes(text, at), 1)));
  }
  return letters;
}

// Returns the width of a UTF-8 character in terminal columns. Assumes that every character of three
// or more bytes is two columns wide, like CJK characters and emoji. Overestimating the width only
// leaves some space unused.
std::size_t ColumnsOf(std::string_view letter) { return letter.size() > 2 ? 2 : 1; }

template <typename Letter>
std::size_t BytesThatFit(Letter letter, const Letter& end, std::size_t columns) {
  std::size_t bytes = 0;
  for (; letter != end && ColumnsOf(*letter) <= columns; ++letter) {
    columns -= ColumnsOf(*letter);
    bytes += letter->size();
  }
  return bytes;
}

}  // namespace

std::string Shorten(const std::string& name, std::size_t columns) {
  constexpr std::string_view kGap = "...";
  if (name.size() <= columns) return name;
  const std::vector<std::string_view> letters = LettersOf(name);
  if (BytesThatFit(letters.begin(), letters.end(), columns) == name.size()) return name;
  const std::size_t room = columns - std::min(columns, kGap.size());
  const std::size_t head = BytesThatFit(letters.begin(), letters.end(), room / 2);
  const std::size_t tail = BytesThatFit(letters.rbegin(), letters.rend(), room - room / 2);
  return name.substr(0, head).append(kGap).append(name, name.size() - tail);
}

}  // namespace eventlog::inline v1::cli
