// The parts of a program: Kafka's sub-topologies.
#pragma once

#include <vector>

#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1::streams_internal {

// Operators that hand records to each other, share a store or read the same topic. Each partition
// of these topics can be processed without the others.
struct Part {
  std::vector<int> nodes = {};
  std::vector<int> sources = {};  // topics, in the order of their records with the same time
  std::vector<int> stores = {};
  // Above those of all parts that write what it reads; in a circle one of them is not.
  int level = 0;
  bool is_in_circle = false;  // it is that one, or it reads its own results
};

std::vector<Part> PartsOf(const Topology& topology);
// The topics that records of a pattern reach, and that it matches: they would go round for ever.
std::vector<int> LoopsOf(const Topology& topology);
// By node.
std::vector<std::vector<int>> ChildrenOf(const Topology& topology);

}  // namespace eventlog::inline v1::streams_internal
