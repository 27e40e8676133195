// Measures the disk space that is not freed when a command deletes or replaces segments, because
// other hard links, such as those of a backup, still refer to the files.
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
  // Records which segments of the log have more than one hard link. Construct this object before
  // deleting any segments. Unreadable files are treated as having no other link.
  explicit LinkedSegments(const std::string& log_directory);

  // Returns, for each partition, the total size of the hard-linked segments that the log has
  // deleted or replaced since this object was constructed.
  std::map<TopicPartition, int64_t> HeldBytes() const;
  // Prints a warning to standard error with the total of HeldBytes and how to free that space.
  // Prints nothing if the total is zero.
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
