// The global tables of a program: stores that follow all partitions of a topic.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/consumer.h"
#include "eventlog/log.h"
#include "eventlog/streams/internal/topology.h"
#include "streams/memory_store.h"

namespace eventlog::inline v1::streams_internal {

// One thread at a time changes it, and only while no task runs.
class GlobalTables {
 public:
  absl::Status Open(Log* log, const Topology& topology);
  // Reads what is new, up to the end of each topic.
  absl::Status Read();
  // By number. Null: that store is no global table.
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
