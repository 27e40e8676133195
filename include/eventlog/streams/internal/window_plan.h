// The store, clock and window boundaries of a windowed aggregation. Times are in milliseconds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "eventlog/streams/internal/topic_steps.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1::streams_internal {

struct WindowPlan {
  // The start of the first window that ends after `time`. None starts before 1970.
  int64_t First(int64_t time) const;
  // For the window with this start: the start of the next window, and its own end.
  int64_t After(int64_t start) const;
  int64_t EndOf(int64_t start) const;

  int store = 0;
  int clock = 0;
  int64_t size = 0;     // for sessions: the gap
  int64_t advance = 1;  // sliding windows may start at any time
  int64_t offset = 0;   // less than `advance`
  std::optional<absl::TimeZone> zone = {};
  int64_t grace = 0;      // for sliding windows, plus 1 ms for their inclusive end
  bool is_final = false;  // emit only the results of closed windows
  int late_topic = -1;    // −1: none
};

// Check the windows of an aggregation, and add its store and its clock.
WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const TimeWindows& windows);
WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const SlidingWindows& windows);
WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const SessionWindows& windows);
// Adds the aggregation's node. `close` emits the windows that close during idle time.
int AddWindows(Topology& topology, std::string_view name, int parent, const WindowPlan& plan,
               Step step, Punctuate close);

template <typename K, typename V>
void DropLate(StreamTask& task, const WindowPlan& plan, const Item& item) {
  task.DropLate();
  if (plan.late_topic >= 0) AddResult<K, V>(task, plan.late_topic, item).IgnoreError();
}

}  // namespace eventlog::inline v1::streams_internal
