// The brokers that clients see. A server is one broker, and lists those of its log's other
// replicas. A test can have several, all backed by the same log. Initially, broker 1 leads
// partition 0 of each topic, broker 2 leads partition 1, and so on, and broker 1 coordinates all
// groups and transactions. A test can move these roles to other brokers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/mutex.h"
#include "engine/replicas/replicas.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/protocol/placement_messages.h"
#include "kafka/protocol/transaction_messages.h"
#include "kafka/request/cluster.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"
#include "net/address.h"

namespace eventlog::inline v1::kafka {

// Whether requests with this key must reach the leader of their partitions.
bool IsForLeader(int16_t api_key);

// Thread-safe, except for Add.
class Brokers {
 public:
  static constexpr int32_t kFirst = 1;

  // `replicas` is null unless the log is replicated.
  explicit Brokers(const internal::Replicas* replicas = nullptr) : replicas_(replicas) {}

  // Adds a listener, which has one address per broker. Metadata tells the listener's clients that
  // the first broker is at `advertised`, and the others are at the following ports. If `advertised`
  // is empty, metadata contains the address that the client connected to. Clients of other
  // listeners never see these addresses. Fails with InvalidArgument (kInvalidOption). Call it
  // before the first request.
  absl::Status AddListener(const std::string& advertised);
  // Adds a broker with this port to a listener (0 is the first). Call it before the first request.
  void Add(std::size_t listener, uint16_t port) { listeners_[listener].ports.push_back(port); }
  // Returns the address of a listener's first broker, which has `host` unless one is advertised.
  net::Address AddressOf(std::size_t listener, const std::string& host) const {
    const Listener& own = listeners_[listener];
    return own.advertised.value_or(net::Address{host, own.ports.front()});
  }
  // Returns the hosts of the listeners that advertise a fixed address.
  std::vector<std::string> advertised_hosts() const {
    std::vector<std::string> hosts;
    for (const auto& listener : listeners_) {
      if (listener.advertised.has_value()) hosts.push_back(listener.advertised->host);
    }
    return hosts;
  }

  int32_t count() const { return static_cast<int32_t>(listeners_.front().ports.size()); }
  // Returns the brokers, with the addresses that are advertised to this client.
  Cluster Describe(const net::Peer& peer) const;

  // --- The remaining methods know only the brokers of this server.
  // Returns the id of the broker that the client is connected to.
  int32_t ReachedBy(const net::Peer& peer) const;
  int32_t LeaderOf(const std::string& topic, int32_t partition) const;
  // `key` is a group id or a transactional id.
  int32_t CoordinatorOf(const std::string& key) const;

  // Removes from the response all groups, transactions or partitions whose coordinator or leader is
  // not the broker that the client is connected to.
  void KeepLocal(const net::Peer& peer, ListGroupsResponse* listed) const;
  void KeepLocal(const net::Peer& peer, ListTransactionsResponse* listed) const;
  void KeepLocal(const net::Peer& peer, DescribeLogDirsResponse* listed) const;

  // Both return InvalidArgument when there is no such broker.
  absl::Status MoveLeader(const std::string& topic, int32_t partition, int32_t to);
  absl::Status MoveCoordinator(const std::string& key, int32_t to);
  // Restores the initial leaders and coordinators.
  void Reset();

  // Returns the error for a request that was sent to the wrong broker, or kNone.
  ErrorCode Redirect(const Exchange& exchange, TopicFinder* topics) const;

 private:
  absl::Status Check(int32_t broker) const;
  bool LeadsAll(const Exchange& exchange, TopicFinder* topics) const;
  bool CoordinatesAll(const Exchange& exchange) const;

  struct Listener {
    std::optional<net::Address> advertised = {};
    std::vector<uint16_t> ports = {};  // one port for each broker
  };

  const internal::Replicas* const replicas_;
  std::vector<Listener> listeners_;
  mutable internal::Mutex mutex_;
  // only partitions whose leader a test has moved
  std::map<std::pair<std::string, int32_t>, int32_t> leaders_ ABSL_GUARDED_BY(mutex_);
  // only ids whose coordinator a test has moved
  std::map<std::string, int32_t> coordinators_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka
