#include "eventlog/replica.h"

#include <utility>

#include "base/error.h"
#include "base/mistakes.h"
#include "client/handle_access.h"
#include "engine/engine.h"
#include "engine/log_options.h"
#include "eventlog/testing/memory_file_system.h"
#include "replication/replica_node.h"

namespace eventlog::inline v1 {
namespace {

absl::Status CheckOptions(const ReplicaOptions& options) {
  internal::Mistakes mistakes;
  mistakes.Require(options.transport != nullptr, "transport must be set");
  mistakes.Require(options.coordinator == nullptr || options.leader.empty(),
                   "leader and coordinator cannot both be set");
  mistakes.Require(options.leader.empty() || (options.leader != options.address &&
                                              options.leader != options.advertised_address),
                   "leader is the replica's own address");
  mistakes.Require(options.advertised_address.empty() || !options.address.empty(),
                   "advertised_address needs an address to listen on");
  mistakes.Require(options.replica_lag_time_max >= absl::Milliseconds(100) &&
                       options.replica_lag_time_max <= absl::Hours(1),
                   "replica_lag_time_max must be 100 ms to 1 h");
  mistakes.Require(options.copy_bytes_per_second >= 0, "copy_bytes_per_second must be 0 or more");
  EVENTLOG_RETURN_IF_ERROR(mistakes.Check("ReplicaOptions"));
  // Without a coordinator nobody is told.
  if (options.address.empty() || options.coordinator == nullptr) return absl::OkStatus();
  return options.transport->CheckReachable(
      options.advertised_address.empty() ? options.address : options.advertised_address);
}

}  // namespace

struct Replica::State {
  std::shared_ptr<internal::ReplicaNode> node;
  Log log;
};

absl::StatusOr<Replica> Replica::Open(LogOptions log, ReplicaOptions options) {
  EVENTLOG_RETURN_IF_ERROR(CheckOptions(options));
  EVENTLOG_RETURN_IF_ERROR(internal::ResolveOptions(&log));
  if (log.open_mode == OpenMode::kReadOnly) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "LogOptions: a replica writes; open its directory with Log::Open to "
                               "read it beside the replica");
  }
  if (log.shared) {
    return internal::MakeError(ErrorReason::kInvalidOption,
                               "LogOptions: a replica cannot be shared");
  }
  if (log.recovery_mode != RecoveryMode::kRefuse) {  // it would lack records that it has confirmed
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        "LogOptions: a replica cannot be repaired; remove its directory, and "
        "it copies the log again");
  }
  Replica replica;
  replica.state_ = std::make_unique<State>();
  auto& node = replica.state_->node;
  node = std::make_shared<internal::ReplicaNode>(log, std::move(options));
  auto engine = std::make_shared<internal::Engine>(node->log_options(), node);
  const absl::Status opened = engine->Open();
  engine->HandleNews();
  EVENTLOG_RETURN_IF_ERROR(opened);
  replica.state_->log = internal::HandleAccess::Make<Log>(engine);
  EVENTLOG_RETURN_IF_ERROR(node->Start(engine.get()));
  return replica;
}

Replica::Replica() = default;
Replica::~Replica() = default;
Replica::Replica(Replica&&) noexcept = default;
Replica& Replica::operator=(Replica&&) noexcept = default;

Log& Replica::log() & {
  if (state_ == nullptr) state_ = std::make_unique<State>();
  return state_->log;
}

absl::Status Replica::AwaitLeadership(absl::Duration timeout) {
  if (state_ == nullptr || state_->node == nullptr) {
    return internal::MakeError(ErrorReason::kClosed, "the replica is closed");
  }
  return state_->node->AwaitLeadership(timeout);
}

absl::Status Replica::Promote() {
  if (state_ == nullptr || state_->node == nullptr) {
    return internal::MakeError(ErrorReason::kClosed, "the replica is closed");
  }
  return state_->node->Promote();
}

std::string Replica::leader() const {
  return state_ == nullptr || state_->node == nullptr ? std::string() : state_->node->leader();
}

absl::Duration Replica::lag() const {
  return state_ == nullptr || state_->node == nullptr ? absl::InfiniteDuration()
                                                      : state_->node->lag();
}

}  // namespace eventlog::inline v1
