// The grammar of JSON (RFC 8259). Records store their JSON as text, so every valid text must pass.
// JSON libraries validate a token by decoding it: simdjson and nlohmann::json both reject 1e400,
// and simdjson also integers above 64 bits. nlohmann::json would double the time of an import.
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "base/utf8.h"
#include "fmt/format.h"
#include "text/json_scan.h"
#include "text/json_text.h"

namespace eventlog::inline v1::text {
namespace {

// Removes \uXXXX from the front of *text, and returns its UTF-16 code unit.
std::optional<uint32_t> TakeCodeUnit(std::string_view* text) {
  constexpr std::size_t kLetters = 6;
  if (text->size() < kLetters || !text->starts_with("\\u")) return std::nullopt;
  uint32_t unit = 0;
  const char* const end = text->data() + kLetters;
  if (std::from_chars(text->data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  text->remove_prefix(kLetters);
  return unit;
}

struct JsonEscape {
  uint32_t code_point = 0;
  std::size_t bytes = 1;
  const char* error = nullptr;
};

JsonEscape DecodeUnicodeEscape(std::string_view text) {
  const std::optional<uint32_t> first = TakeCodeUnit(&text);
  if (!first.has_value()) return {.error = "\\u must be followed by 4 hex digits"};
  if (*first < 0xd800 || *first > 0xdfff) return {*first, 6};
  if (*first >= 0xdc00) return {.error = "surrogate U+DC00..U+DFFF must follow U+D800..U+DBFF"};
  const uint32_t second = TakeCodeUnit(&text).value_or(0);
  if (second < 0xdc00 || second > 0xdfff) {
    return {.error = "surrogate U+D800..U+DBFF must be followed by U+DC00..U+DFFF"};
  }
  return {0x10000 + ((*first - 0xd800) << 10) + (second - 0xdc00), 12};
}

// Decodes the escape at the start of `text`, which is a backslash.
inline JsonEscape DecodeEscape(std::string_view text) {
  constexpr std::string_view kLetters = "\"\\/bfnrt";
  constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
  const char letter = text.size() > 1 ? text[1] : '\0';
  for (std::size_t i = 0; i < kLetters.size(); ++i) {
    if (letter == kLetters[i]) return {static_cast<uint32_t>(kMeanings[i]), 2};
  }
  if (letter == 'u') return DecodeUnicodeEscape(text);
  return {.error = R"(a backslash must be followed by one of "\/bfnrtu)"};
}

// Each Skip method consumes one part of the grammar. On a syntax error, it returns false, and stops
// at the offending byte. Nothing is recursive, so any depth of nesting is valid.
class JsonValidator {
 public:
  JsonValidator(std::string_view text, RawMembers* members) : text_(text), members_(members) {}

  bool SkipText() {
    constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
    if (text_.starts_with(kByteOrderMark)) at_ = kByteOrderMark.size();
    for (;;) {
      SkipBlanks();
      if (CollectsMember()) value_begin_ = at_;
      if (const char opener = Peek(); Accept('{') || Accept('[')) {
        const char closer = opener == '{' ? '}' : ']';
        SkipBlanks();
        if (!Accept(closer)) {
          closers_.push_back(closer);
          if (closer == '}' && !SkipName()) return false;
          continue;
        }
      } else if (!SkipScalar()) {
        return false;
      }
      for (EndValue(); !closers_.empty() && Accept(closers_.back()); EndValue()) {
        closers_.pop_back();
      }
      if (closers_.empty()) return at_ == text_.size() || Expected("end of input");
      const bool in_object = closers_.back() == '}';
      if (!Accept(',')) return Expected(in_object ? "',' or '}'" : "',' or ']'");
      if (in_object && !SkipName()) return false;
    }
  }

  std::size_t position() const { return at_; }
  const std::string& error() const { return error_; }

 private:
  char Peek() const { return at_ < text_.size() ? text_[at_] : '\0'; }
  bool Accept(char letter) {
    if (Peek() != letter) return false;
    ++at_;
    return true;
  }
  void SkipBlanks() {
    while (IsJsonBlank(Peek())) ++at_;
  }

  bool CollectsMember() const {
    return members_ != nullptr && closers_.size() == 1 && closers_.back() == '}';
  }
  void EndValue() {
    if (CollectsMember()) members_->back().second = text_.substr(value_begin_, at_ - value_begin_);
    SkipBlanks();
  }

  // Includes the colon.
  bool SkipName() {
    SkipBlanks();
    const std::size_t begin = at_;
    if (!Accept('"')) return Expected("a member name in double quotes");
    if (!SkipRestOfString()) return false;
    if (CollectsMember()) members_->push_back({text_.substr(begin, at_ - begin), {}});
    SkipBlanks();
    return Accept(':') || Expected("':'");
  }

  bool SkipScalar() {
    if (Accept('"')) return SkipRestOfString();
    const char first = Peek();
    if (first == '-' || IsDigit(first)) return SkipNumber();
    const std::string_view word = first == 't' ? "true" : first == 'f' ? "false" : "null";
    if (!text_.substr(at_).starts_with(word)) return Expected("a JSON value");
    at_ += word.size();
    return true;
  }

  bool SkipNumber() {
    Accept('-');
    if (!Accept('0') && !SkipDigits()) return false;
    if (Accept('.') && !SkipDigits()) return false;
    if (!Accept('e') && !Accept('E')) return true;
    if (!Accept('+')) Accept('-');
    return SkipDigits();
  }

  bool SkipDigits() {
    if (!IsDigit(Peek())) return Expected("a digit");
    while (IsDigit(Peek())) ++at_;
    return true;
  }
  static bool IsDigit(char letter) { return letter >= '0' && letter <= '9'; }

  bool SkipRestOfString() {
    for (;;) {
      at_ = FindSpecial(text_, at_);
      if (Accept('"')) return true;
      if (at_ == text_.size()) return InvalidString("missing closing quote");
      if (text_[at_] == '\\') {
        const JsonEscape escape = DecodeEscape(text_.substr(at_));
        if (escape.error != nullptr) return InvalidString(escape.error);
        at_ += escape.bytes;
      } else if (const auto byte = static_cast<unsigned char>(text_[at_]); byte < ' ') {
        return InvalidString(fmt::format("control character U+{:04X} must be escaped", byte));
      } else {
        const std::size_t bytes = internal::Utf8CharBytes(text_, at_);
        if (bytes == 0) return InvalidString("ill-formed UTF-8 byte");
        at_ += bytes;
      }
    }
  }

  [[gnu::cold]] bool InvalidString(std::string_view why) {
    error_ = fmt::format("invalid string: {}", why);
    return false;
  }
  [[gnu::cold]] bool Expected(std::string_view what) {
    const auto byte = static_cast<unsigned char>(Peek());
    std::string found = fmt::format("byte 0x{:02x}", byte);
    if (absl::ascii_isgraph(byte)) found = fmt::format("'{}'", Peek());
    if (byte == 0) found = at_ == text_.size() ? "end of input" : "NUL byte";
    error_ = fmt::format("unexpected {}; expected {}", found, what);
    return false;
  }

  const std::string_view text_;
  RawMembers* const members_;  // may be null
  std::size_t at_ = 0;
  std::size_t value_begin_ = 0;  // of the last collected member
  std::string closers_;          // of the open objects and arrays
  std::string error_;
};

}  // namespace

absl::Status CheckJson(std::string_view what, std::string_view text, RawMembers* members) {
  constexpr std::size_t kUsualMembers = 16;
  if (members != nullptr) members->reserve(kUsualMembers);
  JsonValidator validator(text, members);
  if (validator.SkipText()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("{}: at byte {}: {}", what, validator.position() + 1, validator.error()));
}

std::string StringOf(std::string_view quoted) {
  std::string_view left = quoted.substr(1, quoted.size() - 2);
  std::size_t plain = left.find('\\');
  if (plain == std::string_view::npos) return std::string(left);
  std::string text;
  text.reserve(left.size());
  for (; plain != std::string_view::npos; plain = left.find('\\')) {
    const JsonEscape escape = DecodeEscape(left.substr(plain));
    text.append(left.substr(0, plain));
    internal::AppendUtf8(escape.code_point, &text);
    left.remove_prefix(plain + escape.bytes);
  }
  text.append(left);
  return text;
}

}  // namespace eventlog::inline v1::text
