#include "text/escape.h"

#include <cstdint>
#include <iterator>

#include "base/utf8.h"
#include "fmt/format.h"

namespace eventlog::inline v1::text {
namespace {

// `letter` is one valid UTF-8 character.
uint32_t CodePointOf(std::string_view letter) {
  const uint32_t first = static_cast<unsigned char>(letter[0]);
  uint32_t code = letter.size() == 1 ? first : first & (0x7fU >> letter.size());
  for (const char next : letter.substr(1)) code = code << 6 | (static_cast<uint32_t>(next) & 0x3f);
  return code;
}

// DEL, the C1 controls (many terminals interpret U+009B as ESC [), the line and paragraph
// separators, and the bidirectional controls, which reorder the text that follows them.
bool IsControlAboveSpace(uint32_t code) {
  return (code >= 0x7f && code <= 0x9f) || code == 0x61c || code == 0x200e || code == 0x200f ||
         (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
}

}  // namespace

void AppendEscaped(char letter, std::string* to) {
  constexpr std::string_view kEscaped = "\b\t\n\f\r\"\\";
  if (const std::size_t i = kEscaped.find(letter); i != std::string_view::npos) {
    to->append({'\\', "btnfr\"\\"[i]});
  } else if (const auto byte = static_cast<unsigned char>(letter); byte < ' ') {
    fmt::format_to(std::back_inserter(*to), "\\u{:04x}", byte);
  } else {
    to->push_back(letter);
  }
}

void ShowControls(std::size_t from, std::string* text) {
  const std::string stored = text->substr(from);
  text->resize(from);
  for (std::size_t at = 0; at < stored.size();) {
    const std::size_t bytes = internal::Utf8CharBytes(stored, at);
    const auto byte = static_cast<unsigned char>(stored[at]);
    const std::string_view letter = std::string_view(stored).substr(at, bytes);
    if (bytes == 0) {
      fmt::format_to(std::back_inserter(*text), "\\x{:02x}", byte);
    } else if (const uint32_t code = CodePointOf(letter); IsControlAboveSpace(code)) {
      fmt::format_to(std::back_inserter(*text), "\\u{:04x}", code);
    } else if (byte < ' ' && byte != '\n' && byte != '\t') {
      AppendEscaped(stored[at], text);
    } else {
      text->append(letter);
    }
    at += bytes == 0 ? 1 : bytes;
  }
}

std::string OnOneLine(std::string_view text) {
  std::string line;
  for (const char letter : text) {
    letter == '\n' || letter == '\t' ? AppendEscaped(letter, &line) : line.push_back(letter);
  }
  ShowControls(0, &line);
  return line;
}

}  // namespace eventlog::inline v1::text
