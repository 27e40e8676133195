// The execution plan of a topology on a specific log: its resolved topics, and the partition count
// of each sub-topology.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/log.h"
#include "eventlog/streams.h"
#include "eventlog/streams/internal/topology.h"
#include "eventlog/topic.h"
#include "streams/subtopology.h"

namespace eventlog::inline v1::streams_internal {

struct PlannedTopic {
  std::string name = {};
  Topic topic = {};
  bool needs_key = false;  // the topic is compacted, so its records must have a key
  bool is_safe = false;    // the topic's durability is stronger than kProcess
  // Number of partitions when the plan was made, or 0 if the topic does not exist.
  int32_t partitions = 0;
};

struct Plan {
  std::vector<Subtopology> parts = {};
  // The number of partitions, and so of tasks, of each sub-topology.
  std::vector<int32_t> partitions = {};
  std::vector<std::vector<int>> children = {};  // The child nodes of each topology node.
  // The resolved topics, in the order of Topology::topics. The entry for a pattern is empty.
  std::vector<PlannedTopic> topics = {};
  // The topics to read for each entry of Topology::topics: the named topic, or all matching topics
  // if the entry is a pattern.
  std::vector<std::vector<PlannedTopic>> inputs = {};
  // The changelog topic of each state store. The entry for an unused store is empty.
  std::vector<PlannedTopic> changelogs = {};
  PlannedTopic dead_letters = {};
  Durability durability = Durability::kDisk;  // of new internal topics
};

// Returns the name that a topic of the topology has in the log. The name of a repartition topic is
// prefixed with the application ID.
std::string NameOf(const TopicSpec& topic, const std::string& application_id);
std::string ChangelogOf(const StoreSpec& store, const std::string& application_id);
// Returns the name of the application's StagingTopic. It has the form of a changelog's name, so it
// cannot be the name of a user's topic, and no topic pattern of the application matches it. The
// name is valid for every application ID, including one that is valid only as a group name.
std::string StagingTopicOf(const std::string& application_id);
// Returns whether `name` is this application's staging topic, or has the form of its changelog or
// repartition topics.
bool IsOwnTopic(std::string_view name, const std::string& application_id);

// Opens an existing topic without creating it. Returns NotFound (kUnknownTopic) or the errors of
// Log::OpenTopic.
absl::StatusOr<PlannedTopic> FindTopic(Log* log, const std::string& name);

// Resolves the topology's topics and creates its internal topics. Returns the errors of
// Streams::Start.
absl::StatusOr<Plan> MakePlan(Log* log, const Topology& topology, const StreamsOptions& options);
// Returns whether the plan must be rebuilt, because a source topic has gained partitions or a
// pattern now matches different topics.
bool IsOutdated(const Plan& plan, const Log& log, const Topology& topology,
                const StreamsOptions& options);

}  // namespace eventlog::inline v1::streams_internal
