#include "kafka/topics/topic_admin.h"

#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "engine/topics/topic_manager.h"
#include "kafka/topics/configs.h"
#include "kafka/topics/topic_configs.h"

namespace eventlog::inline v1::kafka {
namespace {

// Returns the codes that Kafka's controller uses. `invalid` is that for this operation's arguments.
ErrorCode Specific(ErrorCode code, ErrorCode invalid) {
  if (code == ErrorCode::kNotLeaderOrFollower) return ErrorCode::kNotController;
  return code == ErrorCode::kInvalidRequest ? invalid : code;
}

std::optional<std::string> MessageOf(const absl::Status& status) {
  if (status.ok()) return std::nullopt;
  return std::string(status.message());
}

std::string KeyOf(const DeleteTopicsRequest::Topic& topic) {
  return topic.name.value_or(std::string(topic.topic_id.view()));
}
template <typename Topic>
const std::string& KeyOf(const Topic& topic) {
  return topic.name;
}

// Calls `change` for each topic. As in Kafka, a topic that the request lists more than once is not
// changed, and has a single error entry in the response.
template <typename Answer, typename Topic, typename Change>
std::vector<Answer> ChangeEach(const std::vector<Topic>& topics, const Change& change) {
  std::map<std::string, int> times;
  for (const Topic& topic : topics) ++times[KeyOf(topic)];
  std::vector<Answer> answers;
  for (const Topic& topic : topics) {
    const int named = std::exchange(times[KeyOf(topic)], 0);
    if (named == 1) answers.push_back(change(topic));
    if (named <= 1) continue;
    Answer& refused = answers.emplace_back();
    refused.name = topic.name;
    refused.error_code = ErrorCode::kInvalidRequest;
    refused.error_message = "the request lists this topic more than once";
  }
  return answers;
}

// Validates an explicit replica assignment, except for its broker ids.
ErrorCode CheckAssignments(const CreateTopicsRequest::Topic& topic, std::string* why) {
  if (topic.num_partitions != -1 || topic.replication_factor != -1) {
    *why =
        "specify either a partition count and replication factor, or a replica assignment, not "
        "both";
    return ErrorCode::kInvalidRequest;
  }
  std::set<int32_t> numbers;
  for (const auto& assignment : topic.assignments) {
    if (!assignment.broker_ids.empty()) numbers.insert(assignment.partition);
  }
  const auto count = static_cast<int32_t>(topic.assignments.size());
  const bool are_all =
      std::ssize(numbers) == count && *numbers.begin() == 0 && *numbers.rbegin() == count - 1;
  if (are_all) return ErrorCode::kNone;
  *why =
      "the replica assignment must list each partition once, starting at 0, with at least one "
      "broker";
  return ErrorCode::kInvalidReplicaAssignment;
}

// The assignments must be valid.
ReplicaRequest ReplicasWantedBy(const CreateTopicsRequest::Topic& topic) {
  ReplicaRequest request = {.factor = topic.replication_factor};
  request.assignment.resize(topic.assignments.size());
  for (const auto& [partition, brokers] : topic.assignments) {
    request.assignment[static_cast<std::size_t>(partition)] = brokers;
  }
  return request;
}

}  // namespace

CreateTopicsResponse TopicAdmin::CreateTopics(const CreateTopicsRequest& request) {
  CreateTopicsResponse response;
  std::vector<internal::TopicManager::NewTopic> wanted;
  response.topics = ChangeEach<CreateTopicsResponse::Topic>(
      request.topics, [&](const auto& topic) { return CheckTopic(topic, &wanted); });
  if (request.validate_only) return response;
  for (const auto& [name, config] : wanted) hooks_->BeforeCreate(std::string(name));
  const auto made = engine_->topic_manager()->CreateTopics(wanted);
  auto next = made.begin();
  for (CreateTopicsResponse::Topic& answer : response.topics) {
    if (answer.error_code != ErrorCode::kNone) continue;
    const auto& topic = *next++;
    if (topic.ok()) {
      answer.topic_id = topics_->IdOf(**topic);
      continue;
    }
    CreateTopicsResponse::Topic refused;
    refused.name = std::move(answer.name);
    refused.error_code = Specific(CodeOf(topic.status()), ErrorCode::kInvalidConfig);
    refused.error_message = MessageOf(topic.status());
    answer = std::move(refused);
  }
  return response;
}

CreateTopicsResponse::Topic TopicAdmin::CheckTopic(
    const CreateTopicsRequest::Topic& wanted, std::vector<internal::TopicManager::NewTopic>* good) {
  CreateTopicsResponse::Topic answer;
  answer.name = wanted.name;
  const auto fail = [&](ErrorCode code, std::optional<std::string> why) {
    answer.error_code = code;
    answer.error_message = std::move(why);
    return answer;
  };
  const auto assigned = static_cast<int32_t>(wanted.assignments.size());
  std::string why;
  const ErrorCode placed = assigned == 0 ? ErrorCode::kNone : CheckAssignments(wanted, &why);
  if (placed != ErrorCode::kNone) return fail(placed, why);
  TopicOptions options = settings_->topic_defaults();
  int32_t partitions = assigned > 0 ? assigned : wanted.num_partitions;
  if (partitions == -1) partitions = options.partitions;
  if (partitions <= 0)
    return fail(ErrorCode::kInvalidPartitions, "the partition count must be at least 1");
  if (assigned == 0 && wanted.replication_factor != -1 && wanted.replication_factor < 1) {
    return fail(ErrorCode::kInvalidReplicationFactor, "the replication factor must be at least 1");
  }
  for (const Config& config : wanted.configs) {
    if (!config.value.has_value()) {
      return fail(ErrorCode::kInvalidConfig, config.name + " needs a value");
    }
  }
  const absl::Status status = OverrideTopicConfigs(wanted.configs, &options);
  if (!status.ok()) return fail(ErrorCode::kInvalidConfig, MessageOf(status));
  options.partitions = partitions;
  const absl::Status placeable = brokers_->topology()->Request(ReplicasWantedBy(wanted), &options);
  if (!placeable.ok()) {
    return fail(
        assigned > 0 ? ErrorCode::kInvalidReplicaAssignment : ErrorCode::kInvalidReplicationFactor,
        MessageOf(placeable));
  }
  const absl::StatusOr<internal::TopicConfig> config = internal::ConfigFromOptions(options);
  if (!config.ok()) return fail(ErrorCode::kInvalidConfig, MessageOf(config.status()));
  const absl::Status name = internal::CheckUserTopicName(wanted.name);
  if (!name.ok()) return fail(CodeOf(name), MessageOf(name));
  if (topics_->ByName(wanted.name).topic != nullptr && !hooks_->IsPlaceholder(wanted.name)) {
    return fail(ErrorCode::kTopicAlreadyExists, "topic " + wanted.name + " already exists");
  }
  good->emplace_back(wanted.name, *config);
  answer.num_partitions = partitions;
  answer.replication_factor = static_cast<int16_t>(brokers_->FactorOf(*config));
  answer.configs.emplace();
  for (auto& entry : DescribeTopicConfigs(wanted.name, *config)) {
    answer.configs->push_back({std::move(entry.name), std::move(entry.value), entry.read_only,
                               static_cast<int8_t>(entry.source), entry.is_sensitive});
  }
  return answer;
}

DeleteTopicsResponse TopicAdmin::DeleteTopics(const DeleteTopicsRequest& request) {
  DeleteTopicsResponse response;
  std::vector<DeleteTopicsRequest::Topic> topics = request.topics;
  for (const std::string& name : request.topic_names) topics.push_back({name, {}});
  response.results = ChangeEach<DeleteTopicsResponse::Result>(
      topics, [this](const auto& topic) { return DeleteTopic(topic); });
  return response;
}

DeleteTopicsResponse::Result TopicAdmin::DeleteTopic(const DeleteTopicsRequest::Topic& wanted) {
  DeleteTopicsResponse::Result result;
  const TopicFinder::Found found =
      wanted.name.has_value() ? topics_->ByName(*wanted.name) : topics_->ById(wanted.topic_id);
  result.name = wanted.name;
  result.topic_id = wanted.topic_id;
  const bool is_allowed = settings_->IsOn("delete.topic.enable");
  result.error_code = is_allowed ? found.error_code : ErrorCode::kTopicDeletionDisabled;
  if (result.error_code != ErrorCode::kNone) return result;
  result.name = *found.topic->name();
  result.topic_id = topics_->IdOf(*found.topic);
  const absl::Status status =
      engine_->Mutate([&](auto& mutations) { return mutations.DeleteTopic(*found.topic->name()); });
  result.error_code = Specific(CodeOf(status), ErrorCode::kInvalidRequest);
  result.error_message = MessageOf(status);
  return result;
}

CreatePartitionsResponse TopicAdmin::CreatePartitions(const CreatePartitionsRequest& request) {
  CreatePartitionsResponse response;
  response.results = ChangeEach<CreatePartitionsResponse::Result>(
      request.topics,
      [&](const auto& topic) { return AddPartitions(topic, request.validate_only); });
  return response;
}

CreatePartitionsResponse::Result TopicAdmin::AddPartitions(
    const CreatePartitionsRequest::Topic& wanted, bool validate_only) {
  CreatePartitionsResponse::Result result;
  result.name = wanted.name;
  const TopicFinder::Found found = topics_->ByName(wanted.name);
  result.error_code = found.error_code;
  if (found.topic == nullptr) return result;
  const auto has = static_cast<int32_t>(found.topic->partitions().size());
  if (wanted.count <= has) {
    result.error_code = ErrorCode::kInvalidPartitions;
    result.error_message =
        "the new partition count must be greater than the current count of " + std::to_string(has);
    return result;
  }
  TopicOptions options = {.partitions = wanted.count};
  if (wanted.assignments.has_value()) {
    result.error_message = MessageOf(ExtendAssignment(*found.topic, *wanted.assignments, &options));
    if (result.error_message.has_value()) result.error_code = ErrorCode::kInvalidReplicaAssignment;
  }
  if (validate_only || result.error_code != ErrorCode::kNone) return result;
  const absl::Status status =
      engine_->topic_manager()->AlterTopic(wanted.name, options, {.force = true});  // as Kafka does
  result.error_code = Specific(CodeOf(status), ErrorCode::kInvalidPartitions);
  result.error_message = MessageOf(status);
  return result;
}

absl::Status TopicAdmin::ExtendAssignment(
    const internal::TopicState& topic, const std::vector<CreatePartitionsRequest::Assignment>& more,
    TopicOptions* options) const {
  ReplicaRequest request;
  for (int32_t i = 0; i < std::ssize(topic.partitions()); ++i) {
    request.assignment.push_back(brokers_->topology()->ReplicasOf(topic, i).all);
  }
  for (const auto& added : more) request.assignment.push_back(added.broker_ids);
  if (std::ssize(request.assignment) == options->partitions) {
    return brokers_->topology()->Request(request, options);
  }
  return absl::InvalidArgumentError(
      "the replica assignment must have one entry for each new partition");
}

}  // namespace eventlog::inline v1::kafka
