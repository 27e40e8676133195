#include "text/escape.h"

#include <iterator>

#include "base/utf8.h"
#include "fmt/format.h"

namespace eventlog::inline v1::text {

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
    // U+0080 to U+009F are control characters too: many terminals interpret U+009B as ESC [.
    const bool is_c1 =
        bytes == 2 && byte == 0xc2 && static_cast<unsigned char>(stored[at + 1]) < 0xa0;
    if (bytes == 0) {
      fmt::format_to(std::back_inserter(*text), "\\x{:02x}", byte);
    } else if (is_c1 || byte == 0x7f) {
      fmt::format_to(std::back_inserter(*text), "\\u{:04x}",
                     static_cast<unsigned char>(stored[at + bytes - 1]));
    } else if (byte < ' ' && byte != '\n' && byte != '\t') {
      AppendEscaped(stored[at], text);
    } else {
      text->append(stored, at, bytes);
    }
    at += bytes == 0 ? 1 : bytes;
  }
}

}  // namespace eventlog::inline v1::text
