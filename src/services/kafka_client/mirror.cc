#include <utility>

#include "eventlog/kafka_mirror.h"
#include "eventlog/status_macros.h"
#include "kafka_client/kafka_cluster.h"
#include "kafka_client/mirror_task.h"
#include "kafka_client/mirrored_topic.h"

namespace eventlog::inline v1 {
namespace {

// Maximum number of records per Kafka transaction. It is large because each transaction takes about
// 50 ms regardless of its size.
constexpr int32_t kMaxRecords = 20'000;

}  // namespace

struct KafkaMirror::State {
  std::shared_ptr<kafka_client::MirroredGroups> groups;
  std::shared_ptr<kafka_client::RetentionWatch> retention;
  Connector connector;
};

absl::StatusOr<KafkaMirror> KafkaMirror::Start(Log& log, const KafkaMirrorOptions& options) {
  EVENTLOG_RETURN_IF_ERROR(log.ListTopics().status());  // fails if the log is closed
  auto state = std::make_unique<State>();
  state->groups = std::make_shared<kafka_client::MirroredGroups>(log, options.name, options.groups);
  state->retention = std::make_shared<kafka_client::RetentionWatch>(log);
  const auto skipped = std::make_shared<kafka_client::SkippedTopics>(log.options().clock);
  EVENTLOG_ASSIGN_OR_RETURN(
      state->connector,
      Connector::Start(
          log,
          std::make_unique<kafka_client::MirrorTask>(log, options, state->groups, state->retention,
                                                     skipped),
          {.name = options.name,
           .topics = options.topics,
           .transform = [skipped](Record& record) { return !skipped->Contains(record.topic); },
           .max_poll_records = kMaxRecords,
           .standby = options.standby}));
  KafkaMirror mirror;
  mirror.state_ = std::move(state);
  return mirror;
}

absl::StatusOr<std::vector<std::string>> KafkaMirror::FindObstacles(
    Log& log, const KafkaMirrorOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto client,
                            kafka_client::Client::Open(RD_KAFKA_PRODUCER, options.kafka, {}));
  EVENTLOG_RETURN_IF_ERROR(client.AwaitClusterId().status());
  EVENTLOG_ASSIGN_OR_RETURN(auto remote, kafka_client::CountPartitions(client));
  EVENTLOG_ASSIGN_OR_RETURN(const auto topics, kafka_client::TopicsOf(log, options.topics));
  std::vector<std::string> missing;
  for (const TopicDescription& topic : topics) {
    if (remote[topic.name] == 0) missing.push_back(topic.name);
  }
  std::vector<std::string> all = kafka_client::FindCollisions(missing);
  if (remote[kafka_client::PositionsTopicName(options.name)] == 0) {
    const auto creates = kafka_client::CreateTopic(
        client, kafka_client::PositionsTopic(options.name, options.replication_factor),
        /*only_check=*/true);
    if (!creates.ok()) all.emplace_back(creates.status().message());
  }
  for (const TopicDescription& topic : topics) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto some,
                              kafka_client::FindObstacles(client, log, topic, remote[topic.name],
                                                          options.replication_factor));
    all.insert(all.end(), some.begin(), some.end());
  }
  return all;
}

KafkaMirror::KafkaMirror() = default;
KafkaMirror::~KafkaMirror() = default;
KafkaMirror::KafkaMirror(KafkaMirror&&) noexcept = default;
KafkaMirror& KafkaMirror::operator=(KafkaMirror&&) noexcept = default;

KafkaMirrorDescription KafkaMirror::Describe() const {
  if (state_ == nullptr) return {};
  return {.connector = state_->connector.Describe(),
          .groups_left = state_->groups->Skipped(),
          .expiring = state_->retention->Expiring(),
          .deleted_there = state_->retention->RemoteDeletions()};
}

absl::Status KafkaMirror::CatchUp(absl::Duration timeout) {
  return state_ == nullptr ? Connector().CatchUp(timeout) : state_->connector.CatchUp(timeout);
}

absl::Status KafkaMirror::Close() {
  return state_ == nullptr ? absl::OkStatus() : state_->connector.Close();
}

}  // namespace eventlog::inline v1
