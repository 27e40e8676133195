// Serves a log over the Kafka protocol. Owns the event loop and its thread, the sockets and the
// request handler.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/engine.h"
#include "eventlog/kafka_server.h"
#include "io/event_fd.h"
#include "kafka/console/console.h"
#include "kafka/control/resetter.h"
#include "kafka/registry/schema_registry.h"
#include "kafka/request/brokers.h"
#include "kafka/request/faults.h"
#include "kafka/request_handler.h"
#include "net/address.h"
#include "net/frame_server.h"
#include "net/http_server.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// Advances the clock of a test broker's log. Empty for a normal server.
using AdvanceClock = std::function<void(absl::Duration by)>;

class Service {
 public:
  // Starts the server, and fails with the same errors as KafkaServer::Start. With `advance`, starts
  // one or more test brokers, whose clients can inject faults and delete all data. A reset restores
  // the topics that the log has now.
  static absl::StatusOr<std::unique_ptr<Service>> Start(std::shared_ptr<internal::Engine> engine,
                                                        const KafkaServerOptions& options,
                                                        AdvanceClock advance = {},
                                                        int32_t brokers = 1);
  // Closes all connections, and waits for the requests that are blocked on disk I/O.
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  const std::string& address() const { return address_; }
  Brokers* brokers() { return &brokers_; }
  // Returns the fault injector, or null if this is not a test broker.
  Faults* faults() const { return faults_.get(); }
  // For tests; must not be called on the loop thread. Advance moves the clock forward, and Reset
  // restores the newest baseline.
  void Advance(absl::Duration by);
  absl::Status Reset();
  PlaceholderTopics* placeholder_topics() { return handler_.placeholder_topics(); }

 private:
  // Clears the log's "is served" flag when this object is destroyed.
  struct Unmark {
    void operator()(std::atomic<bool>* is_served) const { is_served->store(false); }
  };
  using Mark = std::unique_ptr<std::atomic<bool>, Unmark>;

  Service(std::shared_ptr<internal::Engine> engine, Mark mark, const KafkaServerOptions& options,
          AdvanceClock advance, internal::EventFd records_ready);
  // Adds a broker that listens at these addresses, one for each listener.
  absl::Status Listen(const std::vector<net::Address>& addresses, net::FrameServerOptions sockets,
                      const net::FrameServer::Handler& handler);
  // Returns null unless the options enable the console or this is a test broker.
  std::unique_ptr<Console> MakeConsole(const KafkaServerOptions& options);
  // Returns all HTTP routes. They are served on the Kafka port.
  std::vector<net::HttpRoute> Routes(const KafkaServerOptions& options);
  std::unique_ptr<net::HttpServer> MakeHttp(const KafkaServerOptions& options,
                                            std::string proxy_origin);
  // The implementation of Advance. Call it only on the event loop thread.
  void AdvanceNow(absl::Duration by);

  // Declared first, so that it outlives the event loop's pending tasks.
  const std::shared_ptr<internal::Engine> engine_;
  const Mark mark_;
  const int32_t num_partitions_;  // default partition count for new topics
  net::Loop loop_;
  Brokers brokers_;
  const std::unique_ptr<Faults> faults_;
  const AdvanceClock advance_;
  SchemaRegistry schemas_;  // only used by a test broker
  RequestHandler handler_;
  Resetter resetter_;                                       // only used by a test broker
  std::unique_ptr<Console> console_;                        // null if disabled
  std::unique_ptr<net::HttpServer> http_;                   // shared by all brokers
  std::vector<std::unique_ptr<net::FrameServer>> servers_;  // one for each broker
  std::string address_;                                     // address of the first broker
};

}  // namespace eventlog::inline v1::kafka
