#include "kafka/http/readiness.h"

#include <optional>
#include <utility>

#include "engine/call.h"
#include "engine/replicas/replicas.h"

namespace eventlog::inline v1::kafka {
namespace {

net::HttpResponse DescribeReadiness(internal::Engine* engine, bool must_lead) {
  const internal::Call call(engine);
  if (!call.status().ok()) return net::HttpError(503, "the log is closed");
  if (!engine->health().Check().ok()) return net::HttpError(503, "the log has failed");
  const internal::Replicas* const replicas = engine->replicator().replicas();
  if (replicas != nullptr && !replicas->Describe().is_ready) {
    return net::HttpError(503, "this replica has no leader, or is not in sync");
  }
  if (must_lead && !engine->role().CheckWritable().ok()) {
    return net::HttpError(503, "this server does not accept writes");
  }
  return {200, "{\"ready\":true}\n"};
}

}  // namespace

net::HttpRoute ReadinessRoute(const std::shared_ptr<internal::Engine>& engine, net::Loop* loop) {
  const auto answer = [engine, loop](const net::HttpRequest& request, net::HttpReply reply) {
    const bool must_lead = !request.parameters.empty();
    for (const auto& [name, value] : request.parameters) {
      if (name == "role" && value == "leader") continue;
      return reply(net::HttpError(400, "the only parameter is role=leader"));
    }
    loop->RunBlocking([engine, must_lead, reply = std::move(reply)]() mutable {
      reply(DescribeReadiness(engine.get(), must_lead));
    });
  };
  return {.method = "GET",
          .path = "/ready",
          .handler = answer,
          .max_body_bytes = 0,
          .refuse = [](const net::HttpRequest&) { return std::optional<net::HttpResponse>(); }};
}

}  // namespace eventlog::inline v1::kafka
