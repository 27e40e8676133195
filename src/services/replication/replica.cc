#include "eventlog/replica.h"

#include <utility>

#include "backup/replica_state.h"
#include "base/error.h"
#include "base/must_leak.h"
#include "base/no_cancellation.h"
#include "base/validation_errors.h"
#include "client/handle_access.h"
#include "engine/engine.h"
#include "engine/log_options.h"
#include "engine/transactions/transaction_expiry.h"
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

// A replicated log cannot store the markers that would end them later.
absl::Status AbortTransactions(LogOptions options) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open(std::move(options)));
  EVENTLOG_RETURN_IF_ERROR(internal::HandleAccess::State(log)->transaction_expiry()->EndAll());
  return log.Close();
}

}  // namespace

struct Replica::State {
  internal::ForkGuard fork_guard;
  std::shared_ptr<internal::ReplicaNode> node;
  Log log;

  absl::Status OpenLog(const LogOptions& log_options, const ReplicaOptions& options) {
    node = std::make_shared<internal::ReplicaNode>(log_options, options);
    auto engine = std::make_shared<internal::Engine>(node->log_options(), node);
    const absl::Status opened = engine->Open();
    engine->notifier()->Dispatch();
    if (opened.ok()) log = internal::HandleAccess::Make<Log>(engine);
    return opened;
  }
  internal::Engine* engine() const { return internal::HandleAccess::State(log).get(); }

  static absl::Status Run(State* state, internal::OperatorCommand command) {
    EVENTLOG_RETURN_IF_ERROR(Check(state));
    const internal::NoCancellation no_cancellation;
    return state->node->Run(std::move(command));
  }

  // Fails with kClosed or kForked if `node` must not be used.
  static absl::Status Check(State* state) {
    if (state == nullptr || state->node == nullptr) {
      return internal::MakeError(ErrorReason::kClosed, "the replica is closed");
    }
    return state->fork_guard.Forked() ? internal::ForkedError("the replica") : absl::OkStatus();
  }
};

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is released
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
  State& state = *replica.state_;
  EVENTLOG_RETURN_IF_ERROR(state.OpenLog(log, options));
  if (state.engine()->transaction_expiry()->HasOpenTransactions() &&
      !internal::IsReplica(log.file_system, log.directory)) {
    EVENTLOG_RETURN_IF_ERROR(state.log.Close());
    EVENTLOG_RETURN_IF_ERROR(AbortTransactions(log));
    EVENTLOG_RETURN_IF_ERROR(state.OpenLog(log, options));
  }
  EVENTLOG_RETURN_IF_ERROR(state.node->Start(state.engine()));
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

absl::Status Replica::StepDown() {
  return State::Run(state_.get(), {internal::OperatorCommand::Kind::kStepDown});
}

absl::Status Replica::SetMinInSync(int32_t count) {
  return State::Run(state_.get(), {internal::OperatorCommand::Kind::kSetMinInSync, count});
}

absl::Status Replica::RemoveMember(std::string_view name) {
  return State::Run(state_.get(), {.kind = internal::OperatorCommand::Kind::kRemoveMember,
                                   .name = std::string(name)});
}

absl::Status Replica::ForceLeadership() {
  return State::Run(state_.get(), {internal::OperatorCommand::Kind::kForceLeadership});
}

ReplicaSetDescription Replica::Describe() const {
  const absl::Status usable = State::Check(state_.get());
  if (!usable.ok()) return {.problem = std::string(usable.message())};
  return state_->node->Describe();
}

std::string Replica::leader() const {
  return State::Check(state_.get()).ok() ? state_->node->leader() : std::string();
}

absl::Duration Replica::lag() const {
  return State::Check(state_.get()).ok() ? state_->node->lag() : absl::InfiniteDuration();
}

}  // namespace eventlog::inline v1
