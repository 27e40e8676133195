// A Kafka broker for testing applications that use Kafka clients. It starts in a millisecond and
// injects faults on demand. Link eventlog::kafka. `eventlog serve --memory` provides the same for
// other languages.
#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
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

// A fault that a TestBroker injects, and the requests that it applies to. API and error names are
// Kafka's. An unknown name aborts the test, which would otherwise test nothing. `eventlog serve`
// accepts the same fields as JSON.
struct KafkaFault {
  // As `times`: applies to every request, until TestBroker::Heal.
  static constexpr int32_t kAlways = (std::numeric_limits<int32_t>::max)();

  // The API to match: "Produce", "Fetch", "JoinGroup". Empty: every request except ApiVersions,
  // which a client sends first.
  std::string api = {};
  // Affects only this topic, also in a request that names others. Empty: all topics.
  std::string topic = {};
  // Affects only this partition of `topic`. Default: all partitions.
  std::optional<int32_t> partition = {};
  // Matches only requests from this client. Empty: all clients.
  std::string client_id = {};
  // The number of requests that the fault applies to. Default: the next one.
  int32_t times = 1;
  // Responds with this error, such as "NOT_LEADER_OR_FOLLOWER", without executing the request.
  // Empty: executes the request.
  std::string error = {};
  // Delays the response by this much real time. A Fetch returns its other partitions meanwhile.
  absl::Duration delay = absl::ZeroDuration();
  // Closes the connection instead of responding. Without `error` the request has been executed, but
  // the client cannot know that.
  bool disconnect = false;
  // Matches only requests to this broker. 0: all brokers.
  int32_t broker = 0;
};

// A request that a TestBroker has received.
struct KafkaRequest {
  std::string api = {};        // "Produce"
  int32_t version = 0;         // of the API
  std::string client_id = {};  // as sent by the client
  // All fields as JSON without spaces, "acks":-1. Records have "key", "value" and "headers"; other
  // bytes are in base64. SASL data, SCRAM passwords and secret config values read "[hidden]".
  std::string body = {};
};

// The configuration of a TestBroker that a Kafka cluster would have. It outlasts Reset.
struct BrokerSetup {
  // Kafka's broker configs, such as {"group.initial.rebalance.delay.ms", "3000"}. See
  // test-broker.md for those that have an effect or are ignored; any other is an error.
  std::map<std::string, std::string> settings = {};
  // Passwords by user name. Kafka clients must then log in with SASL. On a loopback address, the
  // control API needs no login, unless KafkaServerOptions::security has users too.
  std::map<std::string, std::string> users = {};
  // Rules such as "allow ann Read,Describe topic orders" or "deny * All group test-*". Without
  // rules, super users or the setting authorizer.class.name, the `users` may do everything.
  std::vector<std::string> acls = {};
};

// A broker with its own memory log. Thread-safe. Create one for each test case, or share one and
// Reset it. Tests in other languages control it with JSON over HTTP, on the same port as the Kafka
// clients.
class TestBroker {
 public:
  // Starts a broker on a free local port. Aborts the test if it cannot start.
  TestBroker();
  // Starts a broker that has these topics, initially and after each Reset. Returns the errors of
  // KafkaServer::Start and Log::CreateTopic. `brokers` is the number of brokers that clients see, 1
  // to 100; they share the log. Broker 1 leads partition 0 of each topic, broker 2 partition 1 and
  // so on, and broker 1 coordinates the groups and transactions. By default, a partition has up to
  // three replicas. InvalidArgument: `brokers` or `setup` is invalid.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<TestBroker>> Start(
      const KafkaServerOptions& options, std::map<std::string, TopicOptions> topics = {},
      int32_t brokers = 1, const BrokerSetup& setup = {});
  ~TestBroker();
  TestBroker(const TestBroker&) = delete;
  TestBroker& operator=(const TestBroker&) = delete;

  // Returns the main address, for the clients' bootstrap.servers: "127.0.0.1:43121". Prefixed
  // with "http://", it is also the URL of a Schema Registry.
  std::string address() const;
  // Returns the addresses of all brokers, separated by commas, for clients that must be able to
  // start while broker 1 is stopped.
  std::string bootstrap_servers() const;
  // Returns the broker's log. Clients produce to it and consume from it.
  Log& log();

  // The next three methods abort the test on an error. Other languages can call them over HTTP.
  //
  // Creates a topic. Without a number of partitions it gets KafkaServerOptions::num_partitions.
  // A `replication_factor` of -1 is the default one. A single broker ignores it.
  void CreateTopic(const std::string& name, const TopicOptions& options = {},
                   int32_t replication_factor = -1);
  // Appends a record, as if a client had sent it. Creates the topic if there is none.
  RecordMetadata Append(const std::string& topic, const ProducerRecord& record);
  // Returns what a consumer with isolation.level=read_committed would read now, sorted by partition
  // and offset. Empty for a topic that has not been used.
  std::vector<Record> Records(const std::string& topic) const;

  // Applies the fault to matching requests from now on. If several faults match, the oldest
  // applies. Aborts the test if the fault has no effect.
  void Inject(KafkaFault fault);
  // Returns the faults that are not used up yet.
  std::vector<KafkaFault> Faults() const;
  // Removes all faults.
  void Heal();
  // Returns the requests received so far for one API or for all, in arrival order. The newest ten
  // thousand are kept, as long as their bodies total less than 256 MiB.
  std::vector<KafkaRequest> Requests(std::string_view api = {}) const;
  // Advances the time of the log and its groups: records expire, members that send no heartbeats
  // are removed, and transactions that have been open for too long are aborted.
  void Advance(absl::Duration by);
  // Makes a broker the leader of a partition. The other brokers then reject requests for it with
  // NOT_LEADER_OR_FOLLOWER, so clients must find the new leader. Unless the broker is a replica
  // of the partition, it replaces the leader as one. Aborts the test if no such broker runs.
  void MoveLeader(const std::string& topic, int32_t partition, int32_t broker);
  // Moves the coordinator of a group or a transactional ID. Clients receive NOT_COORDINATOR.
  void MoveCoordinator(const std::string& group_or_id, int32_t broker);
  // Stops a broker. It resets the connections of Kafka clients and leaves the in-sync replicas. Its
  // coordinators move, and so do its partitions that have another in-sync replica. HTTP requests
  // are still served. Aborts the test if there is no such broker.
  void StopBroker(int32_t broker);
  // Starts a broker again. It is in sync immediately, and leads the partitions that waited for it.
  void StartBroker(int32_t broker);
  // Starts all brokers. Restores the initial topics and leaders, or the newest baseline (POST
  // /baselines), and removes faults and requests. Clients that wait for a response are
  // disconnected. Group members rejoin at their next heartbeat, and then read every record appended
  // since (see test-broker.md).
  void Reset();

 private:
  struct State;
  explicit TestBroker(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace eventlog::inline v1
