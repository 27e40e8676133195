#include "eventlog/replica.h"

#include <utility>

#include "base/error.h"
#include "base/must_leak.h"
#include "base/no_cancellation.h"
#include "base/validation_errors.h"
#include "client/handle_access.h"
#include "engine/engine.h"
#include "engine/log_options.h"
#include "eventlog/testing/memory_file_system.h"
#include "replication/replica_node.h"

namespace eventlog::inline v1 {
namespace {

absl::Status CheckOptions(const ReplicaOptions& options) {
  internal::ValidationErrors errors;
  errors.Require(options.transport != nullptr, "the option 'transport' must be set");
  errors.Require(options.coordinator == nullptr || options.leader.empty(),
                 "the options 'leader' and 'coordinator' cannot both be set");
  errors.Require(options.leader.empty() || (options.leader != options.address &&
                                            options.leader != options.advertised_address),
                 "the option 'leader' must not be the replica's own address");
  errors.Require(options.advertised_address.empty() || !options.address.empty(),
                 "the option 'advertised_address' requires the option 'address'");
  errors.Require(options.replica_lag_time_max >= absl::Milliseconds(100) &&
                     options.replica_lag_time_max <= absl::Hours(1),
                 "'replica_lag_time_max' must be between 100 ms and 1 h");
  errors.Require(options.copy_bytes_per_second >= 0,
                 "'copy_bytes_per_second' must not be negative");
  EVENTLOG_RETURN_IF_ERROR(errors.Check("ReplicaOptions"));
  // Check that other replicas can connect to the advertised address. That is needed only with a
  // coordinator, because the address is not published otherwise.
  if (options.address.empty() || options.coordinator == nullptr) return absl::OkStatus();
  return options.transport->CheckReachable(
      options.advertised_address.empty() ? options.address : options.advertised_address);
}

}  // namespace

struct Replica::State {
  internal::ForkGuard fork_guard;
  std::shared_ptr<internal::ReplicaNode> node;
  Log log;

  // Fails with kClosed or kForked if `node` must not be used.
  static absl::Status Check(State* state) {
    if (state == nullptr || state->node == nullptr) {
      return internal::MakeError(ErrorReason::kClosed, "the replica is closed");
    }
    return state->fork_guard.Forked() ? internal::ForkedError("the replica") : absl::OkStatus();
  }
};

absl::StatusOr<Replica> Replica::Open(LogOptions log, ReplicaOptions options) {
  EVENTLOG_RETURN_IF_ERROR(CheckOptions(options));
  EVENTLOG_RETURN_IF_ERROR(internal::ResolveOptions(&log));
  if (log.open_mode == OpenMode::kReadOnly) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "LogOptions: a replica cannot be read-only; to read it while it "
                               "runs, open its directory with Log::Open");
  }
  if (log.shared) {
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        "LogOptions: a replica cannot be shared between processes; set 'shared' to false");
  }
  if (log.recovery_mode != RecoveryMode::kRefuse) {  // a repair could drop acknowledged records
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        "LogOptions: a replica cannot be repaired with 'recovery_mode'; remove its directory so "
        "that it copies the log again from the leader");
  }
  const internal::NoCancellation no_cancellation;
  Replica replica;
  replica.state_ = std::make_unique<State>();
  auto& node = replica.state_->node;
  node = std::make_shared<internal::ReplicaNode>(log, std::move(options));
  auto engine = std::make_shared<internal::Engine>(node->log_options(), node);
  const absl::Status opened = engine->Open();
  engine->notifier()->Dispatch();
  EVENTLOG_RETURN_IF_ERROR(opened);
  replica.state_->log = internal::HandleAccess::Make<Log>(engine);
  EVENTLOG_RETURN_IF_ERROR(node->Start(engine.get()));
  return replica;
}

Replica::Replica() = default;

Replica::~Replica() {
  const internal::NoCancellation no_cancellation;
  if (state_ != nullptr && internal::MustLeak(state_->log)) static_cast<void>(state_.release());
  state_.reset();
}

Replica::Replica(Replica&&) noexcept = default;

Replica& Replica::operator=(Replica&& other) noexcept {
  const Replica old(std::move(*this));
  state_ = std::move(other.state_);
  return *this;
}

Log& Replica::log() & {
  if (state_ == nullptr) state_ = std::make_unique<State>();
  return state_->log;
}

absl::Status Replica::AwaitLeadership(absl::Duration timeout) {
  EVENTLOG_RETURN_IF_ERROR(State::Check(state_.get()));
  const internal::NoCancellation no_cancellation;
  return state_->node->AwaitLeadership(timeout);
}

absl::Status Replica::Promote() {
  EVENTLOG_RETURN_IF_ERROR(State::Check(state_.get()));
  const internal::NoCancellation no_cancellation;
  return state_->node->Promote();
}

std::string Replica::leader() const {
  return State::Check(state_.get()).ok() ? state_->node->leader() : std::string();
}

absl::Duration Replica::lag() const {
  return State::Check(state_.get()).ok() ? state_->node->lag() : absl::InfiniteDuration();
}

}  // namespace eventlog::inline v1
