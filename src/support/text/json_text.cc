#include "text/json_text.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_replace.h"
#include "base/text.h"
#include "fmt/format.h"
#include "text/time_text.h"

namespace eventlog::inline v1::text {
namespace {

constexpr std::size_t kNone = std::string_view::npos;

// Returns the position after the string that starts at `begin`, or the end of the text if the
// string is unterminated.
std::size_t EndOfString(std::string_view text, std::size_t begin) {
  std::size_t at = begin + 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return std::min(at + 1, text.size());
}

std::size_t FindInJson(std::string_view text, std::string_view letters) {
  return JsonFinder().Find(text, letters);
}

// Returns the position after the number that starts at `begin`, or `begin` if no number starts
// there.
std::size_t EndOfNumber(std::string_view text, std::size_t begin) {
  std::size_t at = begin;
  const auto skip = [&](std::string_view letters) {
    const bool found = at < text.size() && letters.find(text[at]) != kNone;
    at += found ? 1 : 0;
    return found;
  };
  const auto skip_digits = [&] {
    const std::size_t from = at;
    at = std::min(text.find_first_not_of("0123456789", at), text.size());
    return at > from;
  };
  skip("-");
  if (!skip("0") && !skip_digits()) return begin;
  std::size_t end = at;
  if (skip(".") && skip_digits()) end = at;
  at = end;
  if (skip("eE")) {
    skip("+-");
    if (skip_digits()) end = at;
  }
  return end;
}

// Returns the member or element that one segment of a JSON pointer selects.
std::optional<std::string_view> JsonStep(std::string_view json, const std::string& name) {
  if (json.starts_with('{')) {
    for (const auto& [quoted, value] : JsonMembers(json)) {
      if (StringOf(quoted) == name) return value;
    }
  } else if (json.starts_with('[')) {
    const auto index = ParseNumber(name);
    if (!index.has_value()) return std::nullopt;
    const auto elements = JsonElements(json);
    const auto at = static_cast<std::size_t>(*index);
    if (at < elements.size()) return elements[at];
  }
  return std::nullopt;
}

// A SAX handler that only records the first syntax error. It builds no document and avoids
// exceptions, which the WebAssembly build lacks.
struct FirstSyntaxError : nlohmann::detail::json_sax_acceptor<nlohmann::json> {
  // NOLINTNEXTLINE(readability-identifier-naming): called by nlohmann::json
  bool parse_error(std::size_t at, const std::string& /*token*/, const std::exception& error) {
    byte = at;
    why = error.what();
    return false;
  }

  std::size_t byte = 0;
  std::string why;
};

}  // namespace

std::string_view WithoutBlanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kJsonBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kJsonBlanks) + 1);
}

std::size_t JsonFinder::Find(std::string_view text, std::string_view letters) {
  while (at_ < text.size()) {
    const char letter = text[at_];
    if (in_string_) {
      if (letter == '\\' && at_ + 1 == text.size()) break;  // escape is incomplete
      in_string_ = letter != '"';
      at_ += letter == '\\' ? 2 : 1;
      continue;
    }
    if (depth_ == 0 && letters.find(letter) != kNone) return at_;
    if (letter == '{' || letter == '[') ++depth_;
    if ((letter == '}' || letter == ']') && depth_ > 0) --depth_;
    in_string_ = letter == '"';
    ++at_;
  }
  return kNone;
}

std::vector<std::pair<std::string_view, std::string_view>> JsonMembers(std::string_view object) {
  std::vector<std::pair<std::string_view, std::string_view>> members;
  std::string_view left = object.substr(object.find('{') + 1);
  for (std::size_t colon; (colon = FindInJson(left, ":")) != kNone;) {
    const std::string_view name = WithoutBlanks(left.substr(0, colon));
    left.remove_prefix(colon + 1);
    const std::size_t end = FindInJson(left, ",}");
    members.emplace_back(name, WithoutBlanks(left.substr(0, end)));
    left.remove_prefix(end + 1);
  }
  return members;
}

std::vector<std::string_view> JsonElements(std::string_view array, std::size_t most) {
  std::vector<std::string_view> elements;
  std::string_view left = array.substr(1);
  for (std::size_t end; elements.size() < most && (end = FindInJson(left, ",]")) != kNone;
       left.remove_prefix(end + 1)) {
    const std::string_view element = WithoutBlanks(left.substr(0, end));
    if (!element.empty()) elements.push_back(element);
  }
  return elements;
}

std::optional<std::string_view> JsonAt(std::string_view json, std::string_view pointer) {
  std::optional<std::string_view> part = WithoutBlanks(json);
  while (part.has_value() && !pointer.empty()) {
    const std::size_t end = std::min(pointer.find('/', 1), pointer.size());
    const std::string_view name = pointer.substr(1, end - 1);
    part = JsonStep(*part, absl::StrReplaceAll(internal::ToAbsl(name), {{"~0", "~"}, {"~1", "/"}}));
    pointer.remove_prefix(end);
  }
  return part;
}

// Fast path: most strings contain no escapes, so removing the quotes is enough.
std::string StringOf(std::string_view quoted) {
  const bool plain = quoted.find('\\') == kNone;
  return plain ? std::string(quoted.substr(1, quoted.size() - 2))
               : nlohmann::json::parse(quoted).get<std::string>();
}

absl::Status CheckJson(std::string_view what, std::string_view text) {
  // nlohmann::json treats a NUL as the end of input and would ignore the rest.
  if (const std::size_t null = text.find('\0'); null != kNone) {
    return absl::InvalidArgumentError(
        fmt::format("{}: at byte {}: a NUL byte is not allowed", what, null + 1));
  }
  if (nlohmann::json::accept(text)) return absl::OkStatus();
  FirstSyntaxError syntax_error;
  // nlohmann::json rejects valid JSON numbers that overflow a double, such as 1e400. So validate
  // again, with every number replaced by 0.
  if (nlohmann::json::sax_parse(WithSmallNumbers(text), &syntax_error)) return absl::OkStatus();
  // Extract the cause from nlohmann's message, which looks like this:
  // "... while parsing value - invalid string: ill-formed UTF-8 byte; last read: ..."
  std::string_view why = syntax_error.why;
  why.remove_prefix(why.find(" - ") + 3);
  return absl::InvalidArgumentError(fmt::format("{}: at byte {}: {}", what, syntax_error.byte,
                                                why.substr(0, why.find("; last read"))));
}

std::string WithSmallNumbers(std::string_view text) {
  std::string small(text);
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = text[at] == '"' ? EndOfString(text, at) : EndOfNumber(text, at);
    if (text[at] != '"' && end > at) {
      std::fill(small.begin() + static_cast<std::ptrdiff_t>(at),
                small.begin() + static_cast<std::ptrdiff_t>(end), ' ');
      small[at] = '0';
    }
    at = std::max(end, at + 1);
  }
  return small;
}

std::string CompactJson(std::string_view text) {
  std::string compact;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = text[at] == '"' ? EndOfString(text, at) : at + 1;
    if (kJsonBlanks.find(text[at]) == kNone) compact.append(text.substr(at, end - at));
    at = end;
  }
  return compact;
}

}  // namespace eventlog::inline v1::text
