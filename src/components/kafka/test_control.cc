#include "kafka/test_control.h"

#include <utility>

#include "kafka/http/json.h"
#include "kafka/http/record_lines.h"
#include "kafka/http/record_waits.h"
#include "kafka/http/topic_requests.h"
#include "kafka/topics/topic_access.h"

namespace eventlog::inline v1::kafka {
namespace {

using Json = nlohmann::json;

// Maximum size of a request body. Parsed JSON can take 60 times as much memory as its text.
constexpr std::size_t kMaxBodyBytes = 64 << 10;
constexpr std::size_t kMaxFileBytes = 64 << 20;

net::HttpResponse ResponseFor(const absl::Status& status) {
  return status.ok() ? Done() : Refuse(status);
}

net::HttpResponse Inject(const net::HttpRequest& request, const TestControl& control) {
  Json fields = Json::parse(request.body, nullptr, /*allow_exceptions=*/false);
  if (!fields.is_object()) return Refuse(400, "a fault must be a JSON object");
  KafkaFault fault;
  int64_t delay_ms = 0;
  std::string wrong;
  const auto take = [&](const char* name, auto* to) { return Take(&fields, name, to, &wrong); };
  const bool good = take("api", &fault.api) && take("topic", &fault.topic) &&
                    take("client_id", &fault.client_id) && take("times", &fault.times) &&
                    take("error", &fault.error) && take("delay_ms", &delay_ms) &&
                    take("disconnect", &fault.disconnect) && take("broker", &fault.broker);
  if (!good) return Refuse(400, "the field " + wrong + " has the wrong type or is out of range");
  if (!fields.empty()) return Refuse(400, "unknown fault field: " + fields.items().begin().key());
  fault.delay = absl::Milliseconds(delay_ms);
  return ResponseFor(control.faults->Inject(std::move(fault)));
}

// MoveLeader and MoveCoordinator move a partition's leadership or a coordinator role to another
// broker.
net::HttpResponse MoveLeader(const net::HttpRequest& request, const TestControl& control) {
  Json fields = Json::parse(request.body, nullptr, /*allow_exceptions=*/false);
  std::string topic;
  int32_t partition = 0;
  int32_t broker = 0;
  std::string wrong;
  const bool good = fields.is_object() && Take(&fields, "topic", &topic, &wrong) &&
                    Take(&fields, "partition", &partition, &wrong) &&
                    Take(&fields, "broker", &broker, &wrong) && fields.empty() && !topic.empty();
  if (!good)
    return Refuse(400, "moving a leader requires the fields 'topic', 'partition' and 'broker'");
  return ResponseFor(control.brokers->MoveLeader(topic, partition, broker));
}

net::HttpResponse MoveCoordinator(const net::HttpRequest& request, const TestControl& control) {
  Json fields = Json::parse(request.body, nullptr, /*allow_exceptions=*/false);
  std::string key;
  int32_t broker = 0;
  std::string wrong;
  const bool good = fields.is_object() && Take(&fields, "key", &key, &wrong) &&
                    Take(&fields, "broker", &broker, &wrong) && fields.empty() && !key.empty();
  if (!good) return Refuse(400, "moving a coordinator requires the fields 'key' and 'broker'");
  return ResponseFor(control.brokers->MoveCoordinator(key, broker));
}

net::HttpResponse Heal(const net::HttpRequest& /*request*/, const TestControl& control) {
  control.faults->Heal();
  return Done();
}

net::HttpResponse ListFaults(const net::HttpRequest& /*request*/, const TestControl& control) {
  Json left = Json::array();
  for (const KafkaFault& fault : control.faults->Left()) {
    left.push_back({{"api", fault.api},
                    {"topic", fault.topic},
                    {"client_id", fault.client_id},
                    {"times", fault.times},
                    {"error", fault.error},
                    {"delay_ms", absl::ToInt64Milliseconds(fault.delay)},
                    {"disconnect", fault.disconnect},
                    {"broker", fault.broker}});
  }
  return Done(left);
}

net::HttpResponse ListRequests(const net::HttpRequest& request, const TestControl& control) {
  std::string_view api;
  for (const auto& [name, value] : request.parameters) {
    if (name != "api") return Refuse(400, "/requests has no parameter " + name);
    api = value;
  }
  const absl::Status known = Faults::CheckApi(api);
  if (!known.ok()) return Refuse(known);
  Json requests = Json::array();
  for (const KafkaRequest& each : control.faults->Requests(api)) {
    requests.push_back({{"api", each.api},
                        {"version", each.version},
                        {"client_id", each.client_id},
                        {"body", Json::parse(each.body)}});
  }
  return Done(requests);
}

void MoveTime(const net::HttpRequest& request, net::HttpReply reply, const TestControl& control) {
  Json fields = Json::parse(request.body, nullptr, /*allow_exceptions=*/false);
  int64_t advance_ms = -1;
  std::string wrong;
  const bool good = fields.is_object() && Take(&fields, "advance_ms", &advance_ms, &wrong);
  constexpr int64_t kMaxAdvance = int64_t{100} * 365 * 24 * 3600 * 1000;
  if (!good || advance_ms < 0 || advance_ms > kMaxAdvance) {
    return reply(
        Refuse(400, "advance_ms must be a non-negative number of milliseconds, at most 100 years"));
  }
  control.loop->Post([control, advance_ms, reply = std::move(reply)]() mutable {
    control.advance(absl::Milliseconds(advance_ms));
    reply(Done());
  });
}

net::HttpResponse AddTopic(const net::HttpRequest& request, const TestControl& control) {
  return ResponseFor(CreateTopic(Json::parse(request.body, nullptr, /*allow_exceptions=*/false),
                                 control.engine.get(), control.num_partitions));
}

net::HttpResponse AppendTo(const net::HttpRequest& request, const TestControl& control) {
  return AppendRecords(request.body, [&] {
    return OpenToAppend(control.engine, request.names.front(), control.num_partitions);
  });
}

net::HttpResponse ListRecords(const net::HttpRequest& request, const TestControl& control) {
  return ReadRecords(request.parameters, control.engine, control.loop);
}

net::HttpResponse Load(const net::HttpRequest& request, const TestControl& control) {
  return ResponseFor(LoadLines(request.body, control.engine, control.num_partitions));
}

net::HttpResponse Save(const net::HttpRequest& request, const TestControl& control) {
  std::vector<std::string> topics;
  for (const auto& [name, value] : request.parameters) {
    if (name != "topic") return Refuse(400, "/records.jsonl has no parameter " + name);
    topics.push_back(value);
  }
  absl::StatusOr<std::string> file = SaveLines(std::move(topics), control.engine);
  if (!file.ok()) return Refuse(file.status());
  return {200, *std::move(file), "application/x-ndjson"};
}

}  // namespace

std::vector<net::HttpRoute> ControlRoutes(const TestControl& control) {
  using Request = net::HttpRequest;
  using Reply = net::HttpReply;
  // Run handlers off the loop thread, so that large JSON does not delay other clients.
  const auto blocking = [control](net::HttpResponse (*answer)(const Request&, const TestControl&)) {
    return [control, answer](Request request, Reply reply) {
      control.loop->RunBlocking(
          [control, answer, request = std::move(request), reply = std::move(reply)]() mutable {
            reply(answer(request, control));
          });
    };
  };
  const auto move_time = [control](Request request, Reply reply) {
    control.loop->RunBlocking(
        [control, request = std::move(request), reply = std::move(reply)]() mutable {
          MoveTime(request, std::move(reply), control);
        });
  };
  const auto reset = [control](const Request& /*request*/, Reply reply) {
    control.reset();
    reply(Done());
  };
  const auto wait = [waits = std::make_shared<RecordWaits>(control.loop, control.engine)](
                        const Request& request, Reply reply) {
    waits->Add(request.body, std::move(reply));
  };
  std::vector<net::HttpRoute> routes = {
      {"GET", "/faults", blocking(ListFaults)},
      {"POST", "/faults", blocking(Inject)},
      {"DELETE", "/faults", blocking(Heal)},
      {"GET", "/requests", blocking(ListRequests)},
      {"POST", "/topics", blocking(AddTopic)},
      {"POST", "/topics/*", blocking(AppendTo)},
      {"GET", "/records", blocking(ListRecords)},
      {"GET", "/records.jsonl", blocking(Save)},
      {"POST", "/records.jsonl", blocking(Load)},
      {"POST", "/wait", wait},
      {"POST", "/time", move_time},
      {"POST", "/leaders", blocking(MoveLeader)},
      {"POST", "/coordinators", blocking(MoveCoordinator)},
      {"POST", "/reset", reset},
  };
  for (net::HttpRoute& route : routes) {
    route.max_body_bytes = route.path == "/topics/*" ? kMaxAppendBytes : kMaxBodyBytes;
    if (route.path == "/records.jsonl") route.max_body_bytes = kMaxFileBytes;
  }
  return routes;
}

}  // namespace eventlog::inline v1::kafka
