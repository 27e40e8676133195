// A member of a share group, for tests.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "components/kafka/any_broker.h"
#include "components/kafka/client.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/share_messages.h"

namespace eventlog::kafka {

class ShareClient {
 public:
  using Acknowledgements = std::vector<AcknowledgementBatch>;

  // Joins the group and reads partition 0 of the topic.
  ShareClient(const std::string& address, std::string group, std::string member,
              const std::string& topic)
      : client_(address), group_(std::move(group)), member_(std::move(member)) {
    auto joined = SendHeartbeat(0, {{topic}});
    const auto has_topic = [&joined] {
      return joined.assignment.has_value() && !joined.assignment->topic_partitions.empty();
    };
    Await([&] {
      if (!has_topic()) joined = SendHeartbeat(joined.member_epoch);
      REQUIRE(joined.error_code == ErrorCode::kNone);
      return has_topic();
    });
    topic_id_ = joined.assignment->topic_partitions.at(0).topic_id;
  }

  Client* client() { return &client_; }
  const Uuid& topic_id() const { return topic_id_; }
  ShareGroupHeartbeatResponse SendHeartbeat(
      int32_t epoch, std::optional<std::vector<std::string>> topics = std::nullopt) {
    ShareGroupHeartbeatRequest request;
    request.group_id = group_;
    request.member_id = member_;
    request.member_epoch = epoch;
    request.subscribed_topic_names = std::move(topics);
    return client_.Call<ShareGroupHeartbeatResponse>(request, 1);
  }

  ShareFetchRequest FetchRequest(int32_t max_records, int32_t max_wait_ms,
                                 const Acknowledgements& acknowledgements = {}) {
    ShareFetchRequest request;
    request.group_id = group_;
    request.member_id = member_;
    request.share_session_epoch = epoch_;
    request.max_wait_ms = max_wait_ms;
    request.min_bytes = 1;
    request.max_bytes = 1 << 20;
    request.max_records = max_records;
    request.topics = {{{}, topic_id_, {{0, acknowledgements}}}};
    return request;
  }
  void SendFetch(int32_t max_records, int32_t max_wait_ms) {
    client_.Send(FetchRequest(max_records, max_wait_ms), 2);
    ++epoch_;
  }
  ShareFetchResponse::Partition ReceiveFetch() {
    return Only(client_.Receive<ShareFetchResponse>(api::kShareFetch, 2));
  }
  ShareFetchResponse::Partition Fetch(int32_t max_records, int32_t max_wait_ms = 0,
                                      const Acknowledgements& acknowledgements = {}) {
    return Fetch(FetchRequest(max_records, max_wait_ms, acknowledgements));
  }
  ShareFetchResponse::Partition Fetch(const ShareFetchRequest& request) {
    ++epoch_;
    return Only(client_.Call<ShareFetchResponse>(request, 2));
  }
  // Fetches records and returns the acquired offsets.
  std::vector<int64_t> Take(int32_t max_records, int32_t max_wait_ms = 0) {
    std::vector<int64_t> offsets;
    for (const auto& range : Fetch(max_records, max_wait_ms).acquired_records) {
      for (int64_t at = range.first_offset; at <= range.last_offset; ++at) offsets.push_back(at);
    }
    return offsets;
  }

  ShareAcknowledgeResponse AcknowledgeAt(int32_t epoch, const Acknowledgements& acknowledgements,
                                         bool renews = false) {
    ShareAcknowledgeRequest request;
    request.group_id = group_;
    request.member_id = member_;
    request.share_session_epoch = epoch;
    request.is_renew_ack = renews;
    if (!acknowledgements.empty()) {
      request.topics = {{{}, topic_id_, {{0, acknowledgements}}}};
    }
    return client_.Call<ShareAcknowledgeResponse>(request, 2);
  }
  // Acknowledges records and returns the partition's error code.
  ErrorCode Acknowledge(const Acknowledgements& acknowledgements, bool renews = false) {
    const auto response = AcknowledgeAt(epoch_++, acknowledgements, renews);
    CHECK(response.error_code == ErrorCode::kNone);
    REQUIRE(response.topics.size() == 1);
    return response.topics[0].partitions.at(0).error_code;
  }
  ErrorCode Acknowledge(int64_t offset, AcknowledgeType type) {
    return Acknowledge({{offset, offset, {type}}}, type == AcknowledgeType::kRenew);
  }
  int32_t epoch() const { return epoch_; }

 private:
  static ShareFetchResponse::Partition Only(const ShareFetchResponse& response) {
    CHECK(response.error_code == ErrorCode::kNone);
    return response.topics.empty() ? ShareFetchResponse::Partition()
                                   : response.topics[0].partitions.at(0);
  }

  Client client_;
  const std::string group_;
  const std::string member_;
  Uuid topic_id_ = {};
  int32_t epoch_ = 0;  // session epoch of the next request
};

}  // namespace eventlog::kafka
