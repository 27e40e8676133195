#include "pipeline/settings.h"

#include <limits>

#include "absl/strings/str_join.h"
#include "fmt/format.h"

namespace eventlog::inline v1::pipeline {

const toml::node* Settings::Find(std::string_view key) {
  known_.emplace(key);
  return table_.get(key);
}

void Settings::Reject(std::string_view key, std::string_view why) {
  if (!rejected_.emplace(key).second) return;
  const toml::node* const node = table_.get(key);
  const toml::source_region& place = node == nullptr ? table_.source() : node->source();
  errors_.push_back(fmt::format("line {}, [{}]: '{}' {}", place.begin.line, name_, key, why));
}

void Settings::Read(std::string_view key, std::string* to) {
  const toml::node* const node = Find(key);
  if (node == nullptr) return;
  const auto value = node->value_exact<std::string>();
  if (!value.has_value()) return Reject(key, "must be a string");
  *to = *value;
}

void Settings::Read(std::string_view key, bool* to) {
  const toml::node* const node = Find(key);
  if (node == nullptr) return;
  const auto value = node->value_exact<bool>();
  if (!value.has_value()) return Reject(key, "must be true or false");
  *to = *value;
}

void Settings::Read(std::string_view key, std::optional<bool>* to) {
  if (Find(key) != nullptr) Read(key, &to->emplace());
}

void Settings::Read(std::string_view key, int64_t* to) {
  const toml::node* const node = Find(key);
  if (node == nullptr) return;
  const auto value = node->value_exact<int64_t>();
  if (!value.has_value()) return Reject(key, "must be an integer");
  *to = *value;
}

void Settings::Read(std::string_view key, int32_t* to) {
  int64_t value = *to;
  Read(key, &value);
  if (value < std::numeric_limits<int32_t>::min() || value > std::numeric_limits<int32_t>::max()) {
    return Reject(key, "is too large");
  }
  *to = static_cast<int32_t>(value);
}

void Settings::Read(std::string_view key, std::vector<std::string>* to) {
  const toml::node* const node = Find(key);
  if (node == nullptr) return;
  const toml::array* const array = node->as_array();
  if (array == nullptr || !array->is_homogeneous<std::string>()) {
    return Reject(key, R"(must be a list of strings, such as ["orders"])");
  }
  to->clear();
  for (const toml::node& each : *array) to->push_back(**each.as_string());
}

void Settings::Read(std::string_view key, absl::Duration* to) {
  const toml::node* const node = Find(key);
  if (node == nullptr) return;
  const auto value = node->value_exact<std::string>();
  if (!value.has_value() || !absl::ParseDuration(*value, to)) {
    Reject(key, R"(must be a duration, such as "10s")");
  }
}

std::vector<std::string> Settings::Finish() {
  // After an error, parsing may have stopped early, so unread keys are not necessarily unknown.
  const bool is_whole = errors_.empty();
  for (const auto& [key, node] : table_) {
    if (!is_whole || known_.contains(key.str())) continue;
    Reject(key.str(), "is not a known key; the valid keys are: " + absl::StrJoin(known_, ", "));
  }
  return std::move(errors_);
}

}  // namespace eventlog::inline v1::pipeline
