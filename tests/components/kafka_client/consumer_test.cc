// The consumers of a cluster. Most tests also run on a local log, and expect the same results.
#include <string>
#include <thread>
#include <vector>

#include "components/kafka_client/read_values.h"
#include "components/kafka_client/test_cluster.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

using Values = std::vector<std::string>;

// A topic whose partitions `a` and `b` have the values a0 to a2 and b0 to b2.
struct TwoPartitions {
  explicit TwoPartitions(bool is_cluster)
      : log(is_cluster ? cluster.Open() : *Log::Open({.memory = true})) {
    for (const char* value : {"a0", "a1", "a2", "b0", "b1", "b2"}) Append(value);
  }
  void Append(const char* value) const {
    REQUIRE(topic.Append({.value = value, .partition = value[0] - 'a'}).ok());
  }
  void Commit(const TopicPartition& partition, int64_t offset) {
    REQUIRE(log.AlterOffsets(group, {TopicPartitionOffset{name, partition.partition, offset}}) ==
            absl::OkStatus());
  }
  Consumer NewGroupConsumer(AutoOffsetReset reset, bool subscribes) {
    ConsumerOptions options = {.group = group, .auto_offset_reset = reset};
    if (subscribes) {
      options.topics = {name};
    } else {
      options.assignment = {a, b};
    }
    return *log.NewConsumer(options);
  }

  const Cluster cluster;
  Log log;
  const std::string name = cluster.Unique("orders");
  const std::string group = cluster.Unique("billing");
  const Topic topic = *log.OpenTopic(name, {.partitions = 2});
  const TopicPartition a = {name, 0};
  const TopicPartition b = {name, 1};
};

TEST_CASE("Assign keeps the positions of retained partitions and restarts others", "[as-kafka]") {
  const bool is_cluster = GENERATE(false, true);
  CAPTURE(is_cluster);
  TwoPartitions t(is_cluster);
  Consumer consumer = *t.log.NewConsumer({.assignment = {t.a}});
  CHECK(Read(&consumer, 3) == Values{"a0", "a1", "a2"});
  CHECK(ReasonOf(consumer.Assign({t.b, t.b})) == ErrorReason::kInvalidOption);
  CHECK(ReasonOf(consumer.Assign({{t.name, 2}})) == ErrorReason::kUnknownPartition);
  CHECK(ReasonOf(consumer.Assign({{t.name, -1}})) == ErrorReason::kUnknownPartition);
  CHECK(ReasonOf(consumer.Assign({{"no-such-topic", 0}})) == ErrorReason::kUnknownTopic);
  CHECK(ReasonOf(consumer.Position(t.b).status()) == ErrorReason::kUnknownPartition);
  REQUIRE(consumer.Assign({t.b, t.a}).ok());
  CHECK(Read(&consumer, 3) == Values{"b0", "b1", "b2"});

  REQUIRE(consumer.Pause({t.a}).ok());
  REQUIRE(consumer.Assign({t.b}).ok());
  REQUIRE(consumer.Assign({t.a}).ok());  // which is no longer paused
  CHECK(Read(&consumer, 3) == Values{"a0", "a1", "a2"});
  CHECK(absl::IsFailedPrecondition(t.log.NewConsumer({.topics = {t.name}})->Assign({t.a})));
}

TEST_CASE("a paused partition that leaves a group member and returns is read again", "[as-kafka]") {
  const bool is_cluster = GENERATE(false, true);
  CAPTURE(is_cluster);
  TwoPartitions t(is_cluster);
  const ConsumerOptions options = {
      .group = t.group, .topics = {t.name}, .assignor = Assignor::kUniform};
  Consumer first = *t.log.NewConsumer(options);
  REQUIRE(first.Pause({t.a, t.b}).ok());
  Consumer second = *t.log.NewConsumer(options);
  const absl::Time deadline = absl::Now() + kTimeout;
  for (ConsumerRecords records; second.Assignment().empty() && absl::Now() < deadline;) {
    REQUIRE(first.Poll(absl::Milliseconds(50), &records).ok());
    REQUIRE(second.Poll(absl::Milliseconds(50), &records).ok());
  }
  REQUIRE(first.Assignment().size() == 1);
  REQUIRE(second.Close().ok());
  CHECK(Read(&first, 3).size() == 3);
}

TEST_CASE("Seek moves only the given partitions, and none after an error", "[as-kafka]") {
  const bool is_cluster = GENERATE(false, true);
  CAPTURE(is_cluster);
  TwoPartitions t(is_cluster);
  Consumer consumer = *t.log.NewConsumer({.topics = {t.name}, .from = OffsetSpec::Latest()});
  REQUIRE(consumer.Seek(t.b, OffsetSpec::At(2)).ok());
  CHECK(Read(&consumer, 1) == Values{"b2"});
  std::vector<TopicPartitionOffset> offsets = {{t.name, 0, 1}, {t.name, 1, 4}};
  CHECK(ReasonOf(consumer.Seek(offsets)) == ErrorReason::kBeyondHighWatermark);
  CHECK(ReasonOf(consumer.Seek(t.a, OffsetSpec::Committed())) == ErrorReason::kNoGroup);
  CHECK(consumer.ListOffsets(OffsetSpec::Last(1)).value().at(1).offset == 2);
  CHECK(consumer.Position(t.a).value() == 3);
  offsets.pop_back();
  REQUIRE(consumer.Pause({t.a}).ok());
  REQUIRE(consumer.Seek(offsets).ok());
  REQUIRE(consumer.Resume({t.a}).ok());
  CHECK(Read(&consumer, 2) == Values{"a1", "a2"});
}

TEST_CASE("with kLatest, a group's consumer reads everything appended after its creation",
          "[as-kafka]") {
  const bool is_cluster = GENERATE(false, true);
  const bool subscribes = GENERATE(false, true);
  CAPTURE(is_cluster, subscribes);
  TwoPartitions t(is_cluster);
  t.Commit(t.a, 2);
  Consumer consumer = t.NewGroupConsumer(AutoOffsetReset::kLatest, subscribes);
  t.Append("b3");
  CHECK(consumer.Position(t.a).value() == 2);
  CHECK(consumer.Position(t.b).value() == 3);
  CHECK_THAT(Read(&consumer, 2), Catch::Matchers::UnorderedEquals(Values{"a2", "b3"}));
  REQUIRE(consumer.Seek(t.a, OffsetSpec::Committed()).ok());
  CHECK(Read(&consumer, 1) == Values{"a2"});
}

TEST_CASE("without a position or a reset policy, every Poll fails until Seek", "[as-kafka]") {
  const bool is_cluster = GENERATE(false, true);
  const bool subscribes = GENERATE(false, true);
  CAPTURE(is_cluster, subscribes);
  TwoPartitions t(is_cluster);
  t.Commit(t.b, 3);
  SECTION("no offset was committed") {}
  SECTION("the records at the committed offset were deleted") {
    t.Commit(t.a, 0);
    REQUIRE(t.topic.DeleteRecords(0, 1).ok());
  }
  Consumer consumer = t.NewGroupConsumer(AutoOffsetReset::kNone, subscribes);
  ConsumerRecords records;
  CHECK(ReasonOf(consumer.Poll(kTimeout, &records)) == ErrorReason::kBelowLogStart);
  CHECK(ReasonOf(consumer.Poll(absl::ZeroDuration(), &records)) == ErrorReason::kBelowLogStart);
  REQUIRE(consumer.Pause({t.a}).ok());
  t.Append("b3");
  CHECK(Read(&consumer, 1) == Values{"b3"});
  REQUIRE(consumer.Resume({t.a}).ok());
  REQUIRE(consumer.Seek(t.a, OffsetSpec::At(1)).ok());
  CHECK(Read(&consumer, 2) == Values{"a1", "a2"});
}

TEST_CASE("by default, a group is told once about deleted records", "[as-kafka]") {
  const bool is_cluster = GENERATE(false, true);
  const bool subscribes = GENERATE(false, true);
  CAPTURE(is_cluster, subscribes);
  TwoPartitions t(is_cluster);
  t.Commit(t.a, 0);
  t.Commit(t.b, 3);
  REQUIRE(t.topic.DeleteRecords(0, 2).ok());
  Consumer consumer = t.NewGroupConsumer(ConsumerOptions().auto_offset_reset, subscribes);
  ConsumerRecords records;
  const absl::Status lost = consumer.Poll(kTimeout, &records);
  CHECK(ReasonOf(lost) == ErrorReason::kBelowLogStart);
  CHECK_THAT(lost.ToString(), Catch::Contains("-0: the records at offsets 0 to 1"));
  CHECK(t.log.CommittedOffsets(t.group).value().at(0).offset == 2);
  CHECK(Read(&consumer, 1) == Values{"a2"});
}

TEST_CASE("without a reset policy, a member of a cluster's group can Seek before its first Poll",
          "[as-kafka]") {
  TwoPartitions t(/*is_cluster=*/true);
  KafkaClientOptions options = t.cluster.Options();
  options.configs = {{"partition.assignment.strategy",
                      GENERATE(as<std::string>(), "cooperative-sticky", "range")}};
  Log log = *OpenKafka(options, "member");
  Consumer consumer = *log.NewConsumer(
      {.group = t.group, .topics = {t.name}, .auto_offset_reset = AutoOffsetReset::kNone});
  CHECK(ReasonOf(consumer.Position(t.a).status()) == ErrorReason::kBelowLogStart);
  REQUIRE(consumer.Seek(OffsetSpec::Last(1)).ok());
  CHECK_THAT(Read(&consumer, 2), Catch::Matchers::UnorderedEquals(Values{"a2", "b2"}));
  REQUIRE(consumer.Commit().ok());
  CHECK(log.CommittedOffsets(t.group).value().at(1).offset == 3);
}

TEST_CASE("a cluster consumer can seek while the CPUs are busy") {
  TwoPartitions orders(/*is_cluster=*/true);
  Consumer consumer = *orders.log.NewConsumer({.assignment = {orders.a}});
  REQUIRE(Read(&consumer, 3).size() == 3);
  std::vector<std::jthread> busy;
  for (unsigned i = 0; i < 4 * std::thread::hardware_concurrency(); ++i) {
    busy.emplace_back([](const std::stop_token& token) {
      while (!token.stop_requested()) continue;
    });
  }
  for (int i = 0; i < 2000; ++i) {  // Resume seeks without a request to the cluster
    REQUIRE(consumer.Pause({orders.a}).ok());
    REQUIRE(consumer.Resume({orders.a}) == absl::OkStatus());
  }
}

}  // namespace
}  // namespace eventlog::test
