// Registry of a log's connectors, used for metrics.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/mutex.h"

namespace eventlog::inline v1::internal {

struct ConnectorCounts {
  std::string name = {};
  bool is_running = false;
  int64_t records = 0;  // since the connector started
  int64_t dead_letters = 0;
};

class CountedConnector {
 public:
  virtual ~CountedConnector() = default;
  virtual ConnectorCounts Count() = 0;
};

// Thread-safe.
class ConnectorList {
 public:
  void Add(CountedConnector* connector) {
    MutexLock lock(&mutex_);
    connectors_.push_back(connector);
  }
  void Remove(CountedConnector* connector) {
    MutexLock lock(&mutex_);
    std::erase(connectors_, connector);
  }
  std::vector<ConnectorCounts> Count() const {
    std::vector<ConnectorCounts> counts;
    MutexLock lock(&mutex_);
    for (CountedConnector* const connector : connectors_) counts.push_back(connector->Count());
    return counts;
  }

 private:
  mutable Mutex mutex_;
  std::vector<CountedConnector*> connectors_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
