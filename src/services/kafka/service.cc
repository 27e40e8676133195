#include "kafka/service.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "base/error.h"
#include "catalog/topic_config.h"
#include "engine/call.h"
#include "engine/offsets/group_offsets.h"
#include "kafka/http/events.h"
#include "kafka/http/json.h"
#include "kafka/http/metrics.h"
#include "kafka/http/readiness.h"
#include "net/address.h"

namespace eventlog::inline v1::kafka {
namespace {

// Maximum size of a request, as in Kafka.
constexpr std::size_t kMaxFrameBytes = std::size_t{100} << 20;
// With the 64 MiB that Records allows for decompressed batches, requests use 256 MiB.
constexpr std::size_t kMaxMemoryBytes = std::size_t{192} << 20;
constexpr absl::Duration kMaxIdle = absl::Minutes(10);  // idle connection timeout, as in Kafka
constexpr absl::Duration kMaxLogin = absl::Seconds(10);

// Parses and validates the listen addresses.
absl::StatusOr<std::vector<net::Address>> AddressesOf(const KafkaServerOptions& options) {
  std::vector<std::string> texts = {options.listen};
  for (const KafkaListener& more : options.more_listeners) texts.push_back(more.listen);
  std::vector<net::Address> addresses;
  for (const std::string& text : texts) {
    EVENTLOG_ASSIGN_OR_RETURN(addresses.emplace_back(), net::ParseAddress(text));
    EVENTLOG_RETURN_IF_ERROR(net::CheckProtected(
        addresses.back(), options.tls, options.insecure_plaintext, "read and write the log"));
  }
  return addresses;
}

// Fails the first request of a connection, so that the client's log shows a reason.
std::optional<net::Answer> RefuseStranger(std::string_view frame) {
  std::optional<net::Answer> answer;
  Exchange exchange({}, {frame},
                    [&](std::optional<net::Answer> sent) { answer = std::move(sent); });
  if (!exchange.Open()) exchange.UseOldestVersion();
  ApiVersionsResponse response;
  response.error_code = ErrorCode::kClusterAuthorizationFailed;
  if (exchange.api().key == api::kApiVersions.key) exchange.Answer(std::move(response));
  return answer;
}

net::FrameServerOptions SocketOptionsOf(const KafkaServerOptions& options, const LogOptions& log) {
  net::FrameServerOptions sockets;
  sockets.max_frame_bytes = kMaxFrameBytes;
  sockets.max_memory_bytes = kMaxMemoryBytes;
  sockets.max_idle = kMaxIdle;
  sockets.tls = options.tls;
  sockets.max_login = kMaxLogin;
  sockets.may_overlap = IsProduceRequest;
  sockets.private_to = log.directory;
  if (options.allow_local_users || log.memory) sockets.private_to.reset();
  sockets.refuse_stranger = RefuseStranger;
  if (MustLogIn(options.security)) {
    sockets.new_session = [] { return std::make_shared<Login>(); };
  }
  return sockets;
}

absl::Status CheckServerOptions(const KafkaServerOptions& options) {
  if (options.num_partitions < 1 || options.num_partitions > internal::kMaxPartitions) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "num_partitions is " + std::to_string(options.num_partitions) +
                                   "; it must be 1 to " + std::to_string(internal::kMaxPartitions));
  }
  if (options.max_memory_bytes < 1) {
    return internal::MakeError(ErrorReason::kInvalidOption, "max_memory_bytes must be positive");
  }
  for (const auto& [name, token] : options.http_topics) {
    EVENTLOG_RETURN_IF_ERROR(internal::CheckUserTopicName(name));
  }
  return absl::OkStatus();
}

// The server of a replica that is alone is a single broker.
const internal::Replicas* ReplicasToList(const internal::Engine& engine) {
  const internal::Replicas* const replicas = engine.replicator().replicas();
  return replicas == nullptr || replicas->IsAlone() ? nullptr : replicas;
}

// Only the owner of a shared log can serve it. The caller must hold a Call.
absl::Status BecomeOwner(internal::Engine* engine) {
  if (!engine->is_guest()) return absl::OkStatus();
  const absl::Status taken = engine->owner_client()->TakeOver();
  if (!taken.ok()) return internal::Annotate(taken, "cannot become the owner of the shared log");
  // A guest would lose its groups if this process exited before it has reconnected.
  engine->groups()->AwaitGuests();
  return absl::OkStatus();
}

}  // namespace

Service::Service(std::shared_ptr<internal::Engine> engine, Mark mark,
                 const KafkaServerOptions& options, const TestSetup& test,
                 internal::EventFd records_ready)
    : engine_(std::move(engine)),
      mark_(std::move(mark)),
      brokers_(ReplicasToList(*engine_), test.topology),
      handler_(engine_, &loop_, std::move(records_ready),
               test.settings.value_or(BrokerSettings(options)), options.max_memory_bytes, &brokers_,
               test.make_hooks) {}

Service::~Service() {
  loop_.Close();
  handler_.Clear();
  servers_.clear();
  entrance_.reset();
}

absl::StatusOr<std::unique_ptr<Service>> Service::Start(std::shared_ptr<internal::Engine> engine,
                                                        const KafkaServerOptions& options,
                                                        const TestSetup& test) {
  AddKafkaCodecs();
  EVENTLOG_RETURN_IF_ERROR(CheckServerOptions(options));
  EVENTLOG_ASSIGN_OR_RETURN(std::vector<net::Address> addresses, AddressesOf(options));
  net::FrameServerOptions sockets = SocketOptionsOf(options, engine->options());
  const internal::Call call(engine.get());
  EVENTLOG_RETURN_IF_ERROR(call.status());
  EVENTLOG_ASSIGN_OR_RETURN(internal::EventFd records_ready, internal::EventFd::Create());
  // Allow only one server per log. A second server would treat the first one's open transactions
  // and groups as left over from a process that has exited.
  if (engine->is_served()->exchange(true)) {
    return absl::FailedPreconditionError("another KafkaServer already serves this log");
  }
  Mark mark(engine->is_served());
  EVENTLOG_RETURN_IF_ERROR(BecomeOwner(engine.get()));
  std::unique_ptr<Service> service;
  EVENTLOG_RETURN_IF_ERROR(net::Loop::Make([&] {
    service.reset(
        new Service(std::move(engine), std::move(mark), options, test, std::move(records_ready)));
  }));
  EVENTLOG_RETURN_IF_ERROR(service->handler_.Secure(options.security));
  if (service->handler_.router() == nullptr) service->handler_.groups()->Restore();
  std::vector<net::HttpRoute> more_routes;
  if (test.make_routes) {
    EVENTLOG_ASSIGN_OR_RETURN(more_routes, test.make_routes(service.get()));
  }
  EVENTLOG_RETURN_IF_ERROR(service->brokers_.AddListener(options.advertised_address));
  for (const KafkaListener& more : options.more_listeners) {
    EVENTLOG_RETURN_IF_ERROR(service->brokers_.AddListener(more.advertised_address));
  }
  service->console_ = service->MakeConsole(options, test.make_hooks != nullptr);
  EVENTLOG_ASSIGN_OR_RETURN(std::string proxy_origin, ProxyOrigin(options.console_url));
  const bool is_open =
      test.opens_local_http && std::ranges::all_of(addresses, &net::Address::is_local);
  service->http_ = service->MakeHttp(options, MustLogIn(options.security) && !is_open,
                                     std::move(proxy_origin), std::move(more_routes));
  sockets.http = service->http_.get();
  sockets.on_close = [handler = &service->handler_](uint64_t connection) {
    handler->Disconnect(connection);
  };
  service->sockets_ = std::move(sockets);
  EVENTLOG_RETURN_IF_ERROR(service->AddBrokers(addresses, !options.advertised_address.empty()));
  service->AnnounceToReplicas(addresses, MustLogIn(options.security));
  EVENTLOG_RETURN_IF_ERROR(service->loop_.Start());
  return service;
}

void Service::AnnounceToReplicas(const std::vector<net::Address>& addresses, bool has_logins) {
  if (handler_.router() == nullptr) return;
  std::vector<std::string> announced;
  announced.reserve(addresses.size());
  for (const net::Address& address : addresses) {
    const std::string host = address.host == net::kLocalhost ? "127.0.0.1" : address.host;
    announced.push_back(brokers_.AddressOf(announced.size(), host).ToString());
  }
  handler_.router()->Start(std::move(announced), has_logins);
}

absl::StatusOr<std::unique_ptr<net::FrameServer>> Service::Listen(
    std::vector<net::Address>* addresses) {
  const auto handle = [this](const net::Peer& peer, net::PinnedBytes frame,
                             net::FrameServer::Reply reply) {
    handler_.Handle(Exchange(peer, std::move(frame), std::move(reply)));
  };
  sockets_.host = addresses->front().host;
  sockets_.port = addresses->front().port;
  EVENTLOG_ASSIGN_OR_RETURN(auto server, net::FrameServer::Listen(&loop_, sockets_, handle));
  addresses->front().port = server->port();
  for (net::Address& more : absl::MakeSpan(*addresses).subspan(1)) {
    EVENTLOG_RETURN_IF_ERROR(server->AlsoListen(more.host, &more.port));
  }
  return server;
}

absl::Status Service::AddBrokers(const std::vector<net::Address>& addresses, bool is_advertised) {
  const int32_t count = brokers_.topology()->size();
  std::vector<net::Address> own = addresses;
  // Clients on other machines may be able to reach only the fixed ports.
  if (count > 1 && (own.front().port == 0 || (own.front().is_local() && !is_advertised))) {
    own.resize(1);
    EVENTLOG_ASSIGN_OR_RETURN(entrance_, Listen(&own));
  }
  for (int32_t number = 0; number < count; ++number) {
    BrokerSockets& broker = servers_.emplace_back(BrokerSockets{addresses, nullptr});
    for (net::Address& address : broker.addresses) {
      if (address.port != 0) address.port = static_cast<uint16_t>(address.port + number);
    }
    if (number == 0 && entrance_ != nullptr) broker.addresses.front().port = 0;
    EVENTLOG_ASSIGN_OR_RETURN(broker.server, Listen(&broker.addresses));
    for (std::size_t i = 0; i < addresses.size(); ++i) brokers_.Add(i, broker.addresses[i].port);
  }
  net::Address first = entrance_ == nullptr ? servers_.front().addresses.front() : own.front();
  // Report 127.0.0.1 instead of "localhost": some clients try only one address of a host name, and
  // not every machine has ::1.
  if (first.host == net::kLocalhost) first.host = "127.0.0.1";
  address_ = first.ToString();
  return absl::OkStatus();
}

absl::Status Service::RefuseClients(int32_t broker, bool refuses) {
  BrokerSockets& sockets = servers_[static_cast<std::size_t>(broker - Topology::kFirst)];
  if (sockets.server != nullptr) sockets.server->RefuseFrames(refuses);
  if (entrance_ == nullptr && broker == Topology::kFirst) return absl::OkStatus();
  if (refuses) {
    sockets.server.reset();
  } else if (sockets.server == nullptr) {
    EVENTLOG_ASSIGN_OR_RETURN(sockets.server, Listen(&sockets.addresses));
  }
  const auto is_stopped = [](const BrokerSockets& each) { return each.server == nullptr; };
  if (entrance_ != nullptr) entrance_->RefuseFrames(std::ranges::all_of(servers_, is_stopped));
  return absl::OkStatus();
}

std::unique_ptr<Console> Service::MakeConsole(const KafkaServerOptions& options,
                                              bool is_for_tests) {
  if (!options.console && !is_for_tests) return nullptr;
  Console::AccessCheck has_access;
  if (MustLogIn(options.security) && !is_for_tests) {
    has_access = [users = options.security.super_users](const std::string& user) {
      return std::find(users.begin(), users.end(), user) != users.end();
    };
  }
  return std::make_unique<Console>(&loop_, engine_, std::move(has_access));
}

std::vector<net::HttpRoute> Service::WithLimit(std::vector<net::HttpRoute> routes) {
  LogSizeLimit* const limit = handler_.size_limit();
  for (net::HttpRoute& route : routes) {
    if (route.method != "POST") continue;
    route.handler = [limit, store = std::move(route.handler)](net::HttpRequest request,
                                                              net::HttpReply reply) {
      const absl::Status fits = limit->Admit(std::ssize(request.body));
      fits.ok() ? store(std::move(request), std::move(reply)) : reply(Refuse(fits));
    };
  }
  return routes;
}

std::unique_ptr<net::HttpServer> Service::MakeHttp(const KafkaServerOptions& options,
                                                   bool needs_login, std::string proxy_origin,
                                                   std::vector<net::HttpRoute> more) {
  net::HttpServerOptions http = {MetricsRoutes(engine_, handler_.acls(), &loop_), kMaxIdle};
  const auto add = [&http](std::vector<net::HttpRoute> routes) {
    std::move(routes.begin(), routes.end(), std::back_inserter(http.routes));
  };
  add(WithLimit(EventRoutes(options.http_topics, engine_, handler_.settings().topic_defaults(),
                            handler_.acls(), &loop_)));
  add({ReadinessRoute(engine_, &loop_)});
  if (console_ != nullptr) add(console_->Routes());
  add(std::move(more));
  http.host_names = brokers_.advertised_hosts();
  http.proxy_origin = std::move(proxy_origin);
  if (needs_login) {
    http.max_login = kMaxLogin;
    http.check_password = [this](const auto& user, const auto& password, auto then) {
      handler_.CheckPassword(user, password, std::move(then));
    };
  }
  return std::make_unique<net::HttpServer>(&loop_, std::move(http));
}

}  // namespace eventlog::inline v1::kafka
