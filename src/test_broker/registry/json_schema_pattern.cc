#include "test_broker/registry/json_schema_pattern.h"

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <vector>

#include "absl/strings/ascii.h"

namespace eventlog::inline v1::kafka {
namespace {

using PatternCharacters = std::bitset<128>;

bool SkipPatternCharacter(std::string_view* pattern, char character) {
  if (!pattern->starts_with(character)) return false;
  pattern->remove_prefix(1);
  return true;
}

PatternCharacters PatternRange(char first, char last) {
  PatternCharacters range;
  for (char at = first; at <= last; ++at) range[static_cast<std::size_t>(at)] = true;
  return range;
}

// Consumes a literal or an escape. The characters in `special` are unsupported unless escaped.
std::optional<PatternCharacters> TakePatternLiteral(std::string_view* pattern,
                                                    std::string_view special) {
  const bool is_escaped = SkipPatternCharacter(pattern, '\\');
  if (pattern->empty()) return std::nullopt;
  const char character = pattern->front();
  pattern->remove_prefix(1);
  if (is_escaped && character == 'd') return PatternRange('0', '9');
  if (is_escaped && character == 'w') {
    return PatternRange('0', '9') | PatternRange('a', 'z') | PatternRange('A', 'Z') |
           PatternRange('_', '_');
  }
  if (is_escaped ? absl::ascii_isalnum(static_cast<unsigned char>(character))
                 : special.find(character) != std::string_view::npos) {
    return std::nullopt;
  }
  return PatternRange(character, character);
}

// Consumes the part of a pattern that matches one character.
std::optional<PatternCharacters> TakePatternAtom(std::string_view* pattern) {
  if (SkipPatternCharacter(pattern, '.')) return ~PatternCharacters();
  if (!SkipPatternCharacter(pattern, '[')) return TakePatternLiteral(pattern, "()|{}^$*+?");
  const bool is_negated = SkipPatternCharacter(pattern, '^');
  PatternCharacters members;
  do {
    const std::string_view next = pattern->substr(0, 3);
    if (next.size() == 3 && next[0] != '\\' && next[1] == '-' && next[2] != ']') {
      if (next.find_first_of("[]\\&") != std::string_view::npos) return std::nullopt;
      members |= PatternRange(next[0], next[2]);
      pattern->remove_prefix(3);
      continue;
    }
    const std::optional<PatternCharacters> literal = TakePatternLiteral(pattern, "[]&");
    // A range that starts with an escape is unsupported.
    if (!literal || (pattern->starts_with('-') && !pattern->starts_with("-]"))) return std::nullopt;
    members |= *literal;
  } while (!SkipPatternCharacter(pattern, ']'));
  return is_negated ? ~members : members;
}

}  // namespace

std::optional<bool> SearchPropertyPattern(std::string_view pattern, std::string_view name) {
  for (const std::string_view text : {pattern, name}) {
    if (!std::all_of(text.begin(), text.end(), absl::ascii_isprint)) return std::nullopt;
  }
  // Element i is whether the consumed part of the pattern can end after i characters of the name.
  std::vector<bool> ends(name.size() + 1, !SkipPatternCharacter(&pattern, '^'));
  ends[0] = true;
  while (!pattern.empty()) {
    if (pattern == "$") return static_cast<bool>(ends.back());
    const std::optional<PatternCharacters> atom = TakePatternAtom(&pattern);
    if (!atom) return std::nullopt;
    const bool is_star = SkipPatternCharacter(&pattern, '*');
    const bool repeats = is_star || SkipPatternCharacter(&pattern, '+');
    const bool is_optional = is_star || (!repeats && SkipPatternCharacter(&pattern, '?'));
    std::vector<bool> next = is_optional ? ends : std::vector<bool>(ends.size());
    for (std::size_t i = 0; i < name.size(); ++i) {
      if ((ends[i] || (repeats && next[i])) && (*atom)[static_cast<std::size_t>(name[i])])
        next[i + 1] = true;
    }
    ends.swap(next);
  }
  return std::find(ends.begin(), ends.end(), true) != ends.end();
}

}  // namespace eventlog::inline v1::kafka
