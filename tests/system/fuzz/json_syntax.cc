// Input: a JSON text. Our parser must accept and decode it exactly as nlohmann::json does.
#include <nlohmann/json.hpp>
#include <string>

#include "system/fuzz/target.h"
#include "text/json_text.h"

namespace eventlog::test {
namespace {

struct JsonOracle : nlohmann::detail::json_sax_acceptor<nlohmann::json> {
  // NOLINTNEXTLINE(readability-identifier-naming): called by nlohmann::json
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception& error) {
    constexpr int kNumberOverflow = 406;
    has_overflow = error.id == kNumberOverflow;
    return false;
  }

  bool has_overflow = false;  // valid JSON, such as 1e400, but the oracle stops there
};

// Splits valid JSON into its tokens, and joins them again.
std::string RejoinJson(std::string_view json, int levels_left) {
  if (json.starts_with('"')) {
    EVENTLOG_ASSERT(text::StringOf(json) == nlohmann::json::parse(json).get<std::string>());
  }
  const bool is_object = json.starts_with('{');
  if (!is_object && !json.starts_with('[')) return std::string(json);
  if (levels_left == 0) return text::CompactJson(json);
  std::string parts;
  if (is_object) {
    for (const auto& [name, value] : text::JsonMembers(json)) {
      parts += ',' + RejoinJson(name, 0) + ':' + RejoinJson(value, levels_left - 1);
    }
  } else {
    for (const std::string_view element : text::JsonElements(json)) {
      parts += ',' + RejoinJson(element, levels_left - 1);
    }
  }
  return json.front() + parts.erase(0, 1) + json.back();
}

}  // namespace

FUZZ_TARGET(json_syntax) {
  text::RawMembers members;
  const bool is_valid = text::CheckJson("", input, &members).ok();
  JsonOracle oracle;
  // nlohmann::json treats a NUL as the end of input.
  const bool is_accepted =
      input.find('\0') == std::string_view::npos && nlohmann::json::sax_parse(input, &oracle);
  EVENTLOG_ASSERT(is_valid == is_accepted || oracle.has_overflow);
  const std::string compact = text::CompactJson(input);
  if (!is_valid) return Outcome::kRejected;
  if (input.starts_with("\xef\xbb\xbf")) return Outcome::kDecoded;
  const std::string_view json = text::WithoutBlanks(input);
  EVENTLOG_ASSERT(RejoinJson(json, 8) == compact);
  EVENTLOG_ASSERT(json.starts_with('{') ? members == text::JsonMembers(json) : members.empty());
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
