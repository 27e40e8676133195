// Delays some partitions of a fetch, without delaying the others. Until its delay has passed, such
// a partition is empty in the responses on that connection.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/time/time.h"
#include "test_broker/clients/request_parts.h"

namespace eventlog::inline v1::kafka {

// Not thread-safe. Delays are in real time.
class SlowPartitions {
 public:
  void Delay(uint64_t connection, const TopicPartition& partition, absl::Duration delay);
  // Returns the parts that are not being delayed, and whose delay does not end with this fetch.
  std::vector<TopicPartition> Undelayed(uint64_t connection,
                                        std::vector<TopicPartition> parts) const;
  // Adds the parts that must be empty in this fetch to *withheld, with kNone. Returns the time
  // until the first of them is due.
  absl::Duration Withhold(uint64_t connection, const std::vector<TopicPartition>& parts,
                          PartErrors* withheld);
  void Disconnect(uint64_t connection) { due_.erase(connection); }
  void Clear() { due_.clear(); }

 private:
  std::map<uint64_t, std::map<TopicPartition, absl::Duration>> due_;  // by connection
};

}  // namespace eventlog::inline v1::kafka
