// Kafka workloads that send their requests themselves. The librdkafka of Debian has no share
// consumer, and does not report why it could not create a topic.
#include <librdkafka/rdkafka.h>

#include <optional>
#include <string>
#include <vector>

#include "components/kafka/connection.h"
#include "fmt/format.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/share_messages.h"
#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

// Formats an error like the other Kafka workloads.
template <typename Response>
absl::Status ErrorIn(const Response& response) {
  if (response.error_code == kafka::ErrorCode::kNone) return absl::OkStatus();
  return absl::UnavailableError(
      fmt::format("{}: in a response",
                  rd_kafka_err2name(static_cast<rd_kafka_resp_err_t>(response.error_code))));
}

// Creates a topic as a producer does, and deletes it again.
class KafkaTopics final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override { return absl::OkStatus(); }
  absl::Status Change() override {
    EVENTLOG_ASSIGN_OR_RETURN(const std::string address, member_.KafkaAddress());
    kafka::TestConnection connection(address);
    const std::string name = fmt::format("kafka.created-{}", rng_.Next());
    const auto created = connection.TryCall<kafka::MetadataResponse>(
        kafka::MetadataRequest{.topics = {{{.name = name}}}}, 9);
    if (!created.has_value()) return absl::UnavailableError("the server has disconnected");
    EVENTLOG_RETURN_IF_ERROR(ErrorIn(created->topics.at(0)));
    EVENTLOG_RETURN_IF_ERROR(CheckExists(name, true));
    const auto deleted = connection.TryCall<kafka::DeleteTopicsResponse>(
        kafka::DeleteTopicsRequest{.topic_names = {name}}, 4);
    if (!deleted.has_value()) return absl::UnavailableError("the server has disconnected");
    EVENTLOG_RETURN_IF_ERROR(ErrorIn(deleted->results.at(0)));
    ++topics_;
    return CheckExists(name, false);
  }
  absl::StatusOr<int64_t> Check() override { return topics_; }

 private:
  absl::Status CheckExists(const std::string& name, bool exists) {
    if (!is_current()) return absl::OkStatus();
    const absl::Status found = log_.DescribeTopic(name).status();
    if (!found.ok() && !absl::IsNotFound(found)) return found;
    if (found.ok() == exists) return absl::OkStatus();
    return Violation(fmt::format("{} was not {}", name, exists ? "created" : "deleted"));
  }

  int64_t topics_ = 0;
};

// An offset below the group's start offset is finished, and must never be delivered again.
class KafkaShareGroups final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    facts_.series[1].lanes = 1;
    return OpenTopic("kafka.jobs", &topic_, {.partitions = 1});
  }
  absl::Status Change() override {
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, topic_));
    if (member_.mode() == Mode::kFollower) return CheckRedirection();
    if (!connection_.has_value()) {
      EVENTLOG_ASSIGN_OR_RETURN(const std::string address, member_.KafkaAddress());
      connection_.emplace(address);
      member_epoch_ = session_epoch_ = 0;
    }
    absl::Status status = Heartbeat();
    if (status.ok()) status = FetchAndAccept();
    if (!status.ok()) connection_.reset();
    return status;
  }
  absl::StatusOr<int64_t> Check() override {
    const int64_t least = is_current() ? finished_.load() : 0;
    EVENTLOG_ASSIGN_OR_RETURN(const auto offsets, log_.CommittedOffsets(kGroup));
    const int64_t start = offsets.empty() ? 0 : offsets[0].offset;
    if (start >= least) return start;
    return Violation(fmt::format("the group starts at {}, but had finished {}", start, least));
  }

 private:
  static constexpr char kGroup[] = "share-group";

  template <typename Response, typename Request>
  absl::StatusOr<Response> Call(Request request) {
    request.group_id = kGroup;
    request.member_id = "member";
    const std::optional<Response> response = connection_->TryCall<Response>(request, 1);
    if (!response.has_value()) return absl::UnavailableError("the server has disconnected");
    // Clients retry an error of the whole response without reporting it, so it matches no cell.
    if (!ErrorIn(*response).ok()) return absl::UnavailableError("the request has failed");
    return *response;
  }

  // A client would continue at the leader's server, where that process's workload runs.
  absl::Status CheckRedirection() {
    connection_.reset();
    EVENTLOG_ASSIGN_OR_RETURN(const std::string address, member_.KafkaAddress());
    kafka::TestConnection connection(address);
    const auto heartbeat = connection.TryCall<kafka::ShareGroupHeartbeatResponse>(
        kafka::ShareGroupHeartbeatRequest{.group_id = kGroup, .member_id = "member"}, 1);
    if (!heartbeat.has_value()) return absl::UnavailableError("the server has disconnected");
    const auto found = connection.TryCall<kafka::FindCoordinatorResponse>(
        kafka::FindCoordinatorRequest{.coordinator_keys = {kGroup}}, 4);
    if (!found.has_value()) return absl::UnavailableError("the server has disconnected");
    const auto& coordinator = found->coordinators.at(0);
    EVENTLOG_RETURN_IF_ERROR(ErrorIn(coordinator));
    const bool is_redirected = heartbeat->error_code == kafka::ErrorCode::kNotCoordinator &&
                               fmt::format("{}:{}", coordinator.host, coordinator.port) != address;
    return is_redirected ? absl::OkStatus() : absl::UnavailableError("it was not redirected");
  }

  absl::Status Heartbeat() {
    kafka::ShareGroupHeartbeatRequest request = {.member_epoch = member_epoch_};
    if (member_epoch_ == 0) request.subscribed_topic_names = {{"kafka.jobs"}};
    EVENTLOG_ASSIGN_OR_RETURN(const auto response,
                              Call<kafka::ShareGroupHeartbeatResponse>(request));
    member_epoch_ = response.member_epoch;
    if (response.assignment.has_value() && !response.assignment->topic_partitions.empty()) {
      topic_id_ = response.assignment->topic_partitions[0].topic_id;
    }
    return absl::OkStatus();
  }

  absl::Status FetchAndAccept() {
    const int64_t finished = is_current() ? finished_.load() : 0;
    EVENTLOG_ASSIGN_OR_RETURN(
        const auto fetched, Call<kafka::ShareFetchResponse>(
                                kafka::ShareFetchRequest{.share_session_epoch = session_epoch_++,
                                                         .max_bytes = 1 << 20,
                                                         .max_records = 16,
                                                         .topics = {{{}, topic_id_, {{0, {}}}}}}));
    if (fetched.topics.empty()) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(ErrorIn(fetched.topics[0].partitions.at(0)));
    std::vector<kafka::AcknowledgementBatch> accepted;
    for (const auto& range : fetched.topics[0].partitions[0].acquired_records) {
      if (range.first_offset < finished) {
        return Violation(fmt::format("accepted offset {} was delivered again", range.first_offset));
      }
      accepted.push_back(
          {range.first_offset, range.last_offset, {kafka::AcknowledgeType::kAccept}});
    }
    if (accepted.empty()) return absl::OkStatus();
    EVENTLOG_ASSIGN_OR_RETURN(const auto response,
                              Call<kafka::ShareAcknowledgeResponse>(kafka::ShareAcknowledgeRequest{
                                  .share_session_epoch = session_epoch_++,
                                  .topics = {{{}, topic_id_, {{0, accepted}}}}}));
    EVENTLOG_RETURN_IF_ERROR(ErrorIn(response.topics.at(0).partitions.at(0)));
    EVENTLOG_ASSIGN_OR_RETURN(const int64_t start, Check());
    RaiseTo(&finished_, start);
    return absl::OkStatus();
  }

  Topic topic_;
  SeriesWriter writer_{&facts_.series[0]};
  std::atomic<int64_t>& finished_ = facts_.series[1].acknowledged[0];
  std::optional<kafka::TestConnection> connection_;
  kafka::Uuid topic_id_ = {};
  int32_t member_epoch_ = 0;
  int32_t session_epoch_ = 0;
};

}  // namespace

std::unique_ptr<Workload> NewKafkaRequestWorkload(const WorkloadRequest& request) {
  if (request.feature == "Kafka topic creation") return request.New<KafkaTopics>();
  if (request.feature == "Kafka share groups") return request.New<KafkaShareGroups>();
  return nullptr;
}

}  // namespace eventlog::test::modes
