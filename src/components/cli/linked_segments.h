// Measures the space that hard links, such as those of a backup, keep in use after a command has
// deleted or replaced segments.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "eventlog/record.h"
#include "io/file_identity.h"

namespace eventlog::inline v1::cli {

class LinkedSegments {
 public:
  // Finds the segments of the log that have more than one link. Construct it before the deletion.
  // Files that cannot be read are treated as having no other link.
  explicit LinkedSegments(const std::string& log_directory);

  // The bytes of those segments that the log no longer contains, by partition.
  std::map<TopicPartition, int64_t> HeldBytes() const;
  // Prints their sum and the remedy on standard error, unless the sum is zero.
  void PrintWarning() const;

 private:
  struct Segment {
    TopicPartition partition = {};
    std::string path = {};
    internal::FileIdentity identity = {};
    int64_t bytes = 0;
  };

  void AddPartition(const TopicPartition& partition, const std::string& directory);

  std::vector<Segment> segments_;
};

}  // namespace eventlog::inline v1::cli
