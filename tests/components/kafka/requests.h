// Helpers that build common requests and extract data from responses.
#pragma once

#include <string>
#include <vector>

#include "components/kafka/client.h"
#include "format/record.h"
#include "format/record_views.h"
#include "kafka/protocol/batch.h"
#include "kafka/protocol/data_messages.h"
#include "support/catch.h"

namespace eventlog::kafka {

// Returns a batch as a client sends it. Sequence −1 means a non-idempotent producer. Transactional
// records have the key "k".
inline std::string BatchOf(const std::vector<std::string>& values, int64_t producer_id = -1,
                           int32_t sequence = -1, int16_t epoch = 0, bool transactional = false) {
  std::string records;
  for (std::size_t i = 0; i < values.size(); ++i) {
    std::string record(values[i].size() + 64, '\0');
    ProducerRecord value = {.value = values[i]};
    if (transactional) value.key = "k";
    const char* const end =
        internal::EncodeRecord(record.data(), value, 0, static_cast<int32_t>(i));
    records.append(std::string_view(record.data(), static_cast<std::size_t>(end - record.data())));
  }
  internal::StoredBatch stored;
  stored.header.base_timestamp_ms = stored.header.max_timestamp_ms = 1'700'000'000'000;
  stored.header.record_count = static_cast<int32_t>(values.size());
  stored.header.last_offset_delta = stored.header.record_count - 1;
  stored.header.writer = {producer_id, producer_id < 0 ? int16_t{-1} : epoch};
  if (transactional) stored.header.attributes = internal::kTransactional;
  stored.header.base_sequence = sequence;
  stored.records = records;
  std::string batch;
  AppendBatch(stored, &batch);
  return batch;
}

inline ProduceRequest ProduceTo(const std::string& topic, const std::string& batch) {
  ProduceRequest request;
  request.acks = -1;
  request.topics = {{topic, {}, {{0, BytesInFrame{batch}}}}};
  return request;
}

inline ProduceResponse::Partition Produce(Client* client, const std::string& topic,
                                          const std::string& batch) {
  const auto response = client->Call<ProduceResponse>(ProduceTo(topic, batch), 9);
  REQUIRE(response.topics.size() == 1);
  REQUIRE(response.topics[0].partitions.size() == 1);
  return response.topics[0].partitions[0];
}

inline FetchRequest FetchFrom(const std::string& topic, int64_t offset, int32_t max_wait_ms) {
  FetchRequest request;
  request.max_wait_ms = max_wait_ms;
  request.min_bytes = 1;
  request.max_bytes = 1 << 20;
  FetchRequest::Partition partition;
  partition.fetch_offset = offset;
  partition.max_bytes = 1 << 20;
  request.topics = {{topic, {}, {partition}}};
  return request;
}

inline std::string ValuesOf(const FetchResponse& response) {
  std::string values;
  const std::string all = response.topics.at(0).partitions.at(0).records.Join();
  std::string_view bytes = all;
  constexpr std::size_t kHead = 12;
  while (bytes.size() > kHead) {
    int32_t length = 0;
    Decoder(bytes.substr(8), 0, false)(length);
    std::string one(bytes.substr(0, kHead + static_cast<std::size_t>(length)));
    std::fill(one.begin(), one.begin() + 8, '\0');  // producers send base offset 0
    ClientBatch batch;
    std::string why;
    REQUIRE(DecodeClientBatch(one, 1 << 20, 0, &batch, &why) == ErrorCode::kNone);
    for (const ProducerRecord& record :
         internal::ToProducerRecords(batch.records, batch.header.base_timestamp_ms)) {
      values += std::string(record.value.view()) + " ";
    }
    bytes.remove_prefix(one.size());
  }
  return values;
}

}  // namespace eventlog::kafka
