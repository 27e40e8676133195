// The topics that a consumer subscribes to, by name or by pattern. In a pattern, `*` matches any
// sequence of characters.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"

namespace eventlog::inline v1::internal {

class Subscription {
 public:
  Subscription() = default;
  explicit Subscription(absl::Span<const std::string> topics);
  // Subscribes to these names, even if the topics do not exist yet. Unlike with the constructor, a
  // topic that is deleted and recreated is included again.
  static Subscription ToNames(std::vector<std::string> names);
  // Fails with InvalidArgument (kInvalidOption) if a pattern cannot match any valid topic name, or
  // a name is listed twice or also matches a pattern.
  absl::Status Check() const;

  const std::vector<std::string>& names() const { return names_; }  // sorted
  bool has_patterns() const { return !patterns_.empty(); }
  // Internal topics never match a pattern.
  bool MatchesPattern(std::string_view topic) const;
  bool Includes(std::string_view topic) const;
  // Unsubscribes from a deleted topic that was subscribed by name. A new topic with the same name
  // is then included only if it matches a pattern.
  void Forget(std::string_view topic);

 private:
  std::vector<std::string> names_;
  std::vector<std::string> patterns_;
};

}  // namespace eventlog::inline v1::internal
