#include "streams/subtopology.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <numeric>
#include <utility>

#include "streams/topic_pattern.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// A union-find structure that groups connected nodes.
class Groups {
 public:
  explicit Groups(std::size_t nodes) : leaders_(nodes) {
    std::iota(leaders_.begin(), leaders_.end(), 0);
  }
  int Leader(int node) {
    int& leader = leaders_[static_cast<std::size_t>(node)];
    if (leader != node) leader = Leader(leader);
    return leader;
  }
  void Join(int node, int other) {
    leaders_[static_cast<std::size_t>(Leader(node))] = Leader(other);
  }

 private:
  std::vector<int> leaders_;
};

void AddOnce(std::vector<int>* numbers, int number) {
  if (std::find(numbers->begin(), numbers->end(), number) == numbers->end()) {
    numbers->push_back(number);
  }
}

// The edges of a directed graph, as (from, to) index pairs.
using Edges = std::vector<std::pair<std::size_t, std::size_t>>;

// Assigns each vertex of a directed graph a level that is higher than the levels of all its
// predecessors. If the graph has a cycle, that does not hold for one vertex of the cycle.
std::vector<int> LevelsOf(std::size_t count, const Edges& edges) {
  std::vector<int> levels(count, 0);
  // `count` - 1 rounds are enough, because a path without cycles has at most that many edges.
  for (std::size_t step = 1; step < count; ++step) {
    for (const auto& [from, to] : edges) levels[to] = std::max(levels[to], levels[from] + 1);
  }
  return levels;
}

// Returns whether `source`, a topic or a pattern, equals or matches the topic `sink`. Both are
// indexes into topology.topics, and -1 means no topic.
bool Includes(const Topology& topology, int source, int sink) {
  if (sink < 0 || source == sink) return source == sink;
  const TopicSpec& read = topology.topics[static_cast<std::size_t>(source)];
  const TopicSpec& written = topology.topics[static_cast<std::size_t>(sink)];
  return read.is_pattern && !written.is_repartition && Matches(read.name, written.name);
}

void SetLevels(const Topology& topology, std::vector<Subtopology>* parts) {
  // Each edge leads from a sub-topology that writes a topic to a sub-topology that reads it.
  Edges edges;
  for (std::size_t from = 0; from < parts->size(); ++from) {
    for (const int node : (*parts)[from].nodes) {
      const int sink = topology.nodes[static_cast<std::size_t>(node)].sink;
      for (std::size_t to = 0; to < parts->size(); ++to) {
        const auto& sources = (*parts)[to].sources;
        const bool reads = std::any_of(sources.begin(), sources.end(), [&](int source) {
          return Includes(topology, source, sink);
        });
        if (reads && from != to) edges.emplace_back(from, to);
        if (reads && from == to) (*parts)[to].is_in_cycle = true;
      }
    }
  }
  const std::vector<int> levels = LevelsOf(parts->size(), edges);
  for (std::size_t i = 0; i < parts->size(); ++i) (*parts)[i].level = levels[i];
  for (const auto& [from, to] : edges) {
    if (levels[to] <= levels[from]) (*parts)[to].is_in_cycle = true;
  }
}

// Returns, for each node, the source topics whose records reach it within its sub-topology.
std::vector<std::vector<int>> TopicsOf(const Topology& topology) {
  std::vector<std::vector<int>> topics(topology.nodes.size());
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const Node& node = topology.nodes[i];
    if (node.source >= 0) topics[i].push_back(node.source);
    for (const int parent : node.parents) {
      for (const int topic : topics[static_cast<std::size_t>(parent)]) AddOnce(&topics[i], topic);
    }
  }
  return topics;
}

// Orders the source topics so that a table record is processed before a stream record with the same
// timestamp. If both were appended in one write, the stream record is then joined with the updated
// table.
void PutTablesFirst(const Topology& topology, std::vector<Subtopology>* parts) {
  const std::vector<std::vector<int>> topics = TopicsOf(topology);
  // Each edge leads from a source topic of a table to a source topic of a stream that joins it.
  Edges edges;
  for (std::size_t i = 0; i < topics.size(); ++i) {
    const int table = topology.nodes[i].table;
    if (table < 0) continue;
    for (const int from : topics[static_cast<std::size_t>(table)]) {
      for (const int to : topics[i]) {
        if (from != to) edges.emplace_back(from, to);
      }
    }
  }
  const std::vector<int> levels = LevelsOf(topology.topics.size(), edges);
  for (Subtopology& part : *parts) {
    std::stable_sort(part.sources.begin(), part.sources.end(), [&](int one, int other) {
      return levels[static_cast<std::size_t>(one)] < levels[static_cast<std::size_t>(other)];
    });
  }
}

}  // namespace

std::vector<Subtopology> SubtopologiesOf(const Topology& topology) {
  const int count = static_cast<int>(topology.nodes.size());
  Groups groups(topology.nodes.size());
  std::map<int, int> first_of_store, first_of_topic;
  for (int i = 0; i < count; ++i) {
    const Node& node = topology.nodes[static_cast<std::size_t>(i)];
    for (const int parent : node.parents) groups.Join(i, parent);
    for (const int store : node.stores)
      groups.Join(i, first_of_store.try_emplace(store, i).first->second);
    if (node.source >= 0) {
      groups.Join(i, first_of_topic.try_emplace(node.source, i).first->second);
    }
  }
  std::vector<Subtopology> parts;
  std::map<int, std::size_t> part_of;
  for (int i = 0; i < count; ++i) {
    const auto [known, is_new] = part_of.try_emplace(groups.Leader(i), parts.size());
    if (is_new) parts.emplace_back();
    Subtopology& part = parts[known->second];
    const Node& node = topology.nodes[static_cast<std::size_t>(i)];
    part.nodes.push_back(i);
    if (node.source >= 0) AddOnce(&part.sources, node.source);
    for (const int store : node.stores) AddOnce(&part.stores, store);
  }
  SetLevels(topology, &parts);
  PutTablesFirst(topology, &parts);
  return parts;
}

std::vector<int> LoopsOf(const Topology& topology) {
  std::vector<int> loops;
  const std::vector<std::vector<int>> topics = TopicsOf(topology);
  for (std::size_t pattern = 0; pattern < topology.topics.size(); ++pattern) {
    if (!topology.topics[pattern].is_pattern) continue;
    std::vector<int> reached = {static_cast<int>(pattern)};
    // Follow the pattern's records to all topics that they reach. One loop over the nodes is
    // enough, because the node that writes a repartition topic precedes the node that reads it.
    for (std::size_t i = 0; i < topics.size(); ++i) {
      const int sink = topology.nodes[i].sink;
      const auto from =
          std::find_first_of(topics[i].begin(), topics[i].end(), reached.begin(), reached.end());
      if (sink < 0 || from == topics[i].end()) continue;
      reached.push_back(sink);
      if (Includes(topology, reached.front(), sink)) AddOnce(&loops, sink);
    }
  }
  return loops;
}

std::vector<std::vector<int>> ChildrenOf(const Topology& topology) {
  std::vector<std::vector<int>> children(topology.nodes.size());
  for (std::size_t i = 0; i < topology.nodes.size(); ++i) {
    for (const int parent : topology.nodes[i].parents) {
      children[static_cast<std::size_t>(parent)].push_back(static_cast<int>(i));
    }
  }
  return children;
}

}  // namespace eventlog::inline v1::streams_internal
