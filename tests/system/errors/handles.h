// One handle of each kind, for scenarios that call all of them.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "eventlog/eventlog.h"
#include "support/worlds.h"

namespace eventlog::test {

struct Handles {
  Log log;
  Topic topic;        // "t"
  Topic compacted;    // "c", with two records of one key
  Consumer consumer;  // in group "g", reads all of "t"
  Producer producer;
  ShareConsumer queue;  // in group "workers", reads "jobs", which has more records
  ConsumerRecords job;  // delivered by `queue`
};

Handles MakeHandles(LogOptions options);

// The result of each method, by method name.
using MethodResults = std::vector<std::pair<std::string, absl::Status>>;

// Calls every method of every handle that returns a Status, except Close.
MethodResults CallEverything(Handles* handles);

}  // namespace eventlog::test
