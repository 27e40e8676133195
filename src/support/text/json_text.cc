#include "text/json_text.h"

#include <algorithm>

#include "absl/strings/str_replace.h"
#include "base/text.h"
#include "text/json_scan.h"
#include "text/time_text.h"

namespace eventlog::inline v1::text {
namespace {

constexpr std::size_t kNone = std::string_view::npos;

// Advances *at, which is inside a string, past the closing quote. Returns false if there is none;
// *at is then the end of the text, or a backslash that is its last byte.
bool SkipToEndOfString(std::string_view text, std::size_t* at) {
  while ((*at = FindSpecial(text, *at, /*or_non_ascii=*/false)) < text.size()) {
    const char letter = text[*at];
    if (letter == '\\' && *at + 1 == text.size()) break;
    *at += letter == '\\' ? 2 : 1;
    if (letter == '"') return true;
  }
  return false;
}

std::size_t FindInJson(std::string_view text, std::string_view letters) {
  return JsonFinder().Find(text, letters);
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

}  // namespace

std::string_view WithoutBlanks(std::string_view text) {
  while (!text.empty() && IsJsonBlank(text.front())) text.remove_prefix(1);
  while (!text.empty() && IsJsonBlank(text.back())) text.remove_suffix(1);
  return text;
}

std::size_t JsonFinder::Find(std::string_view text, std::string_view letters) {
  for (; at_ < text.size(); ++at_) {
    if (in_string_ && !SkipToEndOfString(text, &at_)) break;
    in_string_ = false;
    if (at_ == text.size()) break;
    const char letter = text[at_];
    const auto is_letter = [letter](char each) { return each == letter; };
    if (depth_ == 0 && std::ranges::any_of(letters, is_letter)) return at_;
    if (letter == '{' || letter == '[') ++depth_;
    if ((letter == '}' || letter == ']') && depth_ > 0) --depth_;
    in_string_ = letter == '"';
  }
  return kNone;
}

RawMembers JsonMembers(std::string_view object, std::size_t most) {
  RawMembers members;
  std::string_view left = object.substr(object.find('{') + 1);
  for (std::size_t colon; members.size() < most && (colon = FindInJson(left, ":")) != kNone;) {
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

std::string CompactJson(std::string_view text) {
  std::string compact;
  compact.reserve(text.size());
  std::size_t copied = 0;
  for (std::size_t at = 0; at < text.size();) {
    const char letter = text[at++];
    if (letter == '"') SkipToEndOfString(text, &at);
    if (!IsJsonBlank(letter)) continue;
    compact.append(text.substr(copied, at - 1 - copied));
    copied = at;
  }
  compact.append(text.substr(copied));
  return compact;
}

}  // namespace eventlog::inline v1::text
