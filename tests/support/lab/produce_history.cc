#include "support/lab/produce_history.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "client/handle_access.h"
#include "eventlog/log.h"
#include "eventlog/testing/fault_file_system.h"
#include "eventlog/testing/manual_clock.h"
#include "fmt/format.h"
#include "format/record.h"
#include "kafka/protocol/batch.h"
#include "kafka/topics/records.h"
#include "support/lab/rng.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {
namespace {

using kafka::ErrorCode;

constexpr int32_t kProducedPartitions = 2;
constexpr std::size_t kMaxInFlight = 5;

struct Batch {
  int32_t sequence = 0;
  int32_t records = 0;
  std::shared_ptr<const std::string> bytes;
  bool is_sent = false;
};

// One producer's batches for one partition. A record's key is the producer, and its value begins
// with its sequence number.
struct Stream {
  int32_t next_sequence = 0;
  std::deque<Batch> in_flight;
  std::map<int32_t, int64_t> acknowledged;  // the offset of each batch, by its sequence number
};

// The components of a server, without its sockets.
struct Server {
  explicit Server(Log opened) : log(std::move(opened)) {}

  Log log;
  std::shared_ptr<internal::Engine> engine = internal::HandleAccess::State(log);
  kafka::TopicFinder topics{engine.get()};
  kafka::Producers producers;
  kafka::TransactionCoordinator transactions{engine.get(), &producers};
  kafka::LogSizeLimit size_limit{engine.get(), INT64_MAX};
  kafka::Records records{engine.get(), &topics, &producers, &transactions, &size_limit};
};

class ProduceHistory {
 public:
  explicit ProduceHistory(uint64_t seed) : rng_(seed) {}

  std::string Run(int crashes) {
    for (int crash = 0; crash <= crashes && wrong_.empty(); ++crash) RunUntilCrash();
    return wrong_;
  }

 private:
  struct Request {
    std::size_t stream;
    int32_t sequence;
    kafka::PendingProduce produce;
  };

  void RunUntilCrash();
  void Step(Server* server);
  absl::Status BeforeCall(const FaultFileSystem::Call& call);
  Batch NewBatch(std::size_t stream);
  void Send(Server* server, std::size_t stream);
  void Commit(Server* server);
  void Receive(Request* request);
  void Check(Log* log);
  static int32_t PartitionOf(std::size_t stream) {
    return static_cast<int32_t>(stream) % kProducedPartitions;
  }

  Rng rng_;
  ManualClock clock_;
  std::unique_ptr<SimulatedDisk> disk_ = std::make_unique<SimulatedDisk>();
  std::unique_ptr<SimulatedDisk> crashed_;  // once set, the producers receive no more responses
  uint64_t calls_left_ = 0;
  uint64_t rejections_ = 0;  // per 256 writes
  std::array<Stream, 3> streams_;
  std::vector<Request> requests_;
  std::string wrong_;
};

void ProduceHistory::RunUntilCrash() {
  {
    FaultFileSystem files(disk_.get());
    auto log = Log::Open({.directory = "/log",
                          .max_write_bytes = 512 << 10,
                          .max_record_bytes = 512 << 10,
                          .clock = &clock_,
                          .file_system = &files,
                          .tuning = {.journal_bytes = 1 << 20}});
    const TopicOptions options = {.partitions = kProducedPartitions, .segment_bytes = 64 << 10};
    const absl::Status opened = log.ok() ? log->OpenTopic("t", options).status() : log.status();
    if (!opened.ok()) {
      wrong_ = opened.ToString();
      return;
    }
    Check(&*log);
    Server server(*std::move(log));
    calls_left_ = 1 + rng_.Below(400);
    rejections_ = rng_.Chance(128) ? 0 : 16;
    files.Intercept([this](const FaultFileSystem::Call& call) { return BeforeCall(call); });
    while (crashed_ == nullptr && wrong_.empty()) Step(&server);
    files.Heal();
    requests_.clear();
  }
  disk_ = std::move(crashed_);
  for (Stream& stream : streams_) {
    for (Batch& batch : stream.in_flight) batch.is_sent = false;
  }
}

absl::Status ProduceHistory::BeforeCall(const FaultFileSystem::Call& call) {
  using Survival = SimulatedDisk::Survival;
  if (--calls_left_ == 0) {
    const Survival survival = rng_.Chance(64) ? Survival::kNothing : Survival::kSome;
    crashed_ = rng_.Chance(64) ? disk_->AfterKill() : disk_->AfterPowerLoss(survival, rng_.Next());
  }
  const bool needs_space = call.name == "WriteAt" || call.name == "Allocate";
  if (!needs_space || !rng_.Chance(rejections_)) return absl::OkStatus();
  return FaultFileSystem::ErrorOf(FaultFileSystem::Fault::kDiskFull, call);
}

void ProduceHistory::Step(Server* server) {
  const std::size_t stream = rng_.Below(streams_.size());
  std::deque<Batch>& in_flight = streams_[stream].in_flight;
  const uint64_t choice = rng_.Below(32);
  if (choice < 20) return Send(server, stream);
  if (choice < 26) return Commit(server);
  if (choice < 29) {  // its group commit also writes or rolls back the pending batches
    const Topic topic = *server->log.OpenTopic("t");
    return topic.Append({.value = "v", .partition = PartitionOf(stream)}).status().IgnoreError();
  }
  if (choice < 31) {  // the producer reconnects before it has the responses
    for (Batch& batch : in_flight) batch.is_sent = false;
    return;
  }
  clock_.Advance(absl::Minutes(1));
  server->log.RunMaintenance().IgnoreError();
}

Batch ProduceHistory::NewBatch(std::size_t stream) {
  Batch batch = {streams_[stream].next_sequence, 1 + static_cast<int32_t>(rng_.Below(3))};
  streams_[stream].next_sequence += batch.records;
  const std::size_t padding = rng_.Chance(2) ? 140'000 : rng_.Below(3000);
  const std::string key = std::to_string(stream);
  std::string records;
  for (int32_t i = 0; i < batch.records; ++i) {
    const std::string value = std::to_string(batch.sequence + i) + std::string(padding, ' ');
    const ProducerRecord record = {.key = key, .value = value};
    const std::size_t at = records.size();
    records.resize(at + internal::EncodedRecordBytes(record, 0, i));
    internal::EncodeRecord(records.data() + at, record, 0, i);
  }
  const int64_t now_ms = absl::ToUnixMillis(clock_.Now());
  const internal::SealedBatch sealed = internal::SealBatch(
      {.base_timestamp_ms = now_ms,
       .max_timestamp_ms = now_ms,
       .writer = {static_cast<int64_t>(stream), 0},
       .base_sequence = batch.sequence,
       .record_count = batch.records,
       .last_offset_delta = batch.records - 1},
      records, rng_.Chance(128) ? CompressionType::kLz4 : CompressionType::kNone, 0);
  std::string bytes;
  kafka::AppendBatch({.header = sealed.header, .records = records, .compressed = sealed.compressed},
                     &bytes);
  batch.bytes = std::make_shared<const std::string>(std::move(bytes));
  return batch;
}

void ProduceHistory::Send(Server* server, std::size_t stream) {
  std::deque<Batch>& in_flight = streams_[stream].in_flight;
  auto batch = std::ranges::find(in_flight, false, &Batch::is_sent);
  if (batch == in_flight.end()) {
    if (in_flight.size() == kMaxInFlight) return;
    batch = in_flight.insert(in_flight.end(), NewBatch(stream));
  }
  batch->is_sent = true;
  kafka::ProduceRequest request;
  request.acks = -1;
  request.topics = {{"t", {}, {{PartitionOf(stream), kafka::BytesInFrame{*batch->bytes}}}}};
  requests_.push_back({stream, batch->sequence, server->records.Produce(request, 9, batch->bytes)});
}

void ProduceHistory::Commit(Server* server) {
  std::vector<internal::PendingAppend> appends;
  for (const Request& request : requests_) request.produce.Collect(&appends);
  const absl::Status awaited = internal::AwaitResolved(server->engine->journal(), appends);
  for (Request& request : std::exchange(requests_, {})) {
    request.produce.Finish(awaited);
    if (crashed_ == nullptr) Receive(&request);
  }
}

void ProduceHistory::Receive(Request* request) {
  Stream& stream = streams_[request->stream];
  const auto& answer = request->produce.response().topics.at(0).partitions.at(0);
  if (answer.error_code == ErrorCode::kNone) {
    const auto known = stream.acknowledged.emplace(request->sequence, answer.base_offset).first;
    if (known->second != answer.base_offset) wrong_ = "a batch was acknowledged at two offsets";
    while (!stream.in_flight.empty() &&
           stream.acknowledged.contains(stream.in_flight.front().sequence)) {
      stream.in_flight.pop_front();
    }
    return;
  }
  if (answer.error_code != ErrorCode::kKafkaStorageError &&
      answer.error_code != ErrorCode::kOutOfOrderSequenceNumber) {
    wrong_ = fmt::format("unexpected error {}", static_cast<int>(answer.error_code));
  }
  const bool is_oldest =
      !stream.in_flight.empty() && stream.in_flight.front().sequence == request->sequence;
  if (is_oldest && answer.error_code == ErrorCode::kOutOfOrderSequenceNumber &&
      stream.in_flight.front().is_sent) {
    wrong_ = fmt::format("the oldest batch of producer {} is out of order", request->stream);
  }
  for (Batch& batch : stream.in_flight) batch.is_sent &= batch.sequence < request->sequence;
}

void ProduceHistory::Check(Log* log) {
  std::array<std::vector<int64_t>, std::tuple_size_v<decltype(streams_)>> offsets;
  Consumer consumer = *log->NewConsumer({.topics = {"t"}});
  for (ConsumerRecords records; !records.caught_up() && wrong_.empty();) {
    if (!consumer.Poll(absl::ZeroDuration(), &records).ok()) wrong_ = "Poll failed";
    for (const RecordView& record : records) {
      if (record.key().empty()) continue;
      std::vector<int64_t>& stored = offsets.at(std::stoul(std::string(record.key())));
      const std::size_t sequence = std::stoul(std::string(record.value()));
      if (sequence != stored.size()) {
        wrong_ = fmt::format("record {} is stored in place of {}", sequence, stored.size());
      }
      stored.push_back(record.offset());
    }
  }
  for (std::size_t stream = 0; stream < streams_.size() && wrong_.empty(); ++stream) {
    for (const auto& [sequence, offset] : streams_[stream].acknowledged) {
      const auto index = static_cast<std::size_t>(sequence);
      if (index < offsets[stream].size() && offsets[stream][index] == offset) continue;
      wrong_ =
          fmt::format("record {} of producer {} is not at offset {}", sequence, stream, offset);
    }
  }
}

}  // namespace

std::string RunProduceHistory(uint64_t seed, int crashes) {
  return ProduceHistory(seed).Run(crashes);
}

}  // namespace eventlog::test
