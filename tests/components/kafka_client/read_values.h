// Reads from a consumer whose records arrive over the network.
#pragma once

#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"

namespace eventlog::test {

inline constexpr absl::Duration kTimeout = absl::Seconds(30);

// Returns the values of the next `count` records, or fewer after a timeout.
inline std::vector<std::string> Read(Consumer* consumer, std::size_t count) {
  std::vector<std::string> values;
  ConsumerRecords records;
  const absl::Time deadline = absl::Now() + kTimeout;
  while (values.size() < count && absl::Now() < deadline) {
    const absl::Status polled = consumer->Poll(absl::Seconds(1), &records);
    INFO(polled);
    REQUIRE(polled.ok());
    for (const RecordView& record : records) values.emplace_back(record.value());
  }
  return values;
}

}  // namespace eventlog::test
