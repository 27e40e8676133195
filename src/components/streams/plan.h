// What a program is on one log: its topics, and how many partitions each part has.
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
#include "streams/parts.h"

namespace eventlog::inline v1::streams_internal {

struct PlannedTopic {
  std::string name = {};
  Topic topic = {};
  bool needs_key = false;  // it is compacted
  bool is_safe = false;    // its durability is more than kProcess
  int32_t partitions = 0;  // when it was planned. 0: it is missing
};

struct Plan {
  std::vector<Part> parts = {};
  std::vector<int32_t> partitions = {};         // by part
  std::vector<std::vector<int>> children = {};  // by node
  std::vector<PlannedTopic> topics = {};        // as in the topology; a pattern has none
  // By topic: itself, or those that match it.
  std::vector<std::vector<PlannedTopic>> inputs = {};
  std::vector<PlannedTopic> changelogs = {};  // by store; one that nothing uses has none
  PlannedTopic dead_letters = {};
};

// The name that a topic of the program has in the log.
std::string NameOf(const TopicSpec& topic, const std::string& application_id);
std::string ChangelogOf(const StoreSpec& store, const std::string& application_id);
// Whether it has the name of a changelog or a repartition of this program.
bool IsOwnTopic(std::string_view name, const std::string& application_id);

// A topic that somebody else has made. NotFound (kUnknownTopic), and the errors of Log::OpenTopic.
absl::StatusOr<PlannedTopic> FindTopic(Log* log, const std::string& name);

// Finds the topics of a program, and creates its own. Errors as those of Streams::Start.
absl::StatusOr<Plan> MakePlan(Log* log, const Topology& topology, const StreamsOptions& options);
// Whether a topic that it reads has got more partitions, or a pattern matches other topics now.
bool IsOutdated(const Plan& plan, const Log& log, const Topology& topology,
                const StreamsOptions& options);

}  // namespace eventlog::inline v1::streams_internal
