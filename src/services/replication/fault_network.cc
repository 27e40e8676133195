#include "eventlog/testing/fault_network.h"

#include <map>
#include <random>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "base/assert.h"
#include "base/mutex.h"
#include "engine/maintenance/scheduler.h"
#include "replication/own_coordinator.h"
#include "replication/turns.h"

namespace eventlog::inline v1 {
namespace {

constexpr int kLostPercent = 20;
constexpr int kRepeatedPercent = 10;
constexpr int kLatePercent = 50;
constexpr int kLatestMs = 200;

}  // namespace

// The simulated network. It queues each message until its delivery time, and delivers it without
// holding the lock.
struct FaultNetwork::State {
  using Delivery = std::function<void()>;

  explicit State(Clock* its_clock) : clock(its_clock) {
    if (clock->IsManual()) turns = std::make_shared<internal::Turns>(clock);
    scheduler = turns != nullptr
                    ? turns->NewScheduler()
                    : std::make_shared<internal::Scheduler>(clock, /*background=*/true);
    deliver = scheduler->Add([this] { Deliver(); });
    EVENTLOG_ASSERT(scheduler->Start().ok());
  }
  ~State() { scheduler->Stop(); }

  bool IsIsolated(const std::string& from, const std::string& to) {
    internal::MutexLock lock(&mutex);
    return isolated.contains(from) || isolated.contains(to);
  }

  void Send(const Delivery& delivery) {
    {
      internal::MutexLock lock(&mutex);
      const auto chance = [this](int percent) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
        return static_cast<int>(rng() % 100) < percent;
      };
      if (is_disturbed && chance(kLostPercent)) return;
      const int copies = is_disturbed && chance(kRepeatedPercent) ? 2 : 1;
      for (int i = 0; i < copies; ++i) {
        const bool is_late = is_disturbed && chance(kLatePercent);
        const auto delay = absl::Milliseconds(is_late ? rng() % kLatestMs : 0);
        due.emplace(clock->Monotonic() + delay, delivery);
      }
    }
    scheduler->Schedule(deliver, absl::ZeroDuration());
  }

  void Deliver() {
    for (;;) {
      Delivery next;
      {
        internal::MutexLock lock(&mutex);
        if (due.empty()) return;
        const absl::Duration wait = due.begin()->first - clock->Monotonic();
        if (wait > absl::ZeroDuration()) return scheduler->Schedule(deliver, wait);
        next = std::move(due.begin()->second);
        due.erase(due.begin());
      }
      next();
    }
  }

  Clock* const clock;
  std::shared_ptr<internal::Turns> turns;
  std::shared_ptr<internal::Scheduler> scheduler;
  internal::Scheduler::TaskId deliver = 0;
  internal::OwnCoordinator coordinator;

  class Node;
  internal::Mutex mutex;
  std::map<std::string, std::unique_ptr<Node>> nodes ABSL_GUARDED_BY(mutex);
  std::map<std::string, Transport::Handler> handlers ABSL_GUARDED_BY(mutex);
  std::set<std::string> isolated ABSL_GUARDED_BY(mutex);
  std::multimap<absl::Duration, Delivery> due ABSL_GUARDED_BY(mutex);
  bool is_disturbed ABSL_GUARDED_BY(mutex) = false;
  std::mt19937_64 rng ABSL_GUARDED_BY(mutex);
};

// One replica's view of the network.
class FaultNetwork::State::Node final : public Transport, public Coordinator {
 public:
  Node(State* network, std::string name) : network_(network), name_(std::move(name)) {}

  absl::Status Serve(const std::string& address, Handler handler) override {
    internal::MutexLock lock(&network_->mutex);
    network_->handlers[address] = std::move(handler);
    return absl::OkStatus();
  }

  void Call(const std::string& address, std::string request, Answer response) override {
    if (network_->IsIsolated(name_, address)) return;
    network_->Send([this, address, request = std::move(request), response = std::move(response)] {
      Handler handler;
      {
        internal::MutexLock lock(&network_->mutex);
        const auto found = network_->handlers.find(address);
        if (found == network_->handlers.end()) return;
        handler = found->second;
      }
      if (network_->IsIsolated(name_, address)) return;
      handler(request, [this, address, response](absl::StatusOr<std::string> bytes) {
        if (network_->IsIsolated(name_, address)) return;
        network_->Send([response, bytes = std::move(bytes)] { response(bytes); });
      });
    });
  }

  std::shared_ptr<internal::Turns> turns() override { return network_->turns; }

  absl::StatusOr<Entry> Read() override {
    if (network_->IsIsolated(name_, name_))
      return absl::UnavailableError(
          "cannot reach the coordinator: the node is isolated by FaultNetwork::Isolate");
    return network_->coordinator.Read();
  }

  absl::StatusOr<int64_t> CompareAndSet(int64_t version, std::string_view value) override {
    if (network_->IsIsolated(name_, name_))
      return absl::UnavailableError(
          "cannot reach the coordinator: the node is isolated by FaultNetwork::Isolate");
    return network_->coordinator.CompareAndSet(version, value);
  }

 private:
  State* const network_;
  const std::string name_;
};

FaultNetwork::FaultNetwork(Clock* clock) : state_(std::make_shared<State>(clock)) {}
FaultNetwork::~FaultNetwork() = default;

ReplicaOptions FaultNetwork::Node(const std::string& name) {
  internal::MutexLock lock(&state_->mutex);
  auto& node = state_->nodes[name];
  if (node == nullptr) node = std::make_unique<State::Node>(state_.get(), name);
  return {.transport = node.get(), .address = name, .coordinator = node.get()};
}

void FaultNetwork::Isolate(const std::string& name) {
  internal::MutexLock lock(&state_->mutex);
  state_->isolated.insert(name);
}

void FaultNetwork::Disturb(uint64_t seed) {
  internal::MutexLock lock(&state_->mutex);
  state_->is_disturbed = true;
  state_->rng.seed(seed);
}

void FaultNetwork::Heal() {
  internal::MutexLock lock(&state_->mutex);
  state_->isolated.clear();
  state_->is_disturbed = false;
}

}  // namespace eventlog::inline v1
