// Chooses the partitions in which a few unfinished jobs keep many expired records, and thins them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/log_time.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"
#include "group/holds.h"
#include "partition/thinning.h"

namespace eventlog::inline v1::internal {

// The parts of the log that the Thinner uses. They must outlive it.
struct ThinnerEnvironment {
  const OpenTopics* topics = nullptr;
  const LogTime* time = nullptr;
  const LogStorage* storage = nullptr;
  const ShareGroups* shares = nullptr;
};

// Not thread-safe. The Compactor runs it while no compaction is running.
class Thinner {
 public:
  explicit Thinner(const ThinnerEnvironment& environment) : environment_(environment) {}

  bool is_running() const { return running_ != nullptr; }
  void StartIfDue(const OffsetStore& offsets);
  // Requires is_running. After an error, the partition is left alone for a while.
  void Step(int64_t max_bytes);
  void Stop() { running_.reset(); }

 private:
  struct Known {
    RecordCounts counts = {};
    int64_t retry_ms = 0;  // in log time
  };
  using Key = std::pair<int32_t, int32_t>;  // topic ID and partition

  // Returns the offset below which only queues need records, or 0 if there is nothing to thin.
  int64_t EndOfThinning(Partition* partition, const HeldTopic& topic, const Holds& holds,
                        const OffsetStore& offsets) const;
  std::vector<OffsetRange> UnfinishedJobs(const Partition& partition) const;

  const ThinnerEnvironment environment_;
  std::map<Key, Known> known_;
  Key running_key_;
  std::unique_ptr<Thinning> running_;
};

}  // namespace eventlog::inline v1::internal
