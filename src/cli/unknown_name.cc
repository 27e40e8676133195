#include "cli/unknown_name.h"

#include "base/did_you_mean.h"
#include "base/error.h"

namespace eventlog::inline v1::cli {
namespace {

absl::Status WithNearest(const absl::Status& status, const std::string& name,
                         const absl::StatusOr<std::vector<std::string>>& names) {
  if (!names.ok()) return status;
  return internal::MakeError(ReasonOf(status),
                             std::string(status.message()) + internal::DidYouMean(name, *names));
}

}  // namespace

absl::Status WithNearestTopic(const absl::Status& status, const std::vector<std::string>& topics,
                              const Log& log) {
  if (ReasonOf(status) != ErrorReason::kUnknownTopic) return status;
  for (const std::string& topic : topics) {
    if (ReasonOf(log.DescribeTopic(topic).status()) == ErrorReason::kUnknownTopic) {
      return WithNearest(status, topic, log.ListTopics());
    }
  }
  return status;
}

absl::Status WithNearestGroup(const absl::Status& status, const std::string& group,
                              const Log& log) {
  if (ReasonOf(status) != ErrorReason::kUnknownGroup) return status;
  return WithNearest(status, group, log.ListGroups());
}

}  // namespace eventlog::inline v1::cli
