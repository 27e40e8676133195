// The broker for tests tagged [as-kafka]: ours, or the one at EVENTLOG_KAFKA_ADDRESS. These tests
// use only the wire protocol, so Apache Kafka must pass them too; apache_kafka_test.sh checks that.
#pragma once

#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "eventlog/kafka_server.h"
#include "eventlog/log.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/data_messages.h"
#include "kafka/protocol/group_messages.h"
#include "support/catch.h"

namespace eventlog::kafka {

// Polls `succeeds` until it returns true. A real cluster applies many changes asynchronously.
template <typename Function>
void Await(const Function& succeeds) {
  const absl::Time deadline = absl::Now() + absl::Seconds(30);
  while (!succeeds()) {
    REQUIRE(absl::Now() < deadline);
    absl::SleepFor(absl::Milliseconds(20));
  }
}

class AnyBroker {
 public:
  AnyBroker() {
    if (const char* const given = std::getenv("EVENTLOG_KAFKA_ADDRESS")) {
      address_ = given;
    } else {
      log_ = *Log::Open({.memory = true});
      server_ = *KafkaServer::Start(*log_);
      address_ = server_.address();
    }
    client_.emplace(address_);
  }

  const std::string& address() const { return address_; }
  Client* client() { return &*client_; }
  template <typename Response, typename Request>
  Response Call(Request request, int16_t version) {
    return client_->Call<Response>(std::move(request), version);
  }
  // Each test must use its own topic names, because topics persist in Apache Kafka between tests.
  void CreateTopic(const std::string& name, int32_t partitions = 1,
                   std::vector<Config> configs = {}) {
    CreateTopicsRequest request;
    request.topics = {{name, partitions, 1, {}, std::move(configs)}};
    request.timeout_ms = 10'000;
    REQUIRE(Call<CreateTopicsResponse>(request, 5).topics.at(0).error_code == ErrorCode::kNone);
    for (int32_t partition = 0; partition < partitions; ++partition) {
      Await([&] { return FindOffset(name, -1, 5, partition).error_code == ErrorCode::kNone; });
    }
  }
  ListOffsetsResponse::Partition FindOffset(const std::string& topic, int64_t timestamp,
                                            int16_t version, int32_t partition = 0,
                                            int32_t leader_epoch = -1) {
    ListOffsetsRequest request;
    request.topics = {{topic, {{partition, leader_epoch, timestamp}}}};
    return Call<ListOffsetsResponse>(request, version).topics.at(0).partitions.at(0);
  }
  // Waits until the coordinators are ready. Call it before group and transaction requests.
  void AwaitCoordinators() {
    if (log_.has_value()) return;  // only Apache Kafka needs time for that
    for (const CoordinatorType type : {CoordinatorType::kGroup, CoordinatorType::kTransaction}) {
      FindCoordinatorRequest request;
      request.key_type = type;
      request.coordinator_keys = {"any"};
      Await([&] {
        const auto response = Call<FindCoordinatorResponse>(request, 4);
        return response.coordinators.at(0).error_code == ErrorCode::kNone;
      });
    }
    OffsetFetchRequest fetch;
    fetch.group_id = "any";
    Await([&] { return Call<OffsetFetchResponse>(fetch, 7).error_code == ErrorCode::kNone; });
    Await([&] { return InitProducer("any").error_code == ErrorCode::kNone; });
  }
  InitProducerIdResponse InitProducer(const std::string& transactional_id) {
    InitProducerIdRequest request;
    request.transactional_id = transactional_id;
    request.transaction_timeout_ms = 60'000;
    return Call<InitProducerIdResponse>(request, 4);
  }

 private:
  std::optional<Log> log_;
  KafkaServer server_;
  std::string address_;
  std::optional<Client> client_;
};

}  // namespace eventlog::kafka
