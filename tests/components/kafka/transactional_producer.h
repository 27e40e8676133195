// A Kafka producer for the tests of transactions.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "components/kafka/client.h"
#include "components/kafka/requests.h"
#include "kafka/protocol/transaction_messages.h"
#include "support/catch.h"

namespace eventlog::kafka {

inline constexpr int16_t kEndTxnVersion = 5;

// A transactional producer with its own connection, which behaves like librdkafka and Java clients.
class TransactionalProducer {
 public:
  TransactionalProducer(const std::string& address, std::string id)
      : client_(address), id_(std::move(id)) {
    CHECK(Init() == ErrorCode::kNone);
  }

  ErrorCode Init() {
    InitProducerIdRequest request;
    request.transactional_id = id_;
    request.transaction_timeout_ms = 60'000;
    const auto response = client_.Call<InitProducerIdResponse>(request, 4);
    producer_ = {response.producer_id, response.producer_epoch};
    sequence_ = 0;
    return response.error_code;
  }
  ErrorCode Send(const std::string& topic, const std::string& value) {
    const std::string batch = BatchOf({value}, producer_.producer_id, sequence_,
                                      producer_.producer_epoch, /*transactional=*/true);
    ProduceRequest request = ProduceTo(topic, batch);
    request.transactional_id = id_;
    const auto response = client_.Call<ProduceResponse>(request, 12);
    const ErrorCode code = response.topics.at(0).partitions.at(0).error_code;
    if (code == ErrorCode::kNone) ++sequence_;
    return code;
  }
  ErrorCode SendOffset(const std::string& group, const std::string& topic, int64_t offset,
                       int32_t leader_epoch = -1, int16_t version = 5) {
    TxnOffsetCommitRequest request;
    request.transactional_id = id_;
    request.group_id = group;
    request.producer_id = producer_.producer_id;
    request.producer_epoch = producer_.producer_epoch;
    auto& committed = request.topics.emplace_back();
    committed.name = topic;
    committed.partitions.push_back({0, offset, leader_epoch, ""});
    const auto response = client_.Call<TxnOffsetCommitResponse>(request, version);
    return response.topics.at(0).partitions.at(0).error_code;
  }
  // If `receives_response` is false, simulates a lost response.
  ErrorCode End(bool commits, bool receives_response = true) {
    const EndTxnRequest request = {id_, producer_.producer_id, producer_.producer_epoch, commits};
    const auto response = client_.Call<EndTxnResponse>(request, kEndTxnVersion);
    if (response.error_code != ErrorCode::kNone || !receives_response) return response.error_code;
    producer_ = {response.producer_id, response.producer_epoch};
    sequence_ = 0;
    return ErrorCode::kNone;
  }
  Client* client() { return &client_; }
  const internal::WriterIdentity& producer() const { return producer_; }

 private:
  Client client_;
  const std::string id_;
  internal::WriterIdentity producer_;
  int32_t sequence_ = 0;
};

}  // namespace eventlog::kafka
