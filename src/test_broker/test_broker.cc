#include "eventlog/testing/test_broker.h"

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "base/must_leak.h"
#include "base/no_cancellation.h"
#include "client/handle_access.h"
#include "fmt/format.h"
#include "kafka/service.h"
#include "kafka/topics/topic_access.h"
#include "test_broker/clients/interceptor.h"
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

}  // namespace

struct TestBroker::State {
  kafka::TestClock clock;
  int32_t num_partitions = 1;  // default partition count for new topics
  Log log;
  kafka::Faults faults;
  kafka::SchemaRegistry schemas;
  kafka::Interceptor* interceptor = nullptr;  // owned by `service`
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
    clock.Advance(by);
    log.RunMaintenance().IgnoreError();  // only a closed log returns an error
    interceptor->Expire();
  }
  // Saves the baseline that a reset restores, and returns the test broker's HTTP routes.
  absl::StatusOr<std::vector<net::HttpRoute>> Attach(kafka::Service* server) {
    const auto& engine = server->handler()->engine();
    kafka::Groups* const groups = server->handler()->groups();
    resetter.emplace(engine,
                     kafka::Resetter::Parts{groups, interceptor, server->brokers(), &schemas});
    EVENTLOG_RETURN_IF_ERROR(resetter->SaveBaseline());
    std::vector<net::HttpRoute> routes = kafka::ControlRoutes(
        {server->loop(), engine, &faults, server->brokers(), groups, &interceptor->live_members(),
         &*resetter, [this](absl::Duration by) { Advance(by); }});
    for (const auto& more :
         {server->WithLimit(kafka::RecordRoutes(server->loop(), engine, num_partitions, &schemas,
                                                interceptor->placeholder_topics())),
          kafka::RegistryRoutes(&schemas)}) {
      routes.insert(routes.end(), more.begin(), more.end());
    }
    return routes;
  }
  static absl::StatusOr<std::unique_ptr<State>> Start(
      const KafkaServerOptions& options, const std::map<std::string, TopicOptions>& topics,
      int32_t brokers) {
    constexpr int32_t kMaxBrokers = 100;
    if (brokers < 1 || brokers > kMaxBrokers) {
      return absl::InvalidArgumentError(
          fmt::format("a test cluster must have 1 to {} brokers, not {}", kMaxBrokers, brokers));
    }
    const internal::NoCancellation no_cancellation;
    auto state = std::make_unique<State>();
    state->num_partitions = options.num_partitions;
    // Check retention every second, so records expire as soon as a test advances the clock.
    EVENTLOG_ASSIGN_OR_RETURN(
        state->log, Log::Open({.memory = true,
                               .background_thread = net::Loop::HasThreads(),
                               .clock = &state->clock,
                               .tuning = {.retention_check_interval = absl::Seconds(1)}}));
    for (const auto& [name, topic] : topics) {
      EVENTLOG_RETURN_IF_ERROR(state->log.CreateTopic(name, topic).status());
    }
    const kafka::TestSetup setup = {
        brokers, kafka::Interceptor::Hooks(&state->faults, &state->interceptor),
        [raw = state.get()](kafka::Service* server) { return raw->Attach(server); }};
    EVENTLOG_ASSIGN_OR_RETURN(
        state->service,
        kafka::Service::Start(internal::HandleAccess::State(state->log), options, setup));
    return state;
  }
};

TestBroker::TestBroker(std::unique_ptr<State> state) : state_(std::move(state)) {}

TestBroker::TestBroker()
    : state_([] {
        absl::StatusOr<std::unique_ptr<State>> state = State::Start({}, {}, 1);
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
    const KafkaServerOptions& options, std::map<std::string, TopicOptions> topics,
    int32_t brokers) {
  EVENTLOG_ASSIGN_OR_RETURN(std::unique_ptr<State> state, State::Start(options, topics, brokers));
  return std::unique_ptr<TestBroker>(new TestBroker(std::move(state)));
}

std::string TestBroker::address() const { return state_->service->address(); }

Log& TestBroker::log() { return state_->log; }

void TestBroker::CreateTopic(const std::string& name, TopicOptions options) {
  if (options.partitions == 0) options.partitions = state_->num_partitions;
  state_->NotForked()->interceptor->placeholder_topics()->Remove(name);
  AbortUnless(state_->log.CreateTopic(name, options).status());
}

RecordMetadata TestBroker::Append(const std::string& topic, const ProducerRecord& record) {
  const absl::StatusOr<RecordMetadata> appended = kafka::AppendAsClient(
      internal::HandleAccess::State(state_->log), topic, state_->num_partitions, record);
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
  AbortUnless(state_->NotForked()->service->brokers()->MoveLeader(topic, partition, broker));
}

void TestBroker::MoveCoordinator(const std::string& group_or_id, int32_t broker) {
  AbortUnless(state_->NotForked()->service->brokers()->MoveCoordinator(group_or_id, broker));
}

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
