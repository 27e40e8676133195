// What serves a log over Kafka's protocol: a loop with its thread, the sockets, and the handler of
// the requests.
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
#include "kafka/registry/schema_registry.h"
#include "kafka/request/brokers.h"
#include "kafka/request/faults.h"
#include "kafka/request_handler.h"
#include "net/address.h"
#include "net/frame_server.h"
#include "net/http_server.h"
#include "net/loop.h"

namespace eventlog::inline v1::kafka {

// The controls of a log for tests. Empty: it is none.
struct TestHooks {
  std::function<void(absl::Duration by)> advance = {};  // moves its time
  std::function<void()> begin = {};                     // creates its topics after a reset
};

class Service {
 public:
  // Errors as KafkaServer::Start. With `hooks` it is a broker for tests, or several: clients can
  // make it misbehave and delete everything.
  static absl::StatusOr<std::unique_ptr<Service>> Start(std::shared_ptr<internal::Engine> engine,
                                                        const KafkaServerOptions& options,
                                                        TestHooks hooks = {}, int32_t brokers = 1);
  // Closes all connections. Waits for requests that wait for the disk.
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  const std::string& address() const { return address_; }
  Brokers* brokers() { return &brokers_; }
  // Null unless it is a broker for tests.
  Faults* faults() const { return faults_.get(); }
  // The next two are for tests, and for any other thread than the loop's. The first moves time, the
  // second makes everything as it was at the beginning.
  void Advance(absl::Duration by);
  void Reset();

 private:
  // The mark of a log that it is served, which goes with this object.
  struct Unmark {
    void operator()(std::atomic<bool>* is_served) const { is_served->store(false); }
  };
  using Mark = std::unique_ptr<std::atomic<bool>, Unmark>;

  Service(std::shared_ptr<internal::Engine> engine, Mark mark, int32_t num_partitions,
          TestHooks hooks, internal::EventFd news);
  // Adds a broker that listens at these addresses, one for each listener.
  absl::Status Listen(const std::vector<net::Address>& addresses, net::FrameServerOptions sockets,
                      const net::FrameServer::Handler& handler);
  // Null unless somebody wants one, or it is a broker for tests.
  std::unique_ptr<Console> MakeConsole(const KafkaServerOptions& options);
  // Everything that is served over HTTP, on the port of Kafka's clients.
  std::vector<net::HttpRoute> Routes(const KafkaServerOptions& options);
  std::unique_ptr<net::HttpServer> MakeHttp(const KafkaServerOptions& options,
                                            std::string proxy_origin);
  // What Advance and Reset do, for the loop's thread.
  void AdvanceNow(absl::Duration by);
  void ResetNow();

  const std::shared_ptr<internal::Engine> engine_;  // first: what the loop has left may use it
  const Mark mark_;
  const int32_t num_partitions_;  // of topics for which nobody says how many
  net::Loop loop_;
  Brokers brokers_;
  const std::unique_ptr<Faults> faults_;
  const TestHooks hooks_;
  SchemaRegistry schemas_;  // of a broker for tests
  RequestHandler handler_;
  std::unique_ptr<Console> console_;                        // null: there is none
  std::unique_ptr<net::HttpServer> http_;                   // of all brokers
  std::vector<std::unique_ptr<net::FrameServer>> servers_;  // one for each broker
  std::string address_;                                     // of the first one
};

}  // namespace eventlog::inline v1::kafka
