// Serves a log over the Kafka protocol. Owns the event loop and its thread, the sockets and the
// request handler.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "engine/engine.h"
#include "eventlog/kafka_server.h"
#include "io/event_fd.h"
#include "kafka/console/console.h"
#include "kafka/request/brokers.h"
#include "kafka/request_handler.h"
#include "net/address.h"
#include "net/frame_server.h"
#include "net/http_server.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

class Service;

// Turns a server into one or more test brokers. Their console needs no login.
struct TestSetup {
  Topology* topology = nullptr;  // must outlive the server
  std::optional<BrokerSettings> settings = {};
  bool opens_local_http = false;  // on loopback addresses, only Kafka clients must log in
  RequestHandler::MakeHooks make_hooks = {};
  // Returns additional HTTP routes. Called once, before the server accepts connections.
  std::function<absl::StatusOr<std::vector<net::HttpRoute>>(Service*)> make_routes = {};
};

class Service {
 public:
  // Starts the server, and fails with the same errors as KafkaServer::Start.
  static absl::StatusOr<std::unique_ptr<Service>> Start(std::shared_ptr<internal::Engine> engine,
                                                        const KafkaServerOptions& options,
                                                        const TestSetup& test = {});
  // Closes all connections, and waits for the requests that are blocked on disk I/O.
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  const std::string& address() const { return address_; }
  Brokers* brokers() { return &brokers_; }
  net::Loop* loop() { return &loop_; }
  RequestHandler* handler() { return &handler_; }
  // Makes one of the brokers refuse Kafka clients, or accept them again. Loop thread only.
  void RefuseClients(int32_t broker, bool refuses) {
    servers_[static_cast<std::size_t>(broker - Topology::kFirst)]->RefuseFrames(refuses);
  }
  // Makes the routes that store their body fail while a memory log is at its limit.
  std::vector<net::HttpRoute> WithLimit(std::vector<net::HttpRoute> routes);

 private:
  // Clears the log's "is served" flag when this object is destroyed.
  struct Unmark {
    void operator()(std::atomic<bool>* is_served) const { is_served->store(false); }
  };
  using Mark = std::unique_ptr<std::atomic<bool>, Unmark>;

  Service(std::shared_ptr<internal::Engine> engine, Mark mark, const KafkaServerOptions& options,
          const TestSetup& test, internal::EventFd records_ready);
  // Adds a broker that listens at these addresses, one for each listener.
  absl::Status Listen(const std::vector<net::Address>& addresses, net::FrameServerOptions sockets,
                      const net::FrameServer::Handler& handler);
  // Does nothing unless the log is replicated.
  void AnnounceToReplicas(const std::vector<net::Address>& addresses, bool has_logins);
  // Returns null unless the options enable the console or this is a test broker.
  std::unique_ptr<Console> MakeConsole(const KafkaServerOptions& options, bool is_for_tests);
  // Serves the server's own routes and `more` on the Kafka port.
  std::unique_ptr<net::HttpServer> MakeHttp(const KafkaServerOptions& options, bool needs_login,
                                            std::string proxy_origin,
                                            std::vector<net::HttpRoute> more);

  // Declared first, so that it outlives the event loop's pending tasks.
  const std::shared_ptr<internal::Engine> engine_;
  const Mark mark_;
  net::Loop loop_;
  Brokers brokers_;
  RequestHandler handler_;
  std::unique_ptr<Console> console_;                        // null if disabled
  std::unique_ptr<net::HttpServer> http_;                   // shared by all brokers
  std::vector<std::unique_ptr<net::FrameServer>> servers_;  // one for each broker
  std::string address_;                                     // address of the first broker
};

}  // namespace eventlog::inline v1::kafka
