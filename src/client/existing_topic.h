// Opens a topic without creating it.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "eventlog/errors.h"
#include "eventlog/log.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::internal {

// NotFound (kUnknownTopic).
inline absl::StatusOr<Topic> OpenExistingTopic(Log* log, std::string_view name) {
  EVENTLOG_RETURN_IF_ERROR(log->DescribeTopic(name).status());
  return log->OpenTopic(name);
}

// Returns nullopt if there is no such topic, also because none can have that name.
inline absl::StatusOr<std::optional<Topic>> FindTopic(Log* log, std::string_view name) {
  absl::StatusOr<Topic> topic = OpenExistingTopic(log, name);
  if (topic.ok()) return *std::move(topic);
  const bool is_missing = ReasonOf(topic.status()) == ErrorReason::kUnknownTopic ||
                          absl::IsInvalidArgument(topic.status());
  if (is_missing) return std::nullopt;
  return topic.status();
}

}  // namespace eventlog::inline v1::internal
