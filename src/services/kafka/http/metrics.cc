#include "kafka/http/metrics.h"

#include <string>
#include <utility>

#include "engine/metrics.h"
#include "kafka/http/json.h"

namespace eventlog::inline v1::kafka {
namespace {

net::HttpResponse ServeMetrics(internal::Engine* engine) {
  std::string text = internal::PrometheusText(engine);
  if (text.empty()) return Refuse(503, "the log is closed");
  return {200, std::move(text), "text/plain; version=0.0.4; charset=utf-8"};
}

}  // namespace

std::vector<net::HttpRoute> MetricsRoutes(const std::shared_ptr<internal::Engine>& engine,
                                          const Acls* acls, net::Loop* loop) {
  const auto answer = [engine, acls, loop](const net::HttpRequest& request, net::HttpReply reply) {
    // The metrics reveal the names of all topics and groups, so require Describe on the cluster.
    // Kafka requires the same permission to list all groups.
    const Principal who = {request.user, request.host};
    if (!acls->Allow(who, AclOperation::kDescribe, AclResource::kCluster, kClusterName)) {
      return reply(Refuse(403, "reading metrics requires the Describe permission on the cluster"));
    }
    // Run off the loop thread, so that a log with many partitions does not delay other clients.
    loop->RunBlocking(
        [engine, reply = std::move(reply)]() mutable { reply(ServeMetrics(engine.get())); });
  };
  return {{"GET", "/metrics", answer}};
}

}  // namespace eventlog::inline v1::kafka
