// Splits a topology into sub-topologies, as Kafka Streams does.
#pragma once

#include <vector>

#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1::streams_internal {

// A set of operators that forward records to each other, use the same store or read the same topic.
// Each partition number of its source topics is processed independently, by one task.
struct Subtopology {
  std::vector<int> nodes = {};
  // The source topics. If records of several topics have equal timestamps, they are processed in
  // the order of this list.
  std::vector<int> sources = {};
  std::vector<int> stores = {};
  // The position of this sub-topology in the processing order. It is higher than the level of every
  // sub-topology that writes to one of its source topics. If sub-topologies form a cycle, that is
  // impossible for one of them.
  int level = 0;
  // Whether this sub-topology reads its own output, or the output of a sub-topology whose level is
  // not lower than its own.
  bool is_in_cycle = false;
};

std::vector<Subtopology> SubtopologiesOf(const Topology& topology);
// Returns the topics that would cause an infinite loop: a stream reads a topic pattern, and writes
// to a topic that matches the same pattern.
std::vector<int> LoopsOf(const Topology& topology);
// Returns the children of each node, indexed by node.
std::vector<std::vector<int>> ChildrenOf(const Topology& topology);

}  // namespace eventlog::inline v1::streams_internal
