// Implements StreamsBuilder::Describe, which formats a topology as text.
#include <string>
#include <vector>

#include "eventlog/streams/streams_builder.h"
#include "fmt/format.h"
#include "streams/subtopology.h"

namespace eventlog::inline v1 {

using streams_internal::Node;
using streams_internal::Topology;

namespace {

std::string NameOf(const Topology& topology, int node) {
  return fmt::format("{}-{}", topology.nodes[static_cast<std::size_t>(node)].name, node);
}

std::string TopicOf(const Topology& topology, int topic) {
  const auto& spec = topology.topics[static_cast<std::size_t>(topic)];
  return spec.is_repartition ? spec.name + "-repartition" : spec.name;
}

std::string Line(const char* arrow, const Topology& topology, const std::vector<int>& nodes) {
  std::string names;
  for (const int node : nodes) names += (names.empty() ? "" : ", ") + NameOf(topology, node);
  return fmt::format("      {} {}\n", arrow, names.empty() ? "none" : names);
}

std::string Text(const Topology& topology, int number, const std::vector<int>& children) {
  const Node& node = topology.nodes[static_cast<std::size_t>(number)];
  const std::string name = NameOf(topology, number);
  if (node.source >= 0) {
    return fmt::format("    Source: {} (topics: [{}])\n{}", name, TopicOf(topology, node.source),
                       Line("-->", topology, children));
  }
  if (node.sink >= 0 && node.stores.empty()) {
    return fmt::format("    Sink: {} (topic: {})\n{}", name, TopicOf(topology, node.sink),
                       Line("<--", topology, node.parents));
  }
  std::string stores;
  for (const int store : node.stores) {
    stores += (stores.empty() ? "" : ", ") + topology.stores[static_cast<std::size_t>(store)].name;
  }
  if (node.global >= 0) stores = topology.stores[static_cast<std::size_t>(node.global)].name;
  return fmt::format("    Processor: {} (stores: [{}])\n{}{}", name, stores,
                     Line("-->", topology, children), Line("<--", topology, node.parents));
}

}  // namespace

std::string StreamsBuilder::Describe() const {
  std::string text = "Topologies:\n";
  const auto children = streams_internal::ChildrenOf(*topology_);
  int number = 0;
  for (const auto& part : streams_internal::SubtopologiesOf(*topology_)) {
    text += fmt::format("   Sub-topology: {}\n", number++);
    for (const int node : part.nodes) {
      text += Text(*topology_, node, children[static_cast<std::size_t>(node)]);
    }
    text += "\n";
  }
  for (const streams_internal::StoreSpec& store : topology_->stores) {
    if (store.global_topic < 0) continue;
    text += fmt::format(
        "   Sub-topology: {0} for global store (will not generate tasks)\n"
        "    Source: {1}-source (topics: [{2}])\n      --> {1}\n"
        "    Processor: {1} (stores: [{1}])\n      --> none\n      <-- {1}-source\n\n",
        number++, store.name, TopicOf(*topology_, store.global_topic));
  }
  return text;
}

}  // namespace eventlog::inline v1
