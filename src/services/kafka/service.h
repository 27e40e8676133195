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
  // Makes one of the brokers refuse connections, or accept them again. If it has the server's
  // address, it resets its Kafka connections instead, and still serves HTTP. Fails like
  // FrameServer::Listen. Loop thread only.
  absl::Status RefuseClients(int32_t broker, bool refuses);
  // Makes the routes that store their body fail while a memory log is at its limit.
  std::vector<net::HttpRoute> WithLimit(std::vector<net::HttpRoute> routes);

 private:
  // Clears the log's "is served" flag when this object is destroyed.
  struct Unmark {
    void operator()(std::atomic<bool>* is_served) const { is_served->store(false); }
  };
  struct BrokerSockets {
    std::vector<net::Address> addresses;
    std::unique_ptr<net::FrameServer> server;  // null while it refuses connections
  };
  using Mark = std::unique_ptr<std::atomic<bool>, Unmark>;

  Service(std::shared_ptr<internal::Engine> engine, Mark mark, const KafkaServerOptions& options,
          const TestSetup& test, internal::EventFd records_ready);
  // Listens at these addresses, one for each listener, and replaces their ports of 0.
  absl::StatusOr<std::unique_ptr<net::FrameServer>> Listen(std::vector<net::Address>* addresses);
  absl::Status AddBrokers(const std::vector<net::Address>& addresses, bool is_advertised);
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
  std::unique_ptr<Console> console_;       // null if disabled
  std::unique_ptr<net::HttpServer> http_;  // shared by all brokers
  net::FrameServerOptions sockets_;
  // Has the server's address if there are several brokers and the first can use any port, so that
  // each of them can close its own. It answers like the controller.
  std::unique_ptr<net::FrameServer> entrance_;
  std::vector<BrokerSockets> servers_;
  std::string address_;
};

}  // namespace eventlog::inline v1::kafka
