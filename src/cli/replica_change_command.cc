// The `replica` subcommands that change a running replica set.
#include "cli/commands.h"
#include "cli/result.h"
#include "eventlog/status_macros.h"
#include "eventlog/tcp_transport.h"
#include "fmt/format.h"
#include "replication/remote_command.h"

namespace eventlog::inline v1::cli {
namespace {

using Change = internal::OperatorCommand::Kind;

absl::StatusOr<int> ChangeSet(const ReplicaChangeCommand& command, Change change,
                              const std::string& report, Output* output) {
  EVENTLOG_ASSIGN_OR_RETURN(
      const auto transport,
      NewTcpTransport({.tls = command.tls, .insecure_plaintext = command.insecure_plaintext}));
  EVENTLOG_RETURN_IF_ERROR(internal::SendCommand(transport.get(), command.address,
                                                 {change, command.count, command.member}));
  return PrintReport(report + "\n", output);
}

}  // namespace

absl::StatusOr<int> RunStepDown(const ReplicaChangeCommand& command, Output* output) {
  return ChangeSet(command, Change::kStepDown, "the leader has handed over to a follower", output);
}

absl::StatusOr<int> RunMinInSync(const ReplicaChangeCommand& command, Output* output) {
  return ChangeSet(command, Change::kSetMinInSync,
                   fmt::format("the minimum of in-sync replicas is {}", command.count), output);
}

absl::StatusOr<int> RunRemoveReplica(const ReplicaChangeCommand& command, Output* output) {
  return ChangeSet(command, Change::kRemoveMember, "removed " + command.member, output);
}

absl::StatusOr<int> RunForceLead(const ReplicaChangeCommand& command, Output* output) {
  return ChangeSet(command, Change::kForceLeadership, command.address + " is the leader", output);
}

}  // namespace eventlog::inline v1::cli
