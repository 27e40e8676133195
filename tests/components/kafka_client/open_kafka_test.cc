// Tests that a Log from OpenKafka behaves like a local log, or reports that Kafka lacks the
// feature.
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <thread>
#include <vector>

#include "components/kafka_client/read_values.h"
#include "components/kafka_client/test_cluster.h"
#include "kafka_client/kafka_cluster.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

TEST_CASE("records appended to a cluster are read back unchanged", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string name = cluster.Unique("orders");
  const Topic orders = *log.OpenTopic(name, {.partitions = 3});
  CHECK(orders.name() == name);
  CHECK(orders.partitions() == 3);
  const absl::Time time = absl::FromUnixMillis(1'700'000'000'123);
  const auto first = orders.Append({.key = "ann",
                                    .value = "1",
                                    .headers = {{"a", "x"}, {"a", nullptr}, {"b", ""}},
                                    .timestamp = time});
  REQUIRE(first.ok());
  CHECK(first->timestamp == time);
  std::vector<RecordMetadata> places;
  const ProducerRecord more[] = {
      {.key = "ann"}, {.value = "3", .partition = 2}, {.key = "", .value = ""}};
  REQUIRE(orders.AppendAll(more, &places).ok());
  CHECK(places[0].partition == first->partition);
  CHECK(places[0].offset == first->offset + 1);
  CHECK(places[1].partition == 2);

  Consumer consumer = *log.NewConsumer({.topics = {name}});
  std::vector<Record> all;
  ConsumerRecords records;
  while (!records.caught_up()) {
    REQUIRE(consumer.Poll(absl::Seconds(1), &records).ok());
    for (const RecordView& record : records) all.push_back(record.ToOwned());
  }
  REQUIRE(all.size() == 4);
  const auto is_ann = [](const Record& record) { return record.key == "ann"; };
  const auto ann = std::find_if(all.begin(), all.end(), is_ann);
  CHECK(ann->topic == name);
  CHECK(ann->timestamp == time);
  CHECK(ann->value == "1");
  const HeadersView headers = ann->headers.view();
  REQUIRE(headers.size() == 3);
  auto header = headers.begin();
  CHECK(((*header).key == "a" && (*header).value.view() == "x"));
  ++header;
  CHECK((*header).value.is_null());
  ++header;
  CHECK(((*header).key == "b" && !(*header).value.is_null()));
  const auto tombstone = std::find_if(std::next(ann), all.end(), is_ann);
  REQUIRE(tombstone != all.end());
  CHECK(tombstone->value == std::nullopt);
  CHECK(std::count_if(all.begin(), all.end(), [](auto& r) { return !r.key.has_value(); }) == 1);
}

TEST_CASE("a key maps to the same partition in a cluster as in a local log", "[as-kafka]") {
  const Cluster cluster;
  Log remote = cluster.Open();
  Log local = *Log::Open({.memory = true});
  const std::string name = cluster.Unique("keys");
  const Topic a = *remote.OpenTopic(name, {.partitions = 7});
  const Topic b = *local.OpenTopic(name, {.partitions = 7});
  for (int i = 0; i < 20; ++i) {
    const std::string key = std::to_string(i);
    CHECK(a.Append({.key = key, .value = ""})->partition ==
          b.Append({.key = key, .value = ""})->partition);
  }
}

TEST_CASE("a group in a cluster resumes after its last commit", "[as-kafka]") {
  const Cluster cluster;
  const std::string name = cluster.Unique("orders");
  const std::string group = cluster.Unique("billing");
  {
    Log log = cluster.Open();
    const Topic orders = *log.OpenTopic(name);
    for (const char* value : {"1", "2", "3", "4"}) REQUIRE(orders.Append({.value = value}).ok());
    Consumer consumer = *log.NewConsumer({.group = group, .topics = {name}, .max_poll_records = 2});
    CHECK(consumer.Assignment() == std::vector<TopicPartition>{{name, 0}});
    CHECK(Read(&consumer, 2) == std::vector<std::string>{"1", "2"});
    REQUIRE(consumer.Commit().ok());
    CHECK(consumer.Committed()->at(0).offset == 2);
    CHECK(*consumer.Lag() == 2);
    CHECK(ReasonOf(log.NewConsumer({.group = group, .topics = {name}}).status()) ==
          ErrorReason::kGroupActive);
    CHECK(log.DescribeGroup(group)->members.size() == 1);
    CHECK(ReasonOf(log.DeleteGroup(group)) == ErrorReason::kGroupActive);
  }
  Log log = cluster.Open();
  CHECK(log.CommittedOffsets(group)->at(0).offset == 2);
  CHECK(log.DescribeGroup(group)->members.empty());  // the member left without timing out
  CHECK(log.DescribeGroup(group)->partitions.at(0).lag == 2);
  Consumer consumer = *log.NewConsumer({.group = group, .topics = {name}});
  CHECK(Read(&consumer, 2) == std::vector<std::string>{"3", "4"});
  REQUIRE(consumer.Close().ok());
  REQUIRE(log.AlterOffsets(group, {{{name, 0, 1, -1, "by hand"}}}).ok());
  CHECK(log.CommittedOffsets(group)->at(0).metadata == "by hand");
  const auto groups = *log.ListGroups();
  CHECK(std::find(groups.begin(), groups.end(), group) != groups.end());
  REQUIRE(log.DeleteGroup(group).ok());
  CHECK(log.CommittedOffsets(group)->empty());
  CHECK(ReasonOf(log.DescribeGroup(group).status()) == ErrorReason::kUnknownGroup);
}

TEST_CASE("consumers of a group in a cluster share its partitions", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string name = cluster.Unique("shared");
  const std::string group = cluster.Unique("workers");
  const Topic topic = *log.OpenTopic(name, {.partitions = 4});
  const ConsumerOptions options = {
      .group = group, .topics = {name}, .assignor = Assignor::kUniform};
  Consumer first = *log.NewConsumer(options);
  CHECK(first.Assignment().size() == 4);
  for (int i = 0; i < 4; ++i) REQUIRE(topic.Append({.value = "a", .partition = i}).ok());
  CHECK(Read(&first, 4).size() == 4);

  Consumer second = *log.NewConsumer(options);
  ConsumerRecords records;
  std::vector<TopicPartition> revoked;
  for (int i = 0; i < 60 && second.Assignment().size() < 2; ++i) {
    REQUIRE(first.Poll(absl::Milliseconds(100), &records).ok());
    if (!records.revoked().empty()) {
      CHECK(records.empty());
      revoked.assign(records.revoked().begin(), records.revoked().end());
      CHECK(first.Commit().ok());  // it still owns the revoked partitions
    }
    REQUIRE(second.Poll(absl::Milliseconds(100), &records).ok());
    CHECK(records.empty());  // everything was committed
  }
  CHECK(revoked.size() == 2);
  CHECK(first.Assignment().size() == 2);
  CHECK(second.Assignment() == revoked);
}

TEST_CASE("a Write to a cluster stores all its records and offsets, or none", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string from = cluster.Unique("orders");
  const std::string to = cluster.Unique("invoices");
  const std::string group = cluster.Unique("billing");
  const Topic orders = *log.OpenTopic(from);
  const Topic invoices = *log.OpenTopic(to);
  for (int i = 0; i < 10; ++i) REQUIRE(orders.Append({.value = std::to_string(i)}).ok());
  Consumer consumer = *log.NewConsumer({.group = group, .topics = {from}});
  WriteBatch batch;
  for (int done = 0; done < 10;) {
    ConsumerRecords records;
    REQUIRE(consumer.Poll(absl::Seconds(1), &records).ok());
    batch.Clear();
    for (const RecordView& order : records) batch.Append(invoices, order);
    batch.CommitOffsets(consumer.GroupMetadata(), records.NextOffsets());
    std::vector<RecordMetadata> places;
    const absl::Status written = log.Write(batch, &places);
    INFO(written);
    REQUIRE(written.ok());
    REQUIRE(places.size() == records.size());
    done += static_cast<int>(records.size());
  }
  CHECK(log.CommittedOffsets(group)->at(0).offset == 10);

  // One invalid element prevents the whole write.
  batch.Clear();
  batch.Append(invoices, {.value = "lost"})
      .CommitOffsets({.group = group}, {{"no-such-topic", 0, 1}});
  const absl::Status refused = log.Write(batch);
  CHECK(absl::IsUnimplemented(refused));
  CHECK(FailedIndex(refused) == 1);
  Consumer reader = *log.NewConsumer({.topics = {to}});
  CHECK(Read(&reader, 10).size() == 10);
  ConsumerRecords records;
  while (!records.caught_up()) {
    REQUIRE(reader.Poll(absl::Milliseconds(100), &records).ok());
    CHECK(records.empty());
  }
  CHECK(*reader.Lag() == 0);  // the transaction marker counts as read
}

TEST_CASE("large appends are split into batches that fit the topic's max.message.bytes",
          "[as-kafka]") {
  const Cluster cluster;
  const std::string name = cluster.Unique("small");
  const auto client = *kafka_client::Client::Open(RD_KAFKA_PRODUCER, cluster.Options(), {});
  REQUIRE(
      kafka_client::CreateTopic(client, {.name = name, .configs = {{"max.message.bytes", "10000"}}})
          .ok());
  Log log = cluster.Open();
  const Topic topic = *log.OpenTopic(name);
  const std::string value(200, 'x');
  const std::vector<ProducerRecord> records(2'000, {.value = value});
  const absl::Status appended = topic.AppendAll(records);
  INFO(appended);
  CHECK(appended.ok());
  WriteBatch batch;
  for (const ProducerRecord& record : records) batch.Append(topic, record);
  const absl::Status written = log.Write(batch);
  INFO(written);
  CHECK(written.ok());
  CHECK(ReasonOf(topic.Append({.value = std::string(10'000, 'x')}).status()) ==
        ErrorReason::kRecordTooLarge);
}

TEST_CASE("a topic created in a cluster accepts any record timestamp", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const Topic jobs = *log.OpenTopic(cluster.Unique("jobs"));
  CHECK(jobs.Append({.value = "", .timestamp = absl::Now() + absl::Hours(24)}).ok());
  CHECK(jobs.Append({.value = "", .timestamp = absl::FromUnixSeconds(1)}).ok());
}

TEST_CASE("a second OpenKafka with the same name fences the Write calls of the first",
          "[as-kafka]") {
  const Cluster cluster;
  Log old = cluster.Open("billing");
  const Topic orders = *old.OpenTopic(cluster.Unique("orders"));
  WriteBatch batch;
  batch.Append(orders, {.value = "1"});
  REQUIRE(old.Write(batch).ok());
  Log next = cluster.Open("billing");
  const absl::Status refused = old.Write(batch);
  INFO(refused);
  CHECK(ReasonOf(refused) == ErrorReason::kLocked);
  CHECK(ReasonOf(old.Write(batch)) == ErrorReason::kLocked);
  CHECK(orders.Append({.value = "2"}).ok());
}

TEST_CASE("seeking, pausing and offset lookups work in a cluster as in a local log", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string name = cluster.Unique("numbers");
  const Topic topic = *log.OpenTopic(name);
  for (int i = 0; i < 10; ++i) {
    REQUIRE(
        topic.Append({.value = std::to_string(i), .timestamp = absl::FromUnixSeconds(i + 1)}).ok());
  }
  CHECK(topic.GetWatermarks(0)->high_watermark == 10);
  CHECK(topic.ListOffsets(OffsetSpec::Last(3))->at(0).offset == 7);
  CHECK(topic.ListOffsets(OffsetSpec::ForTimestamp(absl::FromUnixSeconds(5)))->at(0).offset == 4);
  const absl::Status beyond = topic.ListOffsets(OffsetSpec::At(11)).status();
  CHECK(ReasonOf(beyond) == ErrorReason::kBeyondHighWatermark);
  CHECK(ActualOffset(beyond) == 10);

  Consumer consumer =
      *log.NewConsumer({.topics = {name}, .from = OffsetSpec::At(2), .until = OffsetSpec::At(5)});
  CHECK(Read(&consumer, 3) == std::vector<std::string>{"2", "3", "4"});
  ConsumerRecords records;
  REQUIRE(consumer.Poll(absl::InfiniteDuration(), &records).ok());  // returns at `until`
  CHECK(records.caught_up());
  CHECK(*consumer.Position({name, 0}) == 5);
  REQUIRE(consumer.Seek(OffsetSpec::At(3)).ok());
  CHECK(Read(&consumer, 2) == std::vector<std::string>{"3", "4"});

  Consumer pausing = *log.NewConsumer({.topics = {name}, .max_poll_records = 3});
  CHECK(Read(&pausing, 3) == std::vector<std::string>{"0", "1", "2"});
  const TopicPartition zero = {name, 0};
  REQUIRE(pausing.Pause({&zero, 1}).ok());
  REQUIRE(pausing.Poll(absl::Milliseconds(200), &records).ok());
  CHECK(records.empty());
  CHECK(records.caught_up());
  const absl::Status resumed = pausing.Resume({&zero, 1});
  INFO(resumed);
  REQUIRE(resumed.ok());
  CHECK(Read(&pausing, 3) == std::vector<std::string>{"3", "4", "5"});

  REQUIRE(topic.DeleteRecords(0, 8).ok());
  CHECK(topic.GetWatermarks(0)->log_start_offset == 8);
}

TEST_CASE("a cluster producer runs callbacks in order, and Flush waits for them", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const Topic topic = *log.OpenTopic(cluster.Unique("clicks"));
  Producer producer = *log.NewProducer({.buffer_bytes = 10'000});
  std::vector<int64_t> offsets;
  for (int i = 0; i < 1'000; ++i) {
    REQUIRE(
        producer
            .Send(topic, {.value = std::string(50, 'x')},
                  [&](const auto& place) { offsets.push_back(place.ok() ? place->offset : -1); })
            .ok());
  }
  REQUIRE(producer.Flush().ok());
  REQUIRE(offsets.size() == 1'000);
  CHECK(std::is_sorted(offsets.begin(), offsets.end()));
  CHECK(offsets.front() == 0);
  CHECK(ReasonOf(producer.Send(topic, {.value = std::string(20'000, 'x')})) ==
        ErrorReason::kRecordTooLarge);
  CHECK(producer.Close().ok());
  CHECK(ReasonOf(producer.Send(topic, {.value = "late"})) == ErrorReason::kClosed);
}

TEST_CASE("the ReadyFd of a cluster consumer becomes readable when records arrive", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string name = cluster.Unique("events");
  const Topic topic = *log.OpenTopic(name);
  Consumer consumer = *log.NewConsumer({.topics = {name}});
  pollfd ready = {.fd = *consumer.ReadyFd(), .events = POLLIN, .revents = 0};
  ConsumerRecords records;
  REQUIRE(topic.Append({.value = "1"}).ok());
  for (int i = 0; i < 100 && records.empty(); ++i) {
    REQUIRE(poll(&ready, 1, 10'000) == 1);
    REQUIRE(consumer.Poll(absl::ZeroDuration(), &records).ok());
  }
  CHECK(records.size() == 1);
  consumer.Wakeup();
  CHECK(poll(&ready, 1, 10'000) == 1);
  CHECK(ReasonOf(consumer.Poll(absl::InfiniteDuration(), &records)) == ErrorReason::kWokenUp);
}

TEST_CASE("topics in a cluster can be created, described, altered and deleted", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string name = cluster.Unique("prices");
  REQUIRE(log.CreateTopic(name, {.partitions = 2, .retention = absl::Hours(3)}).ok());
  CHECK(ReasonOf(log.CreateTopic(name).status()) == ErrorReason::kTopicExists);
  CHECK(log.OpenTopic(name, {.partitions = 2, .retention = absl::Hours(3)}).ok());
  CHECK(ReasonOf(log.OpenTopic(name, {.partitions = 3}).status()) == ErrorReason::kConfigMismatch);
  REQUIRE(log.AlterTopic(name, {.partitions = 3, .retention = absl::Hours(4)}).ok());
  const TopicDescription remote = *log.DescribeTopic(name);
  CHECK(remote.partitions.size() == 3);
  CHECK(remote.options.retention == absl::Hours(4));
  const auto topics = *log.ListTopics();
  CHECK(std::find(topics.begin(), topics.end(), name) != topics.end());
  REQUIRE(log.DeleteTopic(name).ok());
  CHECK(ReasonOf(log.DeleteTopic(name)) == ErrorReason::kUnknownTopic);
  CHECK(ReasonOf(log.NewConsumer({.topics = {cluster.Unique("none")}}).status()) ==
        ErrorReason::kUnknownTopic);

  // the default retention is that of a local log, not Kafka's
  const std::string forever = cluster.Unique("forever");
  REQUIRE(log.OpenTopic(forever).ok());
  CHECK(log.DescribeTopic(forever)->options.retention == absl::InfiniteDuration());
  const Topic compacted =
      *log.OpenTopic(cluster.Unique("table"), {.cleanup_policy = CleanupPolicy::kCompact});
  CHECK(absl::IsInvalidArgument(compacted.Append({.value = "no key"}).status()));
}

// Apache Kafka's controller acknowledges a change before the brokers have applied it.
TEST_CASE("a compacted topic with records in a cluster grows only by force", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string name = cluster.Unique("users");
  const Topic users = *log.CreateTopic(name, {.cleanup_policy = CleanupPolicy::kCompact});
  REQUIRE(users.Append({.key = "ann", .value = "v"}).ok());
  CHECK(ReasonOf(log.AlterTopic(name, {.partitions = 2})) == ErrorReason::kInvalidOption);
  CHECK(log.AlterTopic(name, {.partitions = 2}, {.force = true}) == absl::OkStatus());
}

TEST_CASE("a change of a topic in a cluster is visible when the call returns", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string name = cluster.Unique("prices");
  for (int round = 0; round < 10; ++round) {
    CAPTURE(round);
    REQUIRE(log.CreateTopic(name, {.cleanup_policy = CleanupPolicy::kCompact}).ok());
    REQUIRE(log.AlterTopic(name, {.partitions = 2}).ok());
    CHECK(log.OpenTopic(name)->partitions() == 2);
    for (const char* const lag : {"3600000", "7200000", "-1"}) {
      const TopicOptions options = {.configs = {{"max.compaction.lag.ms", lag}}};
      REQUIRE(log.AlterTopic(name, options).ok());
      CHECK(log.OpenTopic(name, options).status() == absl::OkStatus());
    }
    REQUIRE(log.DeleteTopic(name).ok());
    CHECK(ReasonOf(log.DescribeTopic(name).status()) == ErrorReason::kUnknownTopic);
  }
}

TEST_CASE("features that Kafka lacks fail with Unimplemented and are named in the error",
          "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const Topic topic = *log.OpenTopic(cluster.Unique("orders"));
  const auto refuses = [](const absl::Status& status, const std::string& name) {
    INFO(status);
    CHECK(absl::IsUnimplemented(status));
    CHECK_THAT(std::string(status.message()), Catch::Contains(name));
  };
  refuses(topic.Append({.key = "a", .expected_version = 1}).status(), "expected_version");
  refuses(topic.Append({.key = "a", .expected_offset = 1}).status(), "expected_offset");
  refuses(topic.Latest("a").status(), "Topic::Latest");
  ConsumerRecords records;
  refuses(topic.History("a", 0, &records), "Topic::History");
  refuses(topic.Compact(), "Topic::Compact");
  refuses(log.OpenTopic("indexed", {.key_index = true}).status(), "key_index");
  refuses(log.OpenTopic("kept", {.retain_for_groups = {"relay"}}).status(), "retain_for_groups");
  refuses(log.NewShareConsumer({.group = "workers", .topics = {"jobs"}}).status(),
          "NewShareConsumer");
  refuses(log.Backup("elsewhere"), "Log::Backup");
  WriteBatch batch;
  batch.ExpectVersion(topic, "a", kNoValue);
  refuses(log.Write(batch), "ExpectVersion");
  refuses(KafkaServer::Start(log).status(), "KafkaServer");
}

TEST_CASE("calls on a closed cluster log fail with kClosed", "[as-kafka]") {
  const Cluster cluster;
  Log log = cluster.Open();
  const std::string name = cluster.Unique("orders");
  const Topic topic = *log.OpenTopic(name);
  Consumer consumer = *log.NewConsumer({.topics = {name}});
  absl::Status closed;
  std::thread closer([&] {
    absl::SleepFor(absl::Milliseconds(200));
    closed = log.Close();
  });
  ConsumerRecords records;
  CHECK(ReasonOf(consumer.Poll(absl::InfiniteDuration(), &records)) == ErrorReason::kClosed);
  closer.join();
  CHECK(closed.ok());
  CHECK(ReasonOf(topic.Append({.value = "late"}).status()) == ErrorReason::kClosed);
  CHECK(ReasonOf(log.ListTopics().status()) == ErrorReason::kClosed);
  CHECK(log.Close().ok());
}

// A bound port that does not listen, so connections to it are refused.
class ClosedPort {
 public:
  ClosedPort() : socket_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    REQUIRE(bind(socket_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    REQUIRE(getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    address_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  }
  ~ClosedPort() { close(socket_); }
  const std::string& address() const { return address_; }

 private:
  const int socket_;
  std::string address_;
};

TEST_CASE("OpenKafka reports the address of an unreachable cluster") {
  const ClosedPort port;
  const absl::Status away = OpenKafka({.bootstrap_servers = port.address()}, "test").status();
  INFO(away);
  CHECK(absl::IsUnavailable(away));
  CHECK_THAT(std::string(away.message()), Catch::Contains(port.address()));
  CHECK(absl::IsInvalidArgument(OpenKafka({}, "test").status()));
  CHECK(absl::IsInvalidArgument(OpenKafka({.bootstrap_servers = port.address()}, "").status()));
}

}  // namespace
}  // namespace eventlog::test
