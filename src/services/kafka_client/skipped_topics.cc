#include "kafka_client/skipped_topics.h"

#include "fmt/format.h"

namespace eventlog::inline v1::kafka_client {

absl::Status SkippedTopics::status() const {
  if (topics_.empty()) return absl::OkStatus();
  std::string all;
  for (const auto& [topic, why] : topics_) {
    all += fmt::format("{}topic {} is not copied: {}", all.empty() ? "" : "; ", topic, why);
  }
  return absl::FailedPreconditionError(all);
}

}  // namespace eventlog::inline v1::kafka_client
