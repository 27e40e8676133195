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

// The topic config under which the history is stored. It has the prefix "kafka." because older
// eventlog releases accept and preserve such configs, but reject other unknown ones.
inline constexpr std::string_view kGrowthHistoryKey = "kafka.eventlog.growth.history";

struct Growth {
  int32_t leader_epoch = 0;
  int32_t new_count = 0;
  std::vector<int64_t> end_offsets = {};  // end offset of each old partition at that time
  friend bool operator==(const Growth&, const Growth&) = default;
};

// Returns the topic's growth history, oldest entry first. Skips malformed entries.
std::vector<Growth> GrowthHistoryOf(const CatalogTopic& topic);
// Replaces the topic's growth history. Always keeps the newest entry, and drops the oldest ones if
// the text would exceed 64 KiB.
void SetGrowthHistory(const std::vector<Growth>& history, CatalogTopic* topic);

}  // namespace eventlog::inline v1::internal
