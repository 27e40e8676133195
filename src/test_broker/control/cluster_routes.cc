#include "test_broker/control/cluster_routes.h"

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "kafka/http/json.h"

namespace eventlog::inline v1::kafka {
namespace {

// Takes the fields other than "broker", and returns nullopt if they are wrong.
using ClusterChange = std::function<std::optional<absl::Status>(nlohmann::json*, int32_t broker)>;

net::HttpRoute ChangeRoute(std::string path, std::string required, ClusterChange change) {
  constexpr std::size_t kMaxChangeBytes = 64 << 10;
  auto handle = [required = std::move(required), change = std::move(change)](
                    const net::HttpRequest& request, net::HttpReply reply) {
    auto fields = nlohmann::json::parse(request.body, nullptr, /*allow_exceptions=*/false);
    int32_t broker = 0;
    std::string wrong;
    std::optional<absl::Status> changed;
    if (fields.is_object() && fields.contains("broker") &&
        Take(&fields, "broker", &broker, &wrong)) {
      changed = change(&fields, broker);
    }
    if (!changed.has_value()) return reply(Refuse(400, required));
    reply(changed->ok() ? Done() : Refuse(*changed));
  };
  return {"POST", std::move(path), std::move(handle), kMaxChangeBytes};
}

}  // namespace

std::vector<net::HttpRoute> ClusterRoutes(SimulatedCluster* cluster, Outages* outages) {
  using Result = std::optional<absl::Status>;
  const auto list = [=](const net::HttpRequest& /*request*/, net::HttpReply reply) {
    nlohmann::json brokers = nlohmann::json::array();
    for (int32_t broker = Topology::kFirst; broker <= cluster->size(); ++broker) {
      brokers.push_back({{"broker", broker},
                         {"address", outages->AddressOf(broker)},
                         {"running", cluster->IsRunning(broker)}});
    }
    reply(Done(brokers));
  };
  const auto set_running = [outages](bool runs) {
    return [=](const nlohmann::json* fields, int32_t broker) {
      return fields->empty() ? Result(outages->SetRunning(broker, runs)) : std::nullopt;
    };
  };
  const auto move_leader = [cluster](nlohmann::json* fields, int32_t broker) {
    TopicPartition moved;
    std::string wrong;
    const bool good = Take(fields, "topic", &moved.topic, &wrong) &&
                      Take(fields, "partition", &moved.partition, &wrong) && fields->empty() &&
                      !moved.topic.empty();
    return good ? Result(cluster->MoveLeader(moved, broker)) : std::nullopt;
  };
  const auto move_coordinator = [cluster](nlohmann::json* fields, int32_t broker) {
    std::string key;
    std::string wrong;
    const bool good = Take(fields, "key", &key, &wrong) && fields->empty() && !key.empty();
    return good ? Result(cluster->MoveCoordinator(key, broker)) : std::nullopt;
  };
  return {
      {"GET", "/brokers", list},
      ChangeRoute("/brokers/stop", "stopping a broker requires the field 'broker'",
                  set_running(false)),
      ChangeRoute("/brokers/start", "starting a broker requires the field 'broker'",
                  set_running(true)),
      ChangeRoute("/leaders",
                  "moving a leader requires the fields 'topic', 'partition' and 'broker'",
                  move_leader),
      ChangeRoute("/coordinators", "moving a coordinator requires the fields 'key' and 'broker'",
                  move_coordinator),
  };
}

}  // namespace eventlog::inline v1::kafka
