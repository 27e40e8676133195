#include "eventlog/testing/test_broker.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <tuple>
#include <utility>

#include "base/must_leak.h"
#include "base/no_cancellation.h"
#include "catalog/topic_config.h"
#include "client/handle_access.h"
#include "fmt/format.h"
#include "kafka/service.h"
#include "kafka/topics/topic_access.h"
#include "test_broker/clients/interceptor.h"
#include "test_broker/cluster/outages.h"
#include "test_broker/cluster/setup.h"
#include "test_broker/control/cluster_routes.h"
#include "test_broker/control/control_routes.h"
#include "test_broker/fixtures/record_routes.h"
#include "test_broker/registry/registry_routes.h"
#include "test_broker/test_clock.h"

namespace eventlog::inline v1 {
namespace {

// Aborts on error, because the rest of the test would be meaningless.
void AbortUnless(const absl::Status& status) {
  if (status.ok()) return;
  std::fputs(("TestBroker: " + std::string(status.message()) + "\n").c_str(), stderr);
  std::abort();
}

absl::StatusOr<int32_t> DefaultFactorOf(const kafka::BrokerSettings& settings, int32_t brokers) {
  constexpr int32_t kMaxBrokers = 100;
  if (brokers < 1 || brokers > kMaxBrokers) {
    return absl::InvalidArgumentError(
        fmt::format("a test cluster must have 1 to {} brokers, not {}", kMaxBrokers, brokers));
  }
  const std::string name = "default.replication.factor";
  if (brokers == 1 || !settings.values().contains(name)) return std::min(brokers, 3);
  const auto factor = static_cast<int32_t>(settings.Number(name));
  if (factor <= brokers) return factor;
  return absl::InvalidArgumentError(
      fmt::format("{} is {}, but the cluster has {} brokers", name, factor, brokers));
}

LogTuning TuningFor(const kafka::BrokerSettings& settings) {
  // Check retention every second, so records expire as soon as a test advances the clock.
  LogTuning tuning = {.retention_check_interval = absl::Seconds(1)};
  const std::string name = "offsets.retention.minutes";
  if (settings.values().contains(name))
    tuning.offsets_retention = absl::Minutes(settings.Number(name));
  return tuning;
}

}  // namespace

struct TestBroker::State {
  kafka::TestClock clock;
  TopicOptions topic_defaults;
  std::optional<kafka::SimulatedCluster> cluster;
  Log log;
  kafka::Faults faults;
  kafka::SchemaRegistry schemas;
  kafka::Interceptor* interceptor = nullptr;  // owned by `service`
  std::optional<kafka::Outages> outages;
  std::optional<kafka::Resetter> resetter;
  std::unique_ptr<kafka::Service> service;  // last, because its thread uses the others

  // A forked child, such as that of a death test, has none of the threads that the service needs.
  State* NotForked() {
    if (const absl::Status status = log.CheckWritable(); ReasonOf(status) == ErrorReason::kForked) {
      AbortUnless(status);
    }
    return this;
  }
  // Call it on the event loop thread.
  void Advance(absl::Duration by) {
    // A group's idle time begins at the first retention check that finds it idle.
    const absl::Duration first = std::min(by, log.options().tuning.retention_check_interval);
    for (const absl::Duration step : {first, by - first}) {
      clock.Advance(step);
      log.RunMaintenance().IgnoreError();  // only a closed log returns an error
    }
    interceptor->Expire();
  }
  void SetRunning(int32_t broker, bool runs) {
    absl::Status status;
    NotForked()->service->loop()->Do([&] { status = outages->SetRunning(broker, runs); });
    AbortUnless(status);
  }
  absl::Status CreateTopic(const std::string& name, TopicOptions options, int32_t factor) {
    EVENTLOG_RETURN_IF_ERROR(cluster->Request({.factor = factor}, &options));
    if (options.partitions == 0) options.partitions = topic_defaults.partitions;
    EVENTLOG_ASSIGN_OR_RETURN(const auto own, internal::ConfigFromOptions(options));
    EVENTLOG_ASSIGN_OR_RETURN(auto config, internal::ConfigFromOptions(topic_defaults));
    // These cannot be altered.
    std::tie(config.partitions, config.key_index, config.managed) =
        std::tie(own.partitions, own.key_index, own.managed);
    EVENTLOG_ASSIGN_OR_RETURN(config, internal::AlteredConfig(config, options));
    return log.CreateTopic(name, internal::ToOptions(config)).status();
  }
  // Saves the baseline that a reset restores, and returns the test broker's HTTP routes.
  absl::StatusOr<std::vector<net::HttpRoute>> Attach(kafka::Service* server) {
    const auto& engine = server->handler()->engine();
    kafka::Groups* const groups = server->handler()->groups();
    outages.emplace(server, &*cluster, &interceptor->live_members());
    resetter.emplace(engine,
                     kafka::Resetter::Parts{groups, interceptor, &*cluster, &*outages, &schemas});
    EVENTLOG_RETURN_IF_ERROR(resetter->SaveBaseline());
    std::vector<net::HttpRoute> routes =
        kafka::ControlRoutes({server->loop(), engine, &faults, groups, &interceptor->live_members(),
                              &*resetter, [this](absl::Duration by) { Advance(by); }});
    for (const auto& more :
         {server->WithLimit(kafka::RecordRoutes(server->loop(), engine, topic_defaults, &*cluster,
                                                &schemas, interceptor->placeholder_topics())),
          kafka::ClusterRoutes(&*cluster, &*outages), kafka::RegistryRoutes(&schemas)}) {
      routes.insert(routes.end(), more.begin(), more.end());
    }
    return routes;
  }
  static absl::StatusOr<std::unique_ptr<State>> Start(
      KafkaServerOptions options, const std::map<std::string, TopicOptions>& topics,
      int32_t brokers, const BrokerSetup& declared) {
    const internal::NoCancellation no_cancellation;
    EVENTLOG_ASSIGN_OR_RETURN(const auto setup, kafka::ClusterSetup::From(options, declared));
    EVENTLOG_ASSIGN_OR_RETURN(const int32_t factor, DefaultFactorOf(setup.settings, brokers));
    auto state = std::make_unique<State>();
    state->topic_defaults = setup.settings.topic_defaults();
    state->cluster.emplace(brokers, factor);
    EVENTLOG_ASSIGN_OR_RETURN(state->log, Log::Open({.memory = true,
                                                     .background_thread = net::Loop::HasThreads(),
                                                     .clock = &state->clock,
                                                     .tuning = TuningFor(setup.settings)}));
    for (auto [name, topic] : topics) {
      topic.partitions = topic.partitions == 0 ? 1 : topic.partitions;
      EVENTLOG_RETURN_IF_ERROR(state->CreateTopic(name, topic, /*factor=*/-1));
    }
    const kafka::TestSetup test = {
        .topology = &*state->cluster,
        .settings = setup.settings,
        .opens_local_http = !kafka::MustLogIn(options.security),
        .make_hooks = kafka::Interceptor::Hooks(&state->faults, &state->interceptor),
        .make_routes = [&](kafka::Service* server) {
          server->handler()->acls()->Declare(setup.acls);
          return state->Attach(server);
        }};
    options.security = setup.security;
    EVENTLOG_ASSIGN_OR_RETURN(
        state->service,
        kafka::Service::Start(internal::HandleAccess::State(state->log), options, test));
    return state;
  }
};

TestBroker::TestBroker(std::unique_ptr<State> state) : state_(std::move(state)) {}

TestBroker::TestBroker()
    : state_([] {
        absl::StatusOr<std::unique_ptr<State>> state = State::Start({}, {}, 1, {});
        AbortUnless(state.status());
        return *std::move(state);
      }()) {}

TestBroker::~TestBroker() {
  const internal::NoCancellation no_cancellation;
  if (state_ != nullptr && internal::MustLeak(state_->log)) static_cast<void>(state_.release());
  state_.reset();
}

absl::StatusOr<std::unique_ptr<TestBroker>> TestBroker::Start(
    // NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is public
    const KafkaServerOptions& options, std::map<std::string, TopicOptions> topics, int32_t brokers,
    const BrokerSetup& setup) {
  EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<State> state,
                            State::Start(options, topics, brokers, setup));
  return std::unique_ptr<TestBroker>(new TestBroker(std::move(state)));
}

std::string TestBroker::address() const { return state_->service->address(); }

std::string TestBroker::bootstrap_servers() const {
  std::string addresses = state_->outages->AddressOf(kafka::Topology::kFirst);
  for (int32_t broker = kafka::Topology::kFirst + 1; broker <= state_->cluster->size(); ++broker) {
    addresses += "," + state_->outages->AddressOf(broker);
  }
  return addresses;
}

Log& TestBroker::log() { return state_->log; }

void TestBroker::CreateTopic(const std::string& name, const TopicOptions& options,
                             int32_t replication_factor) {
  state_->NotForked()->interceptor->placeholder_topics()->Remove(name);
  AbortUnless(state_->CreateTopic(name, options, replication_factor));
}

RecordMetadata TestBroker::Append(const std::string& topic, const ProducerRecord& record) {
  const absl::StatusOr<RecordMetadata> appended = kafka::AppendAsClient(
      internal::HandleAccess::State(state_->log), topic, state_->topic_defaults, record);
  AbortUnless(appended.status());
  return *appended;
}

std::vector<Record> TestBroker::Records(const std::string& topic) const {
  std::vector<Record> all;
  const absl::Status read = kafka::VisitCommitted(internal::HandleAccess::State(state_->log), topic,
                                                  [&all](const RecordView& record) {
                                                    all.push_back(record.ToOwned());
                                                    return true;
                                                  });
  if (ReasonOf(read) != ErrorReason::kUnknownTopic) AbortUnless(read);
  return all;
}

void TestBroker::Inject(KafkaFault fault) {
  AbortUnless(state_->NotForked()->faults.Inject(std::move(fault)));
}

void TestBroker::Heal() { state_->NotForked()->faults.Heal(); }

std::vector<KafkaFault> TestBroker::Faults() const { return state_->NotForked()->faults.Left(); }

std::vector<KafkaRequest> TestBroker::Requests(std::string_view api) const {
  AbortUnless(kafka::Faults::CheckApi(api));
  return state_->NotForked()->faults.Requests(api);
}

void TestBroker::Advance(absl::Duration by) {
  state_->NotForked()->service->loop()->Do([&] { state_->Advance(by); });
}

void TestBroker::MoveLeader(const std::string& topic, int32_t partition, int32_t broker) {
  AbortUnless(state_->NotForked()->cluster->MoveLeader({topic, partition}, broker));
}

void TestBroker::MoveCoordinator(const std::string& group_or_id, int32_t broker) {
  AbortUnless(state_->NotForked()->cluster->MoveCoordinator(group_or_id, broker));
}

void TestBroker::StopBroker(int32_t broker) { state_->SetRunning(broker, false); }

void TestBroker::StartBroker(int32_t broker) { state_->SetRunning(broker, true); }

void TestBroker::Reset() {
  for (net::Loop* const loop = state_->NotForked()->service->loop();;) {
    absl::StatusOr<bool> is_done;
    // A C++ test may create its topics with Log::CreateTopic, which does not replace a placeholder.
    loop->Do([&] { is_done = state_->resetter->TryReset(/*keeps_subscribed=*/false); });
    AbortUnless(is_done.status());
    if (*is_done) return;
    internal::UncancellableSleep(absl::Milliseconds(5));
  }
}

}  // namespace eventlog::inline v1
