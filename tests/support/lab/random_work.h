// Random operations of an application on five topics with different options.
#pragma once

#include <cstdint>
#include <random>
#include <vector>

#include "absl/status/status.h"
#include "support/lab/application.h"

namespace eventlog::test {

// Not thread-safe. Both constructor arguments must outlive this object.
class RandomWork {
 public:
  RandomWork(Application* application, std::mt19937_64* rng)
      : application_(application), rng_(*rng) {}

  // Creates the topics that do not exist.
  absl::Status MakeTopics();
  absl::Status Operate();
  // Returns the number of operations that advanced a log start offset.
  int64_t deletions() const { return deletions_; }

 private:
  absl::Status RecreateTopic();
  absl::Status DeleteSome();
  absl::Status Maintain(absl::Duration later);
  TopicPartition AnyPlace(int topics);
  std::vector<TopicPartition> AnyPlaces();
  int Below(int limit) { return static_cast<int>(rng_() % static_cast<uint64_t>(limit)); }

  Application* const application_;
  std::mt19937_64& rng_;
  int64_t deletions_ = 0;
};

}  // namespace eventlog::test
