// The records that most benchmarks use, and functions to append and poll them.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "absl/types/span.h"
#include "eventlog/eventlog.h"

namespace eventlog::bench {

inline constexpr std::size_t kKeyBytes = 8;
inline constexpr std::size_t kValueBytes = 100;
inline const std::string kValue(kValueBytes, 'v');
inline constexpr char kTopic[] = "records";

// A view of the eight bytes of `number`, which must outlive it.
inline std::string_view KeyOf(const int64_t& number) {
  return {reinterpret_cast<const char*>(&number), sizeof number};
}

// A log with one topic.
struct OpenedTopic {
  OpenedTopic(LogOptions log_options, const TopicOptions& topic_options);
  // On disk, one partition.
  OpenedTopic(const std::string& directory, Durability durability)
      : OpenedTopic({.directory = directory}, {.durability = durability}) {}
  Log log;
  Topic topic;
};

// Appends records with the keys [first, first + count), one by one.
void AppendSingly(const Topic& topic, int64_t count, int64_t first = 0);
// Like AppendSingly, with `together` records per AppendAll.
void AppendTogether(const Topic& topic, int64_t count, int64_t together);

// Touches a record as a reader would: the whole key, and both ends of the value.
inline int64_t Touch(std::string_view key, std::string_view value) {
  int64_t number = 0;
  if (key.size() == sizeof number) std::memcpy(&number, key.data(), sizeof number);
  return number + (value.front() ^ value.back());
}
// Polls to the end. The records must have the keys [0, count).
void PollAll(Consumer* consumer, int64_t count);

// Returns the segment files of all partitions of the topic.
std::vector<std::string> SegmentFiles(const std::string& directory);

inline double Millions(int64_t count, double seconds) {
  return static_cast<double>(count) / seconds / 1e6;
}

}  // namespace eventlog::bench
