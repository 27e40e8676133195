#include "group/subscription.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/error.h"
#include "base/glob.h"
#include "catalog/topic_config.h"
#include "fmt/format.h"
#include "format/catalog_file.h"

namespace eventlog::inline v1::internal {
namespace {

bool IsPattern(std::string_view topic) { return topic.find('*') != std::string_view::npos; }

// Internal topics never match.
bool IsMatch(std::string_view pattern, std::string_view name) {
  return !IsReservedTopic(name) && MatchesGlob(pattern, name);
}

// Whether the pattern can match any valid topic name.
bool CanMatch(std::string_view pattern) {
  std::string without(pattern);
  std::erase(without, '*');
  std::string with(pattern);
  std::replace(with.begin(), with.end(), '*', 'a');
  return CheckUserTopicName(without).ok() || CheckUserTopicName(with).ok();
}

}  // namespace

Subscription::Subscription(absl::Span<const std::string> topics) {
  for (const std::string& topic : topics) (IsPattern(topic) ? patterns_ : names_).push_back(topic);
  std::sort(names_.begin(), names_.end());
}

Subscription Subscription::ToNames(std::vector<std::string> names) {
  Subscription subscription;
  subscription.patterns_ = std::move(names);  // a name is a pattern that matches only itself
  return subscription;
}

absl::Status Subscription::Check() const {
  for (const std::string& pattern : patterns_) {
    if (CanMatch(pattern)) continue;
    return MakeError(ErrorReason::kInvalidOption,
                     fmt::format("the pattern {} cannot match any valid topic name", pattern));
  }
  for (std::size_t i = 0; i < names_.size(); ++i) {
    const bool again = (i > 0 && names_[i - 1] == names_[i]) || MatchesPattern(names_[i]);
    if (!again) continue;
    return MakeError(ErrorReason::kInvalidOption,
                     fmt::format("topic {} is listed twice, or also matches a pattern", names_[i]));
  }
  return absl::OkStatus();
}

bool Subscription::MatchesPattern(std::string_view topic) const {
  return std::any_of(patterns_.begin(), patterns_.end(),
                     [topic](const std::string& pattern) { return IsMatch(pattern, topic); });
}

bool Subscription::Includes(std::string_view topic) const {
  return std::binary_search(names_.begin(), names_.end(), topic) || MatchesPattern(topic);
}

void Subscription::Forget(std::string_view topic) { std::erase(names_, topic); }

}  // namespace eventlog::inline v1::internal
