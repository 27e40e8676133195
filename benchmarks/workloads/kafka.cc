// The server's CPU time per record for Kafka clients. The client sends prebuilt requests, and reads
// only the lengths in the responses.
#include <string>
#include <utility>

#include "baselines/frames.h"
#include "eventlog/kafka_server.h"
#include "format/record.h"
#include "harness/child.h"
#include "harness/measure.h"
#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/batch.h"
#include "kafka/protocol/data_messages.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int64_t kSmallBatch = 150;   // 16 KB, the Java producer's default
constexpr int64_t kLargeBatch = 9000;  // 1 MB, what librdkafka sends under load
constexpr int kInFlightRequests = 3;   // in-flight requests per producer
constexpr int32_t kFetchBytes = 1 << 20;
constexpr int16_t kProduceVersion = 7;
constexpr int16_t kFetchVersion = 11;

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

std::string ProduceFrame(int64_t records) {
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
  request.topics = {{kTopic, {}, {{0, kafka::BytesInFrame{batch}}}}};
  return Encoded(std::move(request), kProduceVersion);
}

std::string FetchFrame(int64_t offset) {
  kafka::FetchRequest request;
  request.max_wait_ms = 1000;
  request.min_bytes = 1;
  request.max_bytes = kFetchBytes;
  kafka::FetchRequest::Partition partition;
  partition.fetch_offset = offset;
  partition.max_bytes = kFetchBytes;
  request.topics = {{kTopic, {}, {partition}}};
  return Encoded(std::move(request), kFetchVersion);
}

ServingChild ServeLog(const std::string& directory) {
  return ServingChild([&](const ServingChild::Wait& wait) {
    OpenedTopic opened(directory, Durability::kProcess);
    const KafkaServer server = Value(KafkaServer::Start(opened.log));
    const std::string address = server.address();
    wait(static_cast<uint16_t>(std::stoi(address.substr(address.find(':') + 1))));
  });
}

// Sends the frame `count` times, and returns the size of a response.
std::size_t SendAll(const FrameSocket& socket, const std::string& frame, int64_t count,
                    int64_t in_flight) {
  std::string answer;
  for (int64_t sent = 0; sent < count + in_flight; ++sent) {
    if (sent >= in_flight) Check(socket.Receive(&answer), "the server closed the connection");
    if (sent < count) socket.Send(frame);
  }
  return answer.size();
}

// Returns the offset after the last of these batches.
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
    Check(decoder.ok() && bytes <= batches.size(), "malformed batch");
    end = base_offset + last_offset_delta + 1;
    batches.remove_prefix(bytes);
  }
  return end;
}

// Fetches `records` records, and returns the number of responses.
int64_t FetchAll(const FrameSocket& socket, int64_t records) {
  std::string answer;
  int64_t answers = 0;
  for (int64_t offset = 0; offset < records; ++answers) {
    socket.Send(FetchFrame(offset));
    Check(socket.Receive(&answer), "the server closed the connection");
    kafka::Decoder decoder(answer, kFetchVersion, /*flexible=*/false);
    int32_t correlation_id = 0;
    kafka::FetchResponse response;
    decoder(correlation_id, response);
    Check(decoder.ok() && response.topics.size() == 1, "malformed Fetch response");
    offset = EndOf(response.topics[0].partitions.at(0).records.Join());
  }
  return answers;
}

// Returns the server's CPU time while `work` uses it, in nanoseconds per record.
template <typename Work>
double CpuFor(const ServingChild& server, int64_t records, const Work& work) {
  const FrameSocket socket(server.port());
  const double before = server.CpuSeconds();
  work(socket);
  return (server.CpuSeconds() - before) * 1e9 / static_cast<double>(records);
}

double CpuToMove(std::size_t answer_bytes, const std::string& frame, int64_t count,
                 int64_t in_flight, int64_t records) {
  const ServingChild server(
      [&](const ServingChild::Wait& wait) { ServeBytes(answer_bytes, wait); });
  return CpuFor(server, records,
                [&](const FrameSocket& socket) { SendAll(socket, frame, count, in_flight); });
}

Measurement Produce(const std::string& parent, int64_t batch, int64_t batches) {
  const Scratch scratch(parent);
  const std::string frame = ProduceFrame(batch);
  std::size_t answer_bytes = 0;
  const double ours = CpuFor(ServeLog(scratch / "log"), batch * batches, [&](const auto& socket) {
    answer_bytes = SendAll(socket, frame, batches, kInFlightRequests);
  });
  return {ours, CpuToMove(answer_bytes, frame, batches, kInFlightRequests, batch * batches)};
}

Measurement Fetch(const std::string& parent, int64_t batch, int64_t batches) {
  const Scratch scratch(parent);
  const std::string frame = ProduceFrame(batch);
  const ServingChild server = ServeLog(scratch / "log");
  SendAll(FrameSocket(server.port()), frame, batches, kInFlightRequests);
  int64_t answers = 0;
  const double ours = CpuFor(server, batch * batches, [&](const FrameSocket& socket) {
    answers = FetchAll(socket, batch * batches);
  });
  const auto answer_bytes = static_cast<std::size_t>(std::ssize(frame) * batches / answers);
  return {ours, CpuToMove(answer_bytes, FetchFrame(0), answers, 1, batch * batches)};
}

double SecondsToCreateTopics(const std::string& parent) {
  constexpr int16_t kVersion = 4;
  const Scratch scratch(parent);
  const ServingChild server = ServeLog(scratch / "log");
  const FrameSocket socket(server.port());
  return SecondsOf([&] {
    for (int first = 0; first < 4000; first += 500) {
      kafka::CreateTopicsRequest request;
      for (int i = first; i < first + 500; ++i)
        request.topics.push_back({"topic-" + std::to_string(i), 1, 1});
      socket.Send(Encoded(std::move(request), kVersion));
      std::string answer;
      Check(socket.Receive(&answer), "the server closed the connection");
      kafka::Decoder decoder(answer, kVersion, /*flexible=*/false);
      int32_t correlation_id = 0;
      kafka::CreateTopicsResponse response;
      decoder(correlation_id, response);
      Check(decoder.ok() && response.topics.size() == 500 &&
                response.topics.back().error_code == kafka::ErrorCode::kNone,
            "the topics were not created");
    }
  });
}

}  // namespace

Benchmarks KafkaBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const int64_t records = settings.Amount(3'000'000);
  using Measure = Measurement (*)(const std::string&, int64_t, int64_t);
  const auto row = [=](const char* name, Measure measure, int64_t batch, const char* remark) {
    return Benchmark{.name = name,
                     .unit = "nanoseconds",
                     .versus = "a server that only receives and sends as many bytes",
                     .measure = [=] { return measure(parent, batch, records / batch); },
                     .remark = remark};
  };
  return {
      row("kafka_produce_cpu_vs_tcp", Produce, kLargeBatch,
          "processor time of the server for a record, in batches of 9,000"),
      row("kafka_produce_small_cpu_vs_tcp", Produce, kSmallBatch, "the same in batches of 150"),
      row("kafka_fetch_cpu_vs_tcp", Fetch, kLargeBatch, "a megabyte in an answer"),
      row("kafka_fetch_small_cpu_vs_tcp", Fetch, kSmallBatch, "the same in batches of 150"),
      {.name = "kafka_create_4000_topics_ms",
       .unit = "milliseconds",
       .bar = AtMost(4000, 1000),
       .measure = [=] { return Measurement{1e3 * SecondsToCreateTopics(parent)}; },
       .remark = "500 in a request"},
  };
}

}  // namespace eventlog::bench
