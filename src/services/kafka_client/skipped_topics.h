// The topics that a mirror temporarily skips because the cluster rejects them. The mirror continues
// to copy the other topics.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "eventlog/clock.h"

namespace eventlog::inline v1::kafka_client {

// Used only on the thread of the mirror's connector.
class SkippedTopics {
 public:
  explicit SkippedTopics(Clock* clock) : clock_(clock) {}

  void Skip(const std::string& topic, std::string_view why) {
    if (topics_.empty()) next_try_ = clock_->Monotonic() + kRetryInterval;
    topics_.emplace(topic, why);
  }
  bool Contains(const std::string& topic) const { return topics_.contains(topic); }
  // Returns a FailedPrecondition error that lists all skipped topics, or OK if there are none.
  absl::Status status() const;

  // Whether it is time to restart the mirror and retry the skipped topics.
  bool are_due() const { return !topics_.empty() && clock_->Monotonic() >= next_try_; }
  void TryNow() { next_try_ = clock_->Monotonic(); }
  void ForgetDue() {
    if (are_due()) topics_.clear();
  }

 private:
  static constexpr absl::Duration kRetryInterval = absl::Minutes(1);

  Clock* const clock_;
  std::map<std::string, std::string> topics_;  // why each topic is skipped, by topic name
  absl::Duration next_try_ = absl::ZeroDuration();
};

}  // namespace eventlog::inline v1::kafka_client
