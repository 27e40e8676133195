#include "test_broker/control/control_routes.h"

#include <optional>
#include <utility>

#include "kafka/http/json.h"
#include "test_broker/control/group_conditions.h"
#include "test_broker/control/record_condition.h"
#include "test_broker/control/waits.h"

namespace eventlog::inline v1::kafka {
namespace {

using Json = nlohmann::json;

// Maximum size of a request body. Parsed JSON can take 60 times as much memory as its text.
constexpr std::size_t kMaxBodyBytes = 64 << 10;

net::HttpResponse Inject(const net::HttpRequest& request, const TestControl& control) {
  Json fields = Json::parse(request.body, nullptr, /*allow_exceptions=*/false);
  if (!fields.is_object()) return Refuse(400, "a fault must be a JSON object");
  KafkaFault fault;
  int64_t delay_ms = 0;
  std::string wrong;
  const auto take = [&](const char* name, auto* to) { return Take(&fields, name, to, &wrong); };
  const bool has_partition = fields.contains("partition");
  const bool good = take("api", &fault.api) && take("topic", &fault.topic) &&
                    (!has_partition || take("partition", &fault.partition.emplace())) &&
                    take("client_id", &fault.client_id) && take("times", &fault.times) &&
                    take("error", &fault.error) && take("delay_ms", &delay_ms) &&
                    take("disconnect", &fault.disconnect) && take("broker", &fault.broker);
  if (!good) return Refuse(400, "the field " + wrong + " has the wrong type or is out of range");
  if (!fields.empty()) return Refuse(400, "unknown fault field: " + fields.items().begin().key());
  fault.delay = absl::Milliseconds(delay_ms);
  const absl::Status injected = control.faults->Inject(std::move(fault));
  return injected.ok() ? Done() : Refuse(injected);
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
    if (fault.partition.has_value()) left.back()["partition"] = *fault.partition;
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

net::HttpResponse CountBaselines(const TestControl& control) {
  return Done({{"count", control.resetter->baseline_count()}});
}

net::HttpResponse SaveBaseline(const TestControl& control) {
  const absl::Status saved = control.resetter->SaveBaseline();
  return saved.ok() ? CountBaselines(control) : Refuse(saved);
}

net::HttpResponse DropBaseline(const TestControl& control) {
  const absl::Status dropped = control.resetter->DropBaseline();
  return dropped.ok() ? CountBaselines(control) : Refuse(dropped);
}

// The next three functions take the fields of a wait, and return nullopt if one is invalid.
using TakeCondition = std::optional<WaitCondition> (*)(Json* fields, const TestControl& control);

std::optional<WaitCondition> TakeRecordCount(Json* fields, const TestControl& control) {
  std::string topic;
  int64_t count = 1;
  std::string wrong;
  const bool good = Take(fields, "topic", &topic, &wrong) && Take(fields, "count", &count, &wrong);
  if (!good || count < 1) return std::nullopt;
  return RecordCountCondition(control.engine, topic, count);
}

std::optional<WaitCondition> TakeAssignment(Json* fields, const TestControl& control) {
  std::string group;
  int32_t members = 1;
  std::string wrong;
  const bool good =
      Take(fields, "group", &group, &wrong) && Take(fields, "members", &members, &wrong);
  if (!good || group.empty() || members < 1) return std::nullopt;
  return GroupConditions(control.engine, control.groups, control.live_members)
      .Assigned(group, members);
}

std::optional<WaitCondition> TakeCommits(Json* fields, const TestControl& control) {
  std::string group;
  std::string wrong;
  if (!Take(fields, "group", &group, &wrong) || group.empty()) return std::nullopt;
  return GroupConditions(control.engine, control.groups, control.live_members).Committed(group);
}

// Returns the routes that wait for a condition. A reset waits for running consumers.
std::vector<net::HttpRoute> WaitRoutes(const TestControl& control) {
  const auto waits = std::make_shared<Waits>(control.loop);
  const auto wait = [&](TakeCondition take, const std::string& required) {
    return [=](const net::HttpRequest& request, net::HttpReply reply) {
      Json fields = Json::parse(request.body, nullptr, /*allow_exceptions=*/false);
      int64_t timeout_ms = Waits::kDefaultTimeoutMs;
      std::string wrong;
      std::optional<WaitCondition> condition;
      if (fields.is_object() && Take(&fields, "timeout_ms", &timeout_ms, &wrong)) {
        condition = take(&fields, control);
      }
      if (!condition.has_value() || !fields.empty() || timeout_ms < 0 ||
          timeout_ms > Waits::kMaxTimeoutMs) {
        return reply(
            Refuse(400, "a wait requires " + required + " a 'timeout_ms' of at most one hour"));
      }
      waits->Add(*std::move(condition), timeout_ms, std::move(reply));
    };
  };
  const auto reset = [=](const net::HttpRequest& /*request*/, net::HttpReply reply) {
    waits->Add({[control] { return control.resetter->TryReset(/*keeps_subscribed=*/true); },
                [](int64_t /*timeout_ms*/) { return "consumers are still draining"; }},
               Waits::kMaxTimeoutMs, std::move(reply));
  };
  return {
      {"POST", "/reset", reset},
      {"POST", "/wait", wait(TakeRecordCount, "a 'topic', a 'count' of 1 or more, and")},
      {"POST", "/wait/assignment", wait(TakeAssignment, "a 'group', 1 or more 'members', and")},
      {"POST", "/wait/commits", wait(TakeCommits, "a 'group' and")},
  };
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
  const auto on_loop = [control](net::HttpResponse (*respond)(const TestControl&)) {
    return [control, respond](const Request& /*request*/, Reply reply) { reply(respond(control)); };
  };
  std::vector<net::HttpRoute> routes = {
      {"GET", "/faults", blocking(ListFaults)},
      {"POST", "/faults", blocking(Inject)},
      {"DELETE", "/faults", blocking(Heal)},
      {"GET", "/requests", blocking(ListRequests)},
      {"POST", "/time", move_time},
      {"GET", "/baselines", on_loop(CountBaselines)},
      {"POST", "/baselines", on_loop(SaveBaseline)},
      {"DELETE", "/baselines", on_loop(DropBaseline)},
  };
  for (net::HttpRoute& route : WaitRoutes(control)) routes.push_back(std::move(route));
  for (net::HttpRoute& route : routes) route.max_body_bytes = kMaxBodyBytes;
  return routes;
}

}  // namespace eventlog::inline v1::kafka
