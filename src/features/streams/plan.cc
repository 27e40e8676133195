#include "streams/plan.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/checksum.h"
#include "base/error.h"
#include "base/validation_errors.h"
#include "fmt/format.h"
#include "streams/topic_pattern.h"

namespace eventlog::inline v1::streams_internal {
namespace {

using internal::MakeError;
using internal::ValidationErrors;

void CheckOptions(const StreamsOptions& options, ValidationErrors* errors) {
  errors->Require(!options.application_id.empty(), "the option 'application_id' must not be empty");
  errors->Require(options.num_stream_threads >= 0 && options.num_stream_threads <= 100,
                  "the option 'num_stream_threads' must be between 0 and 100");
  errors->Require(
      options.commit_interval >= absl::ZeroDuration() && options.commit_interval <= absl::Hours(1),
      "the option 'commit_interval' must be between 0 and 1 h");
  errors->Require(options.idle_time >= absl::Milliseconds(1),
                  "the option 'idle_time' must be at least 1 ms");
}

// Returns the `names` that match the pattern, in order, excluding the application's internal and
// dead-letter topics.
std::vector<std::string> MatchesOf(const TopicSpec& pattern, const std::vector<std::string>& names,
                                   const StreamsOptions& options) {
  std::vector<std::string> matches;
  std::copy_if(names.begin(), names.end(), std::back_inserter(matches), [&](const auto& name) {
    return Matches(pattern.name, name) && !IsOwnTopic(name, options.application_id) &&
           name != options.dead_letter_topic;
  });
  return matches;
}

bool IsInvalidInTopicName(char c) {
  return !absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '.' && c != '_' && c != '-';
}

bool HasPatterns(const Topology& topology) {
  return std::any_of(topology.topics.begin(), topology.topics.end(),
                     [](const TopicSpec& topic) { return topic.is_pattern; });
}

class Planner {
 public:
  Planner(Log* log, const Topology& topology, const StreamsOptions& options)
      : log_(log), topology_(topology), options_(options) {}

  absl::StatusOr<Plan> Run() {
    plan_.parts = SubtopologiesOf(topology_);
    plan_.children = ChildrenOf(topology_);
    EVENTLOG_RETURN_IF_ERROR(FindTopics());
    SizeRepartitions();
    EVENTLOG_RETURN_IF_ERROR(Check());
    EVENTLOG_RETURN_IF_ERROR(OpenOwnTopics());
    return std::move(plan_);
  }

 private:
  // Resolves the user's topics, which must already exist.
  absl::Status FindTopics() {
    partitions_.resize(topology_.topics.size(), 0);
    plan_.topics.resize(topology_.topics.size());
    plan_.inputs.resize(topology_.topics.size());
    for (std::size_t i = 0; i < topology_.topics.size(); ++i) {
      const TopicSpec& spec = topology_.topics[i];
      if (spec.is_repartition || spec.name.empty()) continue;
      std::vector<std::string> names = {spec.name};
      if (spec.is_pattern) {
        EVENTLOG_ASSIGN_OR_RETURN(names, log_->ListTopics());
        names = MatchesOf(spec, names, options_);
      }
      for (const std::string& name : names) {
        EVENTLOG_ASSIGN_OR_RETURN(plan_.inputs[i].emplace_back(), Find(name));
        partitions_[i] = std::max(partitions_[i], plan_.inputs[i].back().partitions);
      }
      if (!spec.is_pattern) plan_.topics[i] = plan_.inputs[i].front();
    }
    if (options_.dead_letter_topic.empty()) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(plan_.dead_letters, Find(options_.dead_letter_topic));
    return absl::OkStatus();
  }
  absl::StatusOr<PlannedTopic> Find(const std::string& name) {
    absl::StatusOr<PlannedTopic> found = FindTopic(log_, name);
    if (ReasonOf(found.status()) == ErrorReason::kUnknownTopic) {
      missing_ += (missing_.empty() ? "" : ", ") + name;
      return PlannedTopic{name};
    }
    if (found.ok() && found->is_safe) only_process_ = false;
    return found;
  }

  // Chooses the partition count of each repartition topic. It is that of the other source topics of
  // the sub-topology that reads it. If there are none, it is that of the topics upstream of it.
  void SizeRepartitions() {
    for (std::size_t round = 0; round < topology_.topics.size(); ++round) {
      for (std::size_t i = 0; i < topology_.topics.size(); ++i) {
        if (topology_.topics[i].is_repartition && partitions_[i] == 0) {
          partitions_[i] = SizeOf(static_cast<int>(i));
        }
      }
    }
  }
  int32_t SizeOf(int topic) const {
    int32_t co_partitioned = 0, before = 0;
    for (const Subtopology& part : plan_.parts) {
      int32_t largest = 0;
      for (const int source : part.sources) largest = std::max(largest, PartitionsOf(source));
      const bool reads =
          std::find(part.sources.begin(), part.sources.end(), topic) != part.sources.end();
      const bool writes = std::any_of(part.nodes.begin(), part.nodes.end(), [&](int node) {
        return topology_.nodes[static_cast<std::size_t>(node)].sink == topic;
      });
      if (reads) co_partitioned = std::max(co_partitioned, largest);
      if (writes) before = std::max(before, largest);
    }
    if (co_partitioned > 0) return co_partitioned;
    if (!HasPatterns(topology_)) return before;
    // If the repartition topic already exists, keep its partition count. The topics that match a
    // pattern may change, but each key must remain in the partition that holds its state.
    const auto kept = log_->DescribeTopic(
        NameOf(topology_.topics[static_cast<std::size_t>(topic)], options_.application_id));
    return kept.ok() ? static_cast<int32_t>(kept->partitions.size()) : before;
  }
  int32_t PartitionsOf(int topic) const { return partitions_[static_cast<std::size_t>(topic)]; }

  // Validates the options and the topology, and returns one error that lists all problems. If they
  // are valid but topics are missing, returns one error that lists all missing topics.
  absl::Status Check() {
    ValidationErrors errors;
    CheckOptions(options_, &errors);
    for (const std::string& error : topology_.errors) errors.Add(error);
    errors.Require(!plan_.dead_letters.needs_key,
                   "the option 'dead_letter_topic' must not name a compacted topic, because "
                   "compaction would delete dead letters");
    for (const int topic : LoopsOf(topology_)) {
      errors.Add(topology_.topics[static_cast<std::size_t>(topic)].name +
                 " matches the pattern of the stream that writes to it, so the stream would read "
                 "its own output forever");
    }
    std::set<std::string> read;
    for (const Subtopology& part : plan_.parts) {
      plan_.partitions.push_back(CheckPartitions(part, &errors));
      for (const int source : part.sources) {
        for (const PlannedTopic& topic : plan_.inputs[static_cast<std::size_t>(source)]) {
          errors.Require(
              read.insert(topic.name).second,
              topic.name +
                  " is read twice by the topology, because a topic pattern also matches it");
        }
      }
    }
    EVENTLOG_RETURN_IF_ERROR(errors.Check("invalid streams application"));
    if (missing_.empty()) return absl::OkStatus();
    return MakeError(ErrorReason::kUnknownTopic,
                     "the topology uses topics that do not exist: " + missing_);
  }

  // Checks that the sub-topology's sources are co-partitioned, and returns its number of tasks.
  int32_t CheckPartitions(const Subtopology& part, ValidationErrors* errors) const {
    std::string sizes;
    int32_t least = 0, most = 0;
    const auto note = [&](const std::string& name, int32_t size) {
      if (size == 0) return;  // the topic does not exist
      sizes += fmt::format("{}{}: {}", sizes.empty() ? "" : ", ", name, size);
      least = least == 0 ? size : std::min(least, size);
      most = std::max(most, size);
    };
    for (const int source : part.sources) {
      const auto number = static_cast<std::size_t>(source);
      const TopicSpec& spec = topology_.topics[number];
      if (spec.is_repartition) note(spec.name, partitions_[number]);
      for (const PlannedTopic& topic : plan_.inputs[number]) note(topic.name, topic.partitions);
    }
    errors->Require(
        least == most || part.stores.empty(),
        "topics that feed the same state store must have the same number of partitions, or be "
        "repartitioned with Repartition() first; the partition counts are " +
            sizes);
    return most;
  }

  // Creates or opens the repartition and changelog topics. If a source pattern matches no topic
  // yet, the partition count of the operators downstream of it is unknown, so their topics are
  // created later.
  absl::Status OpenOwnTopics() {
    plan_.durability =
        options_.durability.value_or(only_process_ ? Durability::kProcess : Durability::kDisk);
    for (std::size_t i = 0; i < topology_.topics.size(); ++i) {
      if (!topology_.topics[i].is_repartition || partitions_[i] == 0) continue;
      // With this retention, repartition records are deleted as soon as the application has
      // committed their offsets.
      EVENTLOG_ASSIGN_OR_RETURN(plan_.topics[i],
                                OpenOwn(NameOf(topology_.topics[i], options_.application_id),
                                        {.partitions = partitions_[i],
                                         .durability = plan_.durability,
                                         .retention = absl::Milliseconds(1),
                                         .retain_for_groups = {options_.application_id}}));
      plan_.inputs[i] = {plan_.topics[i]};
    }
    plan_.changelogs.resize(topology_.stores.size());
    for (std::size_t i = 0; i < plan_.parts.size(); ++i) {
      if (plan_.partitions[i] == 0) continue;
      for (const int store : plan_.parts[i].stores) {
        const StoreSpec& spec = topology_.stores[static_cast<std::size_t>(store)];
        EVENTLOG_ASSIGN_OR_RETURN(plan_.changelogs[static_cast<std::size_t>(store)],
                                  OpenOwn(ChangelogOf(spec, options_.application_id),
                                          {.partitions = plan_.partitions[i],
                                           .durability = plan_.durability,
                                           .cleanup_policy = CleanupPolicy::kCompact}));
      }
    }
    return absl::OkStatus();
  }
  // Opens or creates an internal topic. An existing topic keeps its configs, because Kafka Streams
  // may have created it with different ones.
  absl::StatusOr<PlannedTopic> OpenOwn(const std::string& name, TopicOptions options) {
    if (log_->DescribeTopic(name).ok()) options = {.partitions = options.partitions};
    absl::StatusOr<Topic> topic = log_->OpenTopic(name, options);
    if (ReasonOf(topic.status()) == ErrorReason::kConfigMismatch) {
      return internal::Annotate(
          topic.status(),
          "partitions were added to a topic that the application uses, so keys no longer map to "
          "the partitions that hold their state; use a new application_id, or call Streams::Reset");
    }
    EVENTLOG_RETURN_IF_ERROR(topic.status());
    return PlannedTopic{.name = name, .topic = *topic, .partitions = topic->partitions()};
  }

  Log* const log_;
  const Topology& topology_;
  const StreamsOptions& options_;
  Plan plan_;
  // The partition count of each topic of the topology. 0 if the topic does not exist, or if its
  // count is not yet known.
  std::vector<int32_t> partitions_;
  std::string missing_;
  bool only_process_ = true;  // whether all topics found so far have kProcess durability
};

}  // namespace

std::string NameOf(const TopicSpec& topic, const std::string& application_id) {
  if (!topic.is_repartition) return topic.name;
  return fmt::format("{}-{}-repartition", application_id, topic.name);
}

std::string ChangelogOf(const StoreSpec& store, const std::string& application_id) {
  return fmt::format("{}-{}-changelog", application_id, store.name);
}

std::string StagingTopicOf(const std::string& application_id) {
  constexpr std::string_view kSuffix = "-__staging-changelog";
  constexpr std::size_t kMaxTopicName = 249;
  constexpr std::size_t kMaxShortenedId = 200;
  std::string id = application_id;
  std::replace_if(id.begin(), id.end(), IsInvalidInTopicName, '_');
  if (id.starts_with("__")) id.front() = '-';  // stored topics have these names
  if (id != application_id || id.size() + kSuffix.size() > kMaxTopicName) {
    id = fmt::format("{}-{:016x}", id.substr(0, kMaxShortenedId), internal::Hash64(application_id));
  }
  return id.append(kSuffix);
}

bool IsOwnTopic(std::string_view name, const std::string& application_id) {
  if (!name.ends_with("-changelog") && !name.ends_with("-repartition")) return false;
  return name.starts_with(application_id + "-") || name == StagingTopicOf(application_id);
}

absl::StatusOr<PlannedTopic> FindTopic(Log* log, const std::string& name) {
  // Call DescribeTopic first, because OpenTopic would create a missing topic.
  EVENTLOG_ASSIGN_OR_RETURN(const TopicDescription description, log->DescribeTopic(name));
  EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log->OpenTopic(name));
  return PlannedTopic{.name = name,
                      .topic = topic,
                      .needs_key = description.options.cleanup_policy != CleanupPolicy::kDelete,
                      .is_safe = description.options.durability != Durability::kProcess,
                      .partitions = topic.partitions()};
}

absl::StatusOr<Plan> MakePlan(Log* log, const Topology& topology, const StreamsOptions& options) {
  return Planner(log, topology, options).Run();
}

bool IsOutdated(const Plan& plan, const Log& log, const Topology& topology,
                const StreamsOptions& options) {
  const auto has_grown = [&](int topic) {
    const auto& inputs = plan.inputs[static_cast<std::size_t>(topic)];
    return std::any_of(inputs.begin(), inputs.end(), [](const PlannedTopic& input) {
      return input.topic.partitions() > input.partitions;
    });
  };
  for (const Subtopology& part : plan.parts) {
    if (std::any_of(part.sources.begin(), part.sources.end(), has_grown)) return true;
  }
  if (!HasPatterns(topology)) return false;
  const auto names = log.ListTopics();
  for (std::size_t i = 0; names.ok() && i < topology.topics.size(); ++i) {
    if (!topology.topics[i].is_pattern) continue;
    const std::vector<std::string> now = MatchesOf(topology.topics[i], *names, options);
    const bool is_same =
        std::equal(now.begin(), now.end(), plan.inputs[i].begin(), plan.inputs[i].end(),
                   [](const std::string& name, const auto& input) { return name == input.name; });
    if (!is_same) return true;
  }
  return false;
}

}  // namespace eventlog::inline v1::streams_internal
