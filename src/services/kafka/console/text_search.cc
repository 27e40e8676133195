#include "kafka/console/text_search.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <system_error>

#include "base/utf8.h"
#include "re2/stringpiece.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr std::size_t kEscapeBytes = 6;  // length of an escape such as \u00fc

re2::StringPiece ToPiece(std::string_view text) { return {text.data(), text.size()}; }

// Parses a \uXXXX escape whose backslash was already consumed. Returns 0 if there is none.
uint32_t EscapedNumber(std::string_view text) {
  const std::string_view digits = text.substr(0, kEscapeBytes - 1);
  if (digits.size() < kEscapeBytes - 1 || digits[0] != 'u') return 0;
  uint32_t number = 0;
  const char* const end = digits.data() + digits.size();
  const auto [after, error] = std::from_chars(digits.data() + 1, end, number, 16);
  return error == std::errc() && after == end ? number : 0;
}

// Consumes one escape sequence from the start of `text` and appends the decoded character.
void TakeEscaped(std::string_view* text, std::string* plain) {
  constexpr std::string_view kNames = "bfnrt";
  constexpr std::string_view kMeanings = "\b\f\n\r\t";
  // Each level of JSON nested in a JSON string adds backslashes.
  const std::size_t slashes = std::min(text->find_first_not_of('\\'), text->size());
  text->remove_prefix(slashes);
  const uint32_t first = EscapedNumber(*text);
  if (first == 0 && slashes > 1) return plain->push_back('\\');
  if (text->empty()) return;
  if (first == 0) {
    const std::size_t name = kNames.find(text->front());
    plain->push_back(name == std::string_view::npos ? text->front() : kMeanings[name]);
    return text->remove_prefix(1);
  }
  text->remove_prefix(kEscapeBytes - 1);
  if (first >> 10 != 0xd800 >> 10) return internal::AppendUtf8(first, plain);
  // The escape was a high surrogate, so decode the low surrogate that follows it.
  text->remove_prefix(std::min(text->find_first_not_of('\\'), text->size()));
  const uint32_t second = EscapedNumber(*text);
  internal::AppendUtf8(0x10000 + ((first & 0x3ff) << 10) + (second & 0x3ff), plain);
  text->remove_prefix(second == 0 ? 0 : kEscapeBytes - 1);
}

// Decodes JSON escapes until `plain` has `most` bytes or the text ends. Returns the bytes consumed.
std::size_t Unescape(std::string_view text, std::size_t most, std::string* plain) {
  std::string_view rest = text;
  while (!rest.empty() && plain->size() < most) {
    const std::size_t clear = std::min({rest.find('\\'), rest.size(), most - plain->size()});
    plain->append(rest.substr(0, clear));
    rest.remove_prefix(clear);
    if (rest.starts_with('\\') && plain->size() < most) TakeEscaped(&rest, plain);
  }
  return text.size() - rest.size();
}

}  // namespace

TextSearch::TextSearch(std::string_view wanted)
    : pattern_("(?i)(" + re2::RE2::QuoteMeta(ToPiece(wanted)) + ")", re2::RE2::Quiet) {}

std::size_t TextSearch::Find(std::string_view in) const {
  re2::StringPiece found;
  if (re2::RE2::PartialMatch(ToPiece(in), pattern_, &found)) {
    return static_cast<std::size_t>(found.data() - in.data());
  }
  if (in.find('\\') == std::string_view::npos) return std::string_view::npos;
  std::string plain;
  Unescape(in, std::string_view::npos, &plain);
  if (!re2::RE2::PartialMatch(plain, pattern_, &found)) return std::string_view::npos;
  const auto place = static_cast<std::size_t>(found.data() - plain.data());
  plain.clear();
  return Unescape(in, place, &plain);
}

}  // namespace eventlog::inline v1::kafka
