// Where and when a windowed aggregation works, in milliseconds.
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
  // The start of the window after the one that has this start, and the end of that one.
  int64_t After(int64_t start) const;
  int64_t EndOf(int64_t start) const;

  int store = 0;
  int clock = 0;
  int64_t size = 0;     // of sessions: the gap
  int64_t advance = 1;  // sliding windows may start at any time
  int64_t offset = 0;   // below `advance`
  std::optional<absl::TimeZone> zone = {};
  int64_t grace = 0;      // of sliding windows with the millisecond of their end
  bool is_final = false;  // tells only the results of closed windows
  int late_topic = -1;    // −1: none
};

// Check the windows of an aggregation, and add its store and its clock.
WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const TimeWindows& windows);
WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const SlidingWindows& windows);
WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const SessionWindows& windows);
// Adds its node. `close` tells what a time without records has closed.
int AddWindows(Topology& topology, std::string_view name, int parent, const WindowPlan& plan,
               Step step, Punctuate close);

template <typename K, typename V>
void DropLate(StreamTask& task, const WindowPlan& plan, const Item& item) {
  task.DropLate();
  if (plan.late_topic >= 0) AddResult<K, V>(task, plan.late_topic, item).IgnoreError();
}

}  // namespace eventlog::inline v1::streams_internal
