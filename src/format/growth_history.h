// Records when partitions were added to a topic, so that key lookups can order records of different
// partitions. The catalog stores it as text among the topic's configs:
//
//   EPOCH:COUNT:END,END,...;EPOCH:COUNT:END,END,...      oldest first, in decimal
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "format/catalog_file.h"

namespace eventlog::inline v1::internal {

// Older versions reject unknown configs, but accept and preserve those with the prefix "kafka.".
inline constexpr std::string_view kGrowthHistoryKey = "kafka.eventlog.growth.history";

struct Growth {
  int32_t leader_epoch = 0;
  int32_t new_count = 0;
  std::vector<int64_t> end_offsets = {};  // of the partitions that existed before
  friend bool operator==(const Growth&, const Growth&) = default;
};

// Oldest first. Skips malformed entries.
std::vector<Growth> GrowthHistoryOf(const CatalogTopic& topic);
// Replaces the topic's history. Keeps the newest entry, and older ones up to 64 KiB of text.
void SetGrowthHistory(const std::vector<Growth>& history, CatalogTopic* topic);

}  // namespace eventlog::inline v1::internal
