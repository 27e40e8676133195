// A Kafka broker for tests of programs that use Kafka clients: there in a millisecond, and broken
// on demand. Link eventlog::kafka. `eventlog serve --memory` is the same for other languages.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/kafka_server.h"
#include "eventlog/log.h"
#include "eventlog/options.h"
#include "eventlog/record.h"

namespace eventlog::inline v1 {

// Which requests of clients a TestBroker meets with a fault, and with which. The names are Kafka's.
// A name that is none of Kafka's aborts the test, which would test nothing. `eventlog serve` takes
// the same fields as JSON.
struct KafkaFault {
  // In `times`: every request, until TestBroker::Heal.
  static constexpr int32_t kAlways = std::numeric_limits<int32_t>::max();

  // "Produce", "Fetch", "JoinGroup". Empty: every request, except for ApiVersions, by which a
  // client begins.
  std::string api = {};
  // Only requests that name this topic. Empty: all.
  std::string topic = {};
  // Only requests of this client. Empty: of all.
  std::string client_id = {};
  // How many requests it meets. Default: the next one.
  int32_t times = 1;
  // Answers with this error, "NOT_LEADER_OR_FOLLOWER", and does nothing else. Empty: does what was
  // asked.
  std::string error = {};
  // Answers so much later, in real time.
  absl::Duration delay = absl::ZeroDuration();
  // Closes the connection in place of an answer. Without `error` the request has been done: the
  // client cannot know.
  bool disconnect = false;
  // Only requests to this broker. 0: to all.
  int32_t broker = 0;
};

// A request that a TestBroker has got.
struct KafkaRequest {
  std::string api = {};        // "Produce"
  int32_t version = 0;         // of the API
  std::string client_id = {};  // as the client calls itself
  // All fields as JSON without spaces, "acks":-1. Records have "key", "value" and "headers"; other
  // bytes are in base64.
  std::string body = {};
};

// A broker with a log of its own in memory. Thread-safe. Make one for each test case, or use one
// for all and Reset it. Programs in other languages control it by JSON over HTTP, on the port of
// the clients.
class TestBroker {
 public:
  // On a free port of this machine. Aborts the test when it cannot start.
  TestBroker();
  // With these topics, from the beginning and after each Reset. Returns the errors of
  // KafkaServer::Start and Log::CreateTopic. `brokers`: how many clients see, 1 to 100. They share
  // the log. Broker 1 leads partition 0 of each topic, broker 2 partition 1 and so on, and broker 1
  // coordinates the groups and transactions.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<TestBroker>> Start(
      const KafkaServerOptions& options, std::map<std::string, TopicOptions> topics = {},
      int32_t brokers = 1);
  ~TestBroker();
  TestBroker(const TestBroker&) = delete;
  TestBroker& operator=(const TestBroker&) = delete;

  // For the clients' bootstrap.servers: "127.0.0.1:43121". It is that of broker 1. With "http://"
  // before it, it is the URL of a Schema Registry.
  std::string address() const;
  // What clients produce is here, and what is appended here they consume.
  Log& log();

  // The next three abort the test on an error. Over HTTP they are there for other languages.
  //
  // Creates a topic. Without a number of partitions it gets KafkaServerOptions::num_partitions.
  void CreateTopic(const std::string& name, TopicOptions options = {});
  // Appends a record, as if a client had sent it. Creates the topic if there is none.
  RecordMetadata Append(const std::string& topic, const ProducerRecord& record);
  // What a consumer with isolation.level=read_committed would get now, by partition and offset. A
  // topic that nobody has used has none.
  std::vector<Record> Records(const std::string& topic) const;

  // Meets requests from now on. Of several faults that fit the oldest is taken. Aborts the test
  // when the fault does nothing.
  void Inject(KafkaFault fault);
  // Those that have not met all their requests yet.
  std::vector<KafkaFault> Faults() const;
  // Forgets all faults.
  void Heal();
  // The requests so far, in the order they came, of one API or of all. The newest ten thousand are
  // kept, as long as their bodies have less than 256 MiB.
  std::vector<KafkaRequest> Requests(std::string_view api = {}) const;
  // Moves the time of the log and its groups forward: records expire, members that send no
  // heartbeats are gone, and transactions that are open for too long are aborted.
  void Advance(absl::Duration by);
  // Makes a broker the leader of a partition. The others refuse requests for it from now on, by
  // NOT_LEADER_OR_FOLLOWER, and clients look for the new leader. Aborts the test when there is no
  // such broker.
  void MoveLeader(const std::string& topic, int32_t partition, int32_t broker);
  // Moves the coordinator of a group or of a transactional id. Clients learn it by NOT_COORDINATOR.
  void MoveCoordinator(const std::string& group_or_id, int32_t broker);
  // Makes it as it was at the beginning: without records, groups, schemas, faults and requests, and
  // with the first leaders. Clients stay connected, except those that wait for an answer. Members
  // of groups learn it from their next heartbeats, and read nothing before.
  void Reset();

 private:
  struct State;
  explicit TestBroker(std::unique_ptr<State> state);

  const std::unique_ptr<State> state_;
};

}  // namespace eventlog::inline v1
