// Record and transaction tests that also run against Apache Kafka (see any_broker.h).
#include <lz4frame.h>
#include <zlib.h>
#include <zstd.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "components/kafka/any_broker.h"
#include "format/record.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/crc32c.h"
#include "kafka/protocol/transaction_messages.h"

namespace eventlog::kafka {
namespace {

constexpr int32_t kLargeLimit = 1 << 20;
constexpr std::size_t kHeaderBytes = 61;
using Compressor = std::function<std::string(const std::string&)>;

// Counts complete batches. Kafka may end a response with a partial batch, which clients ignore.
int CountWhole(std::string_view records) {
  int count = 0;
  while (records.size() >= kHeaderBytes) {
    int32_t length = 0;
    Decoder(records.substr(8), 0, false)(length);
    const std::size_t size = 12 + static_cast<std::size_t>(length);
    if (size > records.size()) break;
    records.remove_prefix(size);
    ++count;
  }
  return count;
}

std::string Gzip(const std::string& text) {
  std::string to(text.size() + 1000, '\0');
  z_stream stream = {};
  deflateInit2(&stream, 1, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY);
  stream.next_in = reinterpret_cast<unsigned char*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<unsigned>(text.size());
  stream.next_out = reinterpret_cast<unsigned char*>(to.data());
  stream.avail_out = static_cast<unsigned>(to.size());
  deflate(&stream, Z_FINISH);
  to.resize(stream.total_out);
  deflateEnd(&stream);
  return to;
}

std::string Zstd(const std::string& text) {
  std::string to(ZSTD_compressBound(text.size()), '\0');
  to.resize(ZSTD_compress(to.data(), to.size(), text.data(), text.size(), 1));
  return to;
}

std::string Lz4(const std::string& text, LZ4F_blockMode_t mode) {
  LZ4F_preferences_t preferences = {};
  preferences.frameInfo.blockMode = mode;
  std::string to(LZ4F_compressFrameBound(text.size(), &preferences), '\0');
  to.resize(LZ4F_compressFrame(to.data(), to.size(), text.data(), text.size(), &preferences));
  return to;
}
std::string OneLz4(const std::string& text) { return Lz4(text, LZ4F_blockIndependent); }
std::string LinkedLz4(const std::string& text) { return Lz4(text, LZ4F_blockLinked); }

Compressor InTwoParts(const Compressor& compress) {
  return [compress](const std::string& text) {
    const std::size_t half = text.size() / 2;
    return compress(text.substr(0, half)) + compress(text.substr(half));
  };
}

std::string WithGoodCrc(std::string batch) {
  SetNumber(17, Crc32c(std::string_view(batch).substr(21)), &batch);
  return batch;
}

std::string Compressed(const std::string& batch, internal::Codec codec,
                       const Compressor& compress) {
  std::string sent = batch.substr(0, kHeaderBytes) + compress(batch.substr(kHeaderBytes));
  SetNumber(8, static_cast<int32_t>(sent.size() - 12), &sent);
  SetNumber(21, static_cast<int16_t>(codec), &sent);
  return WithGoodCrc(std::move(sent));
}

// Changes the timestamp of a batch from BatchOf.
std::string At(int64_t timestamp_ms, std::string batch) {
  SetNumber(27, timestamp_ms, &batch);
  SetNumber(35, timestamp_ms, &batch);
  return WithGoodCrc(std::move(batch));
}

ErrorCode CodeOfProduce(AnyBroker* broker, const std::string& topic, const std::string& batch) {
  return Produce(broker->client(), topic, batch).error_code;
}

}  // namespace

TEST_CASE("only the first batch of a fetch may exceed its limits",
          "[kafka][as-kafka][not-leader]") {
  AnyBroker broker;
  broker.CreateTopic("limits", 2);
  const std::string batch = BatchOf({std::string(1000, 'x')});
  const auto one = static_cast<int32_t>(batch.size());
  for (int i = 0; i < 5; ++i) {
    ProduceRequest produce = ProduceTo("limits", batch);
    produce.topics[0].partitions.push_back({1, BytesInFrame{batch}});
    broker.Call<ProduceResponse>(produce, 9);
  }
  struct Case {
    int32_t max_bytes;
    int32_t of_partition;
    std::vector<int> batches;
  };
  const std::vector<Case> cases = {{0, 0, {1, 0}},
                                   {one, kLargeLimit, {1, 0}},
                                   {2 * one - 1, kLargeLimit, {1, 0}},
                                   {2 * one, kLargeLimit, {2, 0}},
                                   {kLargeLimit, one - 1, {1, 0}},
                                   {kLargeLimit, one, {1, 1}},
                                   {kLargeLimit, one + 1, {1, 1}},
                                   {7 * one, kLargeLimit, {5, 2}},
                                   {kLargeLimit, kLargeLimit, {5, 5}}};
  for (const Case& each : cases) {
    CAPTURE(one, each.max_bytes, each.of_partition);
    FetchRequest fetch = FetchFrom("limits", 0, 10'000);
    fetch.max_bytes = each.max_bytes;
    fetch.topics[0].partitions[0].max_bytes = each.of_partition;
    fetch.topics[0].partitions.push_back(fetch.topics[0].partitions[0]);
    fetch.topics[0].partitions[1].index = 1;
    const auto response = broker.Call<FetchResponse>(fetch, 11);
    std::vector<int> batches;
    for (const auto& partition : response.topics.at(0).partitions) {
      batches.push_back(CountWhole(partition.records.Join()));
    }
    CHECK(batches == each.batches);
  }
}

TEST_CASE("Produce accepts multi-frame gzip and zstd, but not multi-frame or linked LZ4",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.CreateTopic("parts");
  const std::string batch = BatchOf({std::string(100'000, 'x'), std::string(100'000, 'y')});
  const auto send = [&](internal::Codec codec, const Compressor& compress) {
    return CodeOfProduce(&broker, "parts", Compressed(batch, codec, compress));
  };
  using internal::Codec;
  CHECK(send(Codec::kGzip, InTwoParts(Gzip)) == ErrorCode::kNone);
  CHECK(send(Codec::kZstd, InTwoParts(Zstd)) == ErrorCode::kNone);
  CHECK(send(Codec::kLz4, OneLz4) == ErrorCode::kNone);
  CHECK(send(Codec::kLz4, InTwoParts(OneLz4)) == ErrorCode::kInvalidRecord);
  CHECK(send(Codec::kLz4, LinkedLz4) == ErrorCode::kUnknownServerError);
}

TEST_CASE("records may have timestamps before 1970", "[kafka][as-kafka][not-leader]") {
  AnyBroker broker;
  broker.CreateTopic("old");
  constexpr int64_t kYear1 = -62'135'596'800'000;
  for (const int64_t time : {kYear1, int64_t{-5000}, int64_t{7}}) {
    CHECK(CodeOfProduce(&broker, "old", At(time, BatchOf({"a"}))) == ErrorCode::kNone);
  }
  const auto fetched = broker.Call<FetchResponse>(FetchFrom("old", 0, 1000), 11);
  CHECK(CountWhole(fetched.topics.at(0).partitions.at(0).records.Join()) == 3);
  constexpr int64_t kNewest = -3;
  CHECK(broker.FindOffset("old", kNewest, 7).offset == 2);
  CHECK(broker.FindOffset("old", 0, 7).offset == 2);  // the first one since 1970
  // In ListOffsets, negative values are not timestamps.
  for (const int64_t time : {kYear1, int64_t{-5000}, int64_t{-7}}) {
    CHECK(broker.FindOffset("old", time, 11).error_code == ErrorCode::kUnsupportedVersion);
  }
  CHECK(broker.FindOffset("old", kNewest, 6).error_code == ErrorCode::kUnsupportedVersion);
}

TEST_CASE("a Produce error lists every invalid record of the batch", "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.CreateTopic("keys", 1, {{"cleanup.policy", "compact"}});
  const auto answer = Produce(broker.client(), "keys", BatchOf({"a", "b"}));  // without keys
  CHECK(answer.error_code == ErrorCode::kInvalidRecord);
  REQUIRE(answer.record_errors.size() == 2);
  CHECK(answer.record_errors[1].batch_index == 1);
  broker.CreateTopic("times", 1, {{"message.timestamp.before.max.ms", "1000"}});
  const auto late = Produce(broker.client(), "times", BatchOf({"a", "b"}));
  CHECK(late.error_code == ErrorCode::kInvalidTimestamp);
  CHECK(late.record_errors.size() == 2);
}

TEST_CASE("a request with a future leader epoch fails with UNKNOWN_LEADER_EPOCH",
          "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.CreateTopic("epochs");
  constexpr int32_t kUnknown = 1000;
  CHECK(broker.FindOffset("epochs", -1, 5, 0, kUnknown).error_code ==
        ErrorCode::kUnknownLeaderEpoch);
  OffsetForLeaderEpochRequest request;
  request.replica_id = -1;
  request.topics = {{"epochs", {{0, kUnknown, 0}}}};
  const auto response = broker.Call<OffsetForLeaderEpochResponse>(request, 4);
  CHECK(response.topics.at(0).partitions.at(0).error_code == ErrorCode::kUnknownLeaderEpoch);
}

TEST_CASE("the internal offsets and transaction topics can be fetched by topic id",
          "[kafka][as-kafka][not-leader]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.InitProducer("creates-the-topic");
  broker.CreateTopic("read");
  OffsetCommitRequest commit;
  commit.group_id = "reader";
  commit.topics = {{"read", {}, {OffsetCommitRequest::Partition()}}};
  broker.Call<OffsetCommitResponse>(commit, 8);
  int found = 0;
  for (const auto& topic : broker.Call<MetadataResponse>(MetadataRequest(), 12).topics) {
    if (topic.name != "__consumer_offsets" && topic.name != "__transaction_state") continue;
    CAPTURE(*topic.name);
    ++found;
    int64_t bytes = 0;
    for (const auto& partition : topic.partitions) {
      FetchRequest fetch = FetchFrom("", 0, 0);
      fetch.topics[0].topic_id = topic.topic_id;
      fetch.topics[0].partitions[0].index = partition.index;
      const auto response = broker.Call<FetchResponse>(fetch, 13);
      CHECK(response.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
      bytes += static_cast<int64_t>(response.topics.at(0).partitions.at(0).records.size());
    }
    CHECK(bytes > 0);
  }
  CHECK(found == 2);
}

TEST_CASE("InitProducerId gives every idempotent producer a unique id", "[kafka][as-kafka]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("ids");
  const auto init = [&](int64_t id, int16_t epoch) {
    return broker.Call<InitProducerIdResponse>(InitProducerIdRequest{{}, 60'000, id, epoch}, 4);
  };
  std::set<int64_t> ids;
  const auto add = [&](int64_t named, int16_t epoch) {
    const auto given = init(named, epoch);
    CHECK(given.error_code == ErrorCode::kNone);
    CHECK(given.producer_epoch == 0);
    CHECK(ids.insert(given.producer_id).second);
    const std::string batch = BatchOf({"a"}, given.producer_id, /*sequence=*/0);
    CHECK(Produce(broker.client(), "ids", batch).base_offset + 1 ==
          static_cast<int64_t>(ids.size()));
    return given.producer_id;
  };
  const int64_t first = add(-1, -1);
  add(0, 0);  // some clients send 0 instead of -1
  add(0, 0);
  add(first, 0);
  CHECK(init(-1, 0).error_code == ErrorCode::kInvalidRequest);
  CHECK(init(7, -1).error_code == ErrorCode::kInvalidRequest);
}

TEST_CASE("a fenced producer receives an error code that its API version supports",
          "[kafka][as-kafka][not-leader]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("fences");
  const auto first = broker.InitProducer("fenced");
  REQUIRE(broker.InitProducer("fenced").error_code == ErrorCode::kNone);
  const auto code = [](int16_t version, int16_t since) {
    return version < since ? ErrorCode::kInvalidProducerEpoch : ErrorCode::kProducerFenced;
  };
  for (int16_t version = 0; version <= 3; ++version) {
    CAPTURE(version);
    AddPartitionsToTxnRequest add;
    add.transactional_id = "fenced";
    add.producer_id = first.producer_id;
    add.producer_epoch = first.producer_epoch;
    add.topics = {{"fences", {0}}};
    const auto added = broker.Call<AddPartitionsToTxnResponse>(add, version);
    CHECK(added.topics.at(0).partitions.at(0).error_code == code(version, 2));
    const AddOffsetsToTxnRequest offsets = {"fenced", first.producer_id, first.producer_epoch, "g"};
    CHECK(broker.Call<AddOffsetsToTxnResponse>(offsets, version).error_code == code(version, 2));
    const EndTxnRequest end = {"fenced", first.producer_id, first.producer_epoch, true};
    CHECK(broker.Call<EndTxnResponse>(end, version).error_code == code(version, 2));
  }
  for (const int16_t version : {int16_t{3}, int16_t{4}}) {
    const InitProducerIdRequest again = {"fenced", 60'000, first.producer_id, 77};
    const auto refused = broker.Call<InitProducerIdResponse>(again, version);
    CHECK(refused.error_code == code(version, 4));
    CHECK(refused.producer_id == -1);
  }
}

TEST_CASE("the first batch of a transactional producer must have sequence 0",
          "[kafka][as-kafka][not-leader]") {
  AnyBroker broker;
  broker.AwaitCoordinators();
  broker.CreateTopic("sequences");
  const auto producer = broker.InitProducer("begins");
  const auto send = [&](int32_t sequence) {
    const std::string batch = BatchOf({"a"}, producer.producer_id, sequence,
                                      producer.producer_epoch, /*transactional=*/true);
    ProduceRequest request = ProduceTo("sequences", batch);
    request.transactional_id = "begins";
    const auto response = broker.Call<ProduceResponse>(request, 12);
    return response.topics.at(0).partitions.at(0).error_code;
  };
  CHECK(send(5) == ErrorCode::kOutOfOrderSequenceNumber);
  CHECK(send(0) == ErrorCode::kNone);
  CHECK(send(1) == ErrorCode::kNone);
}

}  // namespace eventlog::kafka
