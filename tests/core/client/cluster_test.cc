// A Kafka cluster's topic uses the normal Topic handle, but a local log must reject it.
#include <memory>

#include "client/handle_access.h"
#include "engine/cluster_handles.h"
#include "engine/topics/topic_state.h"
#include "eventlog/eventlog.h"
#include "support/catch.h"

namespace eventlog {
namespace {

// Counts the appended records.
class CountingTopic final : public internal::ClusterTopic {
 public:
  int32_t partitions() const override { return 7; }
  absl::StatusOr<RecordMetadata> Append(const ProducerRecord& /*record*/) override {
    return RecordMetadata{.partition = 6, .offset = appended++};
  }
  absl::Status AppendAll(absl::Span<const ProducerRecord> records,
                         std::vector<RecordMetadata>* /*metadata*/) override {
    appended += static_cast<int64_t>(records.size());
    return absl::OkStatus();
  }
  absl::StatusOr<Record> Latest(BytesView /*key*/) override { return Refusal(); }
  absl::Status History(BytesView /*key*/, int64_t /*from*/, ConsumerRecords* /*records*/) override {
    return Refusal();
  }
  absl::StatusOr<Watermarks> GetWatermarks(int32_t /*partition*/) override {
    return Watermarks{.high_watermark = appended};
  }
  absl::StatusOr<std::vector<TopicPartitionOffset>> ListOffsets(
      const OffsetSpec& /*spec*/) override {
    return Refusal();
  }
  absl::Status DeleteRecords(int32_t /*partition*/, int64_t /*offset*/) override {
    return Refusal();
  }
  absl::Status Compact() override { return Refusal(); }

  int64_t appended = 0;

 private:
  static absl::Status Refusal() { return absl::UnimplementedError("not there"); }
};

TEST_CASE("a Topic handle of a Kafka cluster forwards its calls to the cluster", "[client]") {
  const auto cluster = std::make_shared<CountingTopic>();
  const auto topic = internal::HandleAccess::Make<Topic>(
      std::make_shared<internal::TopicState>("orders", cluster));
  CHECK(topic.name() == "orders");
  CHECK(topic.partitions() == 7);
  CHECK(topic.Append({.value = "1"})->partition == 6);
  const ProducerRecord two[] = {{.value = "2"}, {.value = "3"}};
  CHECK(topic.AppendAll(two).ok());
  CHECK(topic.GetWatermarks(0)->high_watermark == 3);
  CHECK(absl::IsUnimplemented(topic.Latest("a").status()));
  CHECK(absl::IsUnimplemented(topic.Compact()));
}

TEST_CASE("a local log rejects records for a Kafka cluster's topic", "[client]") {
  const auto cluster = std::make_shared<CountingTopic>();
  const auto topic = internal::HandleAccess::Make<Topic>(
      std::make_shared<internal::TopicState>("orders", cluster));
  Log log = *Log::Open({.memory = true});
  Producer producer = *log.NewProducer();
  CHECK(ReasonOf(producer.Send(topic, {.value = "1"})) == ErrorReason::kWrongLog);
  WriteBatch batch;
  batch.Append(topic, {.value = "1"});
  CHECK(ReasonOf(log.Write(batch)) == ErrorReason::kWrongLog);
  CHECK(cluster->appended == 0);
}

}  // namespace
}  // namespace eventlog
