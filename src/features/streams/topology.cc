#include "eventlog/streams/internal/topology.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"
#include "streams/topic_pattern.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// Returns the index of the topic that equals `wanted`, and adds it if it is missing.
int FindOrAddTopic(TopicSpec wanted, std::vector<TopicSpec>* topics) {
  const auto known = std::find_if(topics->begin(), topics->end(), [&](const TopicSpec& topic) {
    return topic.name == wanted.name && topic.is_repartition == wanted.is_repartition &&
           topic.is_pattern == wanted.is_pattern;
  });
  const auto place = static_cast<int>(known - topics->begin());
  if (known == topics->end()) topics->push_back(std::move(wanted));
  return place;
}

}  // namespace

int Topology::AddNode(Node node) {
  nodes.push_back(std::move(node));
  return static_cast<int>(nodes.size()) - 1;
}

int Topology::AddStep(std::string_view name, int parent, Step step, std::vector<int> used_stores) {
  return AddNode({std::string(name), {parent}, std::move(used_stores), std::move(step)});
}

int Topology::AddMerge(std::string name, std::vector<int> parents) {
  return AddNode({.name = std::move(name),
                  .parents = std::move(parents),
                  .step = [](StreamTask&, const Item& item, Next next) { return next(item); }});
}

void Topology::AddSink(int topic, int parent, Step write) {
  AddStep("Sink", parent, std::move(write));
  nodes.back().sink = topic;
}

int Topology::AddSource(int topic, Step parse) {
  return AddNode({.name = "Source", .step = std::move(parse), .source = topic});
}

int Topology::AddSource(const std::vector<std::string>& names, const Step& parse,
                        const TimeOfRecord& time) {
  Require(!names.empty(), "a stream must have at least one topic");
  std::vector<int> sources;
  for (const std::string& name : names) {
    Require(std::count(names.begin(), names.end(), name) == 1,
            fmt::format("a stream lists the topic {} twice", name));
    Require(
        !IsPattern(name) || CanMatch(name),
        fmt::format(
            "the pattern {} contains characters that no topic name can have; only * is a wildcard",
            name));
    const int topic = IsPattern(name) ? FindOrAddTopic({.name = name, .is_pattern = true}, &topics)
                                      : AddTopic(name);
    TimeOfRecord& known = topics[static_cast<std::size_t>(topic)].time;
    const bool is_read = std::any_of(nodes.begin(), nodes.end(),
                                     [&](const Node& node) { return node.source == topic; });
    Require(!is_read || (!time && !known),
            fmt::format("the topic {} has a timestamp extractor, so it can be the source of only "
                        "one stream; reuse that stream instead of creating another",
                        name));
    if (time) known = time;
    sources.push_back(AddSource(topic, parse));
  }
  return sources.size() == 1 ? sources.front() : AddMerge("Merge", std::move(sources));
}

int Topology::AddTopic(const std::string& name, bool is_repartition) {
  const std::size_t before = topics.size();
  const int topic = FindOrAddTopic({name, is_repartition}, &topics);
  if (topics.size() == before) {
    Require(!is_repartition, fmt::format("duplicate repartition name \"{}\"", name));
  } else {
    Require(!name.empty(), "topic names must not be empty");
  }
  return topic;
}

int Topology::AddStore(StoreSpec store) {
  for (const StoreSpec& other : stores) {
    Require(other.name != store.name, fmt::format("duplicate store name \"{}\"", store.name));
  }
  Require(!store.name.empty(), "store names must not be empty");
  stores.push_back(std::move(store));
  return static_cast<int>(stores.size()) - 1;
}

int Topology::AddGlobalTable(const std::string& topic) {
  const int number = AddTopic(topic);
  const auto known = std::find_if(stores.begin(), stores.end(), [&](const StoreSpec& store) {
    return store.global_topic == number;
  });
  if (known != stores.end()) return static_cast<int>(known - stores.begin());
  return AddStore({.name = topic + "-global", .global_topic = number});
}

int Topology::AddClock(ClockSpec clock) {
  clocks.push_back(std::move(clock));
  return static_cast<int>(clocks.size()) - 1;
}

void Topology::Require(bool condition, std::string message) {
  if (!condition) errors.push_back(std::move(message));
}

bool Topology::RequireOwn(const Topology* other, std::string_view name) {
  Require(other == this,
          fmt::format("{} was given a stream, table or store of a different StreamsBuilder", name));
  return other == this;
}

int64_t ToMilliseconds(absl::Duration duration) {
  constexpr absl::Duration kLongest = absl::Hours(24 * 365 * 1000);
  return absl::ToInt64Milliseconds(std::clamp(duration, -kLongest, kLongest));
}

}  // namespace eventlog::inline v1::streams_internal
