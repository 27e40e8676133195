// An event store with Kafka clients and the mirror.
#include "eventlog/event_store.h"

#include "eventlog/kafka_client.h"
#include "eventlog/kafka_mirror.h"
#include "eventlog/kafka_server.h"
#include "support/catch.h"
#include "support/temp_dir.h"

namespace eventlog::test {
namespace {

struct Cluster {
  Log log = *Log::Open({.memory = true});
  KafkaServer server = *KafkaServer::Start(log);
  const KafkaClientOptions kafka = {.bootstrap_servers = server.address()};
};

TEST_CASE("an event store is mirrored, but neither handed over nor opened on a cluster") {
  Cluster cluster;
  const TempDir directory;
  const KafkaMirrorOptions options = {.kafka = cluster.kafka, .name = "shop", .topics = {"*"}};
  {
    Log log = *Log::Open({.directory = directory.path()});
    const EventStore store = *EventStore::Open(log, "events");
    REQUIRE(store.Append({{"a", "T", "erased"}, {"b", "T", "kept"}, {"a", "T", "erased"}}).ok());
    REQUIRE(store.Erase({.stream = "a"}).ok());
    REQUIRE(KafkaMirror::Start(log, options)->CatchUp(absl::Minutes(1)) == absl::OkStatus());
  }
  auto consumer = *cluster.log.NewConsumer({.topics = {"events"}});
  ConsumerRecords records;
  REQUIRE(consumer.Poll(absl::Minutes(1), &records).ok());
  REQUIRE_FALSE(records.empty());
  CHECK(records[0].value() == "kept");
  CHECK(records[0].headers().Last("@type") == "T");
  CHECK_THAT(KafkaMirror::HandOver(directory.path(), options, absl::Minutes(1)).ToString(),
             Catch::Contains("topic events is an event store"));
  CHECK(Log::Open({.directory = directory.path()}).ok());
  Log remote = *OpenKafka(cluster.kafka, "shop");
  CHECK(absl::IsUnimplemented(EventStore::Open(remote, "events").status()));
}

TEST_CASE("a Kafka client reads an event store, but cannot change it") {
  Cluster cluster;
  const EventStore store = *EventStore::Open(cluster.log, "events");
  REQUIRE(store.Append({{"a", "T", "erased"}, {"b", "T", "kept"}}).ok());
  REQUIRE(store.Erase({.stream = "a"}).ok());
  Log remote = *OpenKafka(cluster.kafka, "shop");
  const Topic topic = *remote.OpenTopic("events");
  CHECK(absl::IsInvalidArgument(topic.Append({.key = "a", .value = "forged"}).status()));
  CHECK_FALSE(topic.DeleteRecords(0, 2).ok());
  CHECK(store.Describe()->head == 3);
  auto consumer = *remote.NewConsumer({.topics = {"events"}});
  ConsumerRecords records;
  while (records.empty()) REQUIRE(consumer.Poll(absl::Minutes(1), &records).ok());
  CHECK(records[0].offset() == 1);
  CHECK(records[0].value() == "kept");
}

}  // namespace
}  // namespace eventlog::test
