#include "workloads/kafka_load.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "eventlog/clock.h"
#include "format/record.h"
#include "harness/measure.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/batch.h"
#include "kafka/protocol/data_messages.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int16_t kProduceVersion = 7;
constexpr int16_t kFetchVersion = 11;
constexpr int16_t kCreateTopicsVersion = 4;
constexpr int32_t kTimeoutMs = 30'000;

template <typename Request>
std::string Encoded(Request request, int16_t version) {
  std::string frame;
  int16_t key = Request::kApi.key;
  int32_t correlation_id = 0;
  std::string client = "bench";
  kafka::Encoder encoder(&frame, version, /*flexible=*/false);
  encoder(key, version, correlation_id, client, request);
  return frame;
}

// The result may contain views of `frame`.
template <typename Response>
Response Decoded(std::string_view frame, int16_t version) {
  kafka::Decoder decoder(frame, version, /*flexible=*/false);
  int32_t correlation_id = 0;
  Response response;
  decoder(correlation_id, response);
  Check(decoder.ok() && !response.topics.empty(), "malformed Kafka response");
  return response;
}

void Receive(const FrameSocket& socket, std::string* answer) {
  Check(socket.Receive(answer), "the server closed the connection");
}

template <typename OnAnswer>
std::size_t Pipeline(const FrameSocket& socket, const std::string& frame, int64_t count,
                     int64_t in_flight, const OnAnswer& on_answer) {
  std::string answer;
  for (int64_t sent = 0; sent < count + in_flight; ++sent) {
    if (sent >= in_flight) {
      Receive(socket, &answer);
      on_answer(answer);
    }
    if (sent < count) socket.Send(frame);
  }
  return answer.size();
}

bool IsAccepted(std::string_view answer) {
  const auto response = Decoded<kafka::ProduceResponse>(answer, kProduceVersion);
  return response.topics[0].partitions.at(0).error_code == kafka::ErrorCode::kNone;
}

// Returns the offset after the last complete batch, or 0. Apache Kafka truncates the last batch of
// a full response.
int64_t EndOf(std::string_view batches) {
  constexpr std::size_t kHeadBytes = 12;  // not included in the batch length
  int64_t end = 0;
  while (!batches.empty()) {
    int64_t base_offset = 0;
    int32_t length = 0;
    int32_t leader_epoch = 0;
    int8_t magic = 0;
    uint32_t crc = 0;
    int16_t attributes = 0;
    int32_t last_offset_delta = 0;
    kafka::Decoder decoder(batches, 0, /*flexible=*/false);
    decoder(base_offset, length, leader_epoch, magic, crc, attributes, last_offset_delta);
    const std::size_t bytes = kHeadBytes + static_cast<std::size_t>(length);
    if (!decoder.ok() || bytes > batches.size()) break;
    end = base_offset + last_offset_delta + 1;
    batches.remove_prefix(bytes);
  }
  return end;
}

}  // namespace

std::string ProduceFrame(const std::string& topic, int64_t records, int32_t first,
                         int32_t partitions) {
  std::string section;
  for (int64_t i = 0; i < records; ++i) {
    const auto delta = static_cast<int32_t>(i);
    const ProducerRecord record = {.value = kValue};
    const std::size_t at = section.size();
    section.resize(at + internal::EncodedRecordBytes(record, 0, delta));
    internal::EncodeRecord(section.data() + at, record, 0, delta);
  }
  internal::StoredBatch stored;
  stored.header.base_timestamp_ms = stored.header.max_timestamp_ms =
      absl::ToUnixMillis(Clock::System()->Now());
  stored.header.record_count = static_cast<int32_t>(records);
  stored.header.last_offset_delta = stored.header.record_count - 1;
  stored.records = section;
  std::string batch;
  kafka::AppendBatch(stored, &batch);
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kTimeoutMs;
  request.topics = {{topic, {}, {}}};
  for (int32_t partition = first; partition < first + partitions; ++partition) {
    request.topics[0].partitions.push_back({partition, kafka::BytesInFrame{batch}});
  }
  return Encoded(std::move(request), kProduceVersion);
}

std::string FetchFrame(const std::string& topic, int64_t offset, int32_t max_bytes) {
  kafka::FetchRequest request;
  request.max_wait_ms = 1000;
  request.min_bytes = 1;
  request.max_bytes = max_bytes;
  kafka::FetchRequest::Partition partition;
  partition.fetch_offset = offset;
  partition.max_bytes = max_bytes;
  request.topics = {{topic, {}, {partition}}};
  return Encoded(std::move(request), kFetchVersion);
}

bool CreateTopics(const FrameSocket& socket, const std::vector<std::string>& names) {
  kafka::CreateTopicsRequest request;
  request.timeout_ms = kTimeoutMs;
  for (const std::string& name : names) request.topics.push_back({name, 1, 1});
  socket.Send(Encoded(std::move(request), kCreateTopicsVersion));
  std::string answer;
  Receive(socket, &answer);
  const auto topics = Decoded<kafka::CreateTopicsResponse>(answer, kCreateTopicsVersion).topics;
  return std::ssize(names) == std::count_if(topics.begin(), topics.end(), [](const auto& topic) {
           return topic.error_code == kafka::ErrorCode::kNone;
         });
}

std::size_t SendAll(const FrameSocket& socket, const std::string& frame, int64_t count,
                    int64_t in_flight) {
  return Pipeline(socket, frame, count, in_flight, [](std::string_view) {});
}

std::size_t ProduceAll(const FrameSocket& socket, const std::string& frame, int64_t count) {
  return Pipeline(socket, frame, count, kInFlightRequests, [](std::string_view answer) {
    Check(IsAccepted(answer), "the server has rejected a batch");
  });
}

bool TryProduce(const FrameSocket& socket, const std::string& frame) {
  socket.Send(frame);
  std::string answer;
  Receive(socket, &answer);
  return IsAccepted(answer);
}

int64_t FetchAll(const FrameSocket& socket, const std::string& topic, int64_t records,
                 int32_t max_bytes) {
  std::string answer;
  int64_t answers = 0;
  for (int64_t offset = 0; offset < records; ++answers) {
    socket.Send(FetchFrame(topic, offset, max_bytes));
    Receive(socket, &answer);
    const auto response = Decoded<kafka::FetchResponse>(answer, kFetchVersion);
    const auto& pieces = response.topics[0].partitions.at(0).records.pieces;
    const int64_t end = pieces.size() == 1 ? EndOf(pieces[0].bytes) : 0;
    Check(end > offset, "a Fetch response has no complete batch");
    offset = end;
  }
  return answers;
}

}  // namespace eventlog::bench
