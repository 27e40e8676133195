// A consumer for the tests of resets and waits, which sends each request only when the test says
// so.
#pragma once

#include <string>
#include <utility>

#include "components/kafka/ask.h"
#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "eventlog/testing/test_broker.h"
#include "kafka/protocol/group_messages.h"
#include "support/catch.h"

namespace eventlog::kafka {

inline JoinGroupRequest JoinRequest(const std::string& topic, const std::string& member_id = "") {
  using std::string_literals::operator""s;
  const std::string version_and_topic =
      "\0\0"s + "\0\0\0\1"s + '\0' + static_cast<char>(topic.size()) + topic;
  JoinGroupRequest join;
  join.group_id = "g";
  join.session_timeout_ms = join.rebalance_timeout_ms = 60'000;
  join.member_id = member_id;
  join.protocol_type = "consumer";
  join.protocols = {{"range", {version_and_topic}}};
  return join;
}

// A member of the group "g" that subscribes to one topic with the classic protocol. It assigns
// itself the first `partitions` partitions. Like real clients, it fetches on a second connection.
class Application {
 public:
  explicit Application(const TestBroker& broker, int32_t partitions = 1, std::string topic = "t")
      : coordinator_(broker.address()),
        leader_(broker.address()),
        partitions_(partitions),
        topic_(std::move(topic)) {
    Join();
  }

  // The group must have no other member.
  void Join(bool keeps_id = false) {
    if (!joined_.member_id.empty()) Heartbeat();  // which tells it about a reset
    JoinWithoutHeartbeat(keeps_id);
  }
  void JoinWithoutHeartbeat(bool keeps_id = false) {
    using std::string_literals::operator""s;
    const JoinGroupRequest join = JoinRequest(topic_, keeps_id ? joined_.member_id : "");
    const std::string& version_and_topic = join.protocols.at(0).metadata.bytes;
    joined_ = coordinator_.Call<JoinGroupResponse>(join, 3);
    REQUIRE(joined_.error_code == ErrorCode::kNone);
    std::string assignment = version_and_topic + "\0\0\0"s + static_cast<char>(partitions_);
    for (int32_t i = 0; i < partitions_; ++i) assignment += "\0\0\0"s + static_cast<char>(i);
    auto sync = AsMember<SyncGroupRequest>();
    sync.assignments = {{joined_.member_id, {assignment}}};
    REQUIRE(coordinator_.Call<SyncGroupResponse>(sync, 1).error_code == ErrorCode::kNone);
  }
  void Subscribe(std::string topic) {
    topic_ = std::move(topic);
    Join(/*keeps_id=*/true);
  }
  Client& coordinator() { return coordinator_; }
  Client& leader() { return leader_; }
  ErrorCode Leave(int16_t version = 1) {
    const LeaveGroupRequest leave = {"g", joined_.member_id, {{joined_.member_id}}};
    const auto response = coordinator_.Call<LeaveGroupResponse>(leave, version);
    return version < 3 ? response.error_code : response.members.at(0).error_code;
  }
  ErrorCode Heartbeat() {
    return coordinator_.Call<HeartbeatResponse>(AsMember<HeartbeatRequest>(), 1).error_code;
  }
  int64_t CommittedOffset() {
    OffsetFetchRequest request;
    request.group_id = "g";
    request.topics.emplace().push_back({topic_, {}, {0}});
    const auto response = coordinator_.Call<OffsetFetchResponse>(request, 5);
    return response.topics.at(0).partitions.at(0).committed_offset;
  }
  ErrorCode Commit(int64_t offset, bool as_member = true) {
    auto commit = as_member ? AsMember<OffsetCommitRequest>() : OffsetCommitRequest();
    commit.group_id = "g";
    commit.topics = {{topic_, {}, {{.committed_offset = offset}}}};
    const auto response = coordinator_.Call<OffsetCommitResponse>(commit, 8);
    return response.topics.at(0).partitions.at(0).error_code;
  }
  std::string Read() { return ValuesOf(leader_.Call<FetchResponse>(FetchFrom(topic_, 0, 0), 11)); }
  // Returns whether the broker has read the partition. Otherwise it must respond without an error.
  bool Fetch(int32_t partition, int64_t offset, Client* connection = nullptr) {
    FetchRequest request = FetchFrom(topic_, offset, 0);
    request.topics.at(0).partitions.at(0).index = partition;
    const auto response = (connection ? connection : &leader_)->Call<FetchResponse>(request, 11);
    CHECK(response.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
    return response.topics.at(0).partitions.at(0).high_watermark >= 0;
  }
  void Resume(int32_t partition) {
    Join();
    CHECK(CommittedOffset() == 0);
    while (!Fetch(partition, 0)) absl::SleepFor(absl::Milliseconds(1));
  }

 private:
  template <typename Request>
  Request AsMember() const {
    Request request;
    request.group_id = "g";
    request.generation_id = joined_.generation_id;
    request.member_id = joined_.member_id;
    return request;
  }

  Client coordinator_;
  Client leader_;
  const int32_t partitions_;
  std::string topic_;
  JoinGroupResponse joined_;
};

// Returns the reason why the wait for the group "g" times out.
inline std::string WhyNot(const TestBroker& broker, const std::string& what,
                          const std::string& more = "") {
  const std::string body = R"({"group": "g", "timeout_ms": 0)" + more + "}";
  return Ask(broker, "POST /wait/" + what, body, 408).value("error", "");
}

inline void CheckMet(const TestBroker& broker, const std::string& what) {
  Ask(broker, "POST /wait/" + what, R"({"group": "g", "timeout_ms": 0})");
}

}  // namespace eventlog::kafka
