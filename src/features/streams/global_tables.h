// The global tables of an application: stores that replicate all partitions of a topic.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/consumer.h"
#include "eventlog/log.h"
#include "eventlog/streams/internal/topology.h"
#include "streams/memory_store.h"

namespace eventlog::inline v1::streams_internal {

// Holds the stores of all global tables. Only one thread at a time may modify it, and only while no
// task is running.
class GlobalTables {
 public:
  absl::Status Open(Log* log, const Topology& topology);
  // Updates each global table with the new records of its topic, up to the end of the topic.
  absl::Status Read();
  // Returns the stores, indexed by store number. The entry is null for a store that is not a global
  // table.
  const std::vector<std::shared_ptr<MemoryStore>>& stores() const { return stores_; }

 private:
  struct Reader {
    MemoryStore* store = nullptr;
    Consumer consumer = {};
  };
  std::vector<std::shared_ptr<MemoryStore>> stores_;
  std::vector<Reader> readers_;
};

}  // namespace eventlog::inline v1::streams_internal
