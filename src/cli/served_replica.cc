#include "cli/served_replica.h"

#include <cstdlib>
#include <utility>

#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "cli/open_log.h"
#include "cli/output.h"
#include "cli/peer_transport.h"
#include "cli/stop.h"
#include "eventlog/etcd_coordinator.h"
#include "eventlog/postgres_coordinator.h"
#include "eventlog/status_macros.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr absl::Duration kStartWait = absl::Seconds(3);

std::string EtcdSetting(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): none is changed
  return value == nullptr ? "" : value;
}

absl::StatusOr<std::unique_ptr<Coordinator>> OpenCoordinator(const ServeCommand& command) {
  const std::string& url = command.coordinator;
  if (url.starts_with("postgresql://") || url.starts_with("postgres://")) {
    return NewPostgresCoordinator({.connection = url, .name = command.replica_set});
  }
  if (!url.starts_with("http://") && !url.starts_with("https://")) {
    return absl::InvalidArgumentError(
        "--coordinator must begin with postgresql://, or for etcd with http:// or https://");
  }
  EtcdCoordinatorOptions etcd = {.key = "eventlog/" + command.replica_set};
  etcd.endpoints = absl::StrSplit(url, ',');
  etcd.tls.certificate_file = EtcdSetting("ETCDCTL_CERT");
  etcd.tls.private_key_file = EtcdSetting("ETCDCTL_KEY");
  etcd.tls.ca_file = EtcdSetting("ETCDCTL_CACERT");
  const std::string login = EtcdSetting("ETCDCTL_USER");  // NAME or NAME:PASSWORD
  etcd.user = login.substr(0, login.find(':'));
  etcd.password =
      etcd.user == login ? EtcdSetting("ETCDCTL_PASSWORD") : login.substr(etcd.user.size() + 1);
  return NewEtcdCoordinator(etcd);
}

}  // namespace

absl::StatusOr<std::unique_ptr<ServedReplica>> ServedReplica::Open(
    const ServeCommand& command, std::map<std::string, TopicOptions> topics) {
  auto served = std::make_unique<ServedReplica>();
  served->topics_ = std::move(topics);
  EVENTLOG_ASSIGN_OR_RETURN(served->coordinator_, OpenCoordinator(command));
  EVENTLOG_ASSIGN_OR_RETURN(served->transport_,
                            OpenPeerTransport(command, {"--replica-listen", command.replica_listen,
                                                        "--replica-ca", command.replica_ca}));
  EVENTLOG_ASSIGN_OR_RETURN(
      const LogOptions log,
      OptionsToRun({.directory = command.first, .max_record_bytes = command.max_record_bytes}));
  EVENTLOG_ASSIGN_OR_RETURN(served->replica_,
                            Replica::Open(log, {.transport = served->transport_.get(),
                                                .address = command.replica_listen,
                                                .coordinator = served->coordinator_.get(),
                                                .advertised_address = command.replica_advertise}));
  // A client could otherwise create one of the topics first, with other partitions.
  constexpr absl::Duration kPause = absl::Milliseconds(10);
  for (absl::Duration left = kStartWait; left > absl::ZeroDuration(); left -= kPause) {
    if (StopRequested() || served->replica_.Describe().is_ready) break;
    absl::SleepFor(kPause);
  }
  EVENTLOG_RETURN_IF_ERROR(served->Maintain());
  served->has_started_ = true;
  return served;
}

absl::Status ServedReplica::Maintain() {
  absl::Status leads = replica_.AwaitLeadership(absl::ZeroDuration());
  if (leads.ok()) return CreateTopics();
  if (ReasonOf(log().CheckWritable()) == ErrorReason::kPoisoned) return ReopenIfPoisoned(&log());
  // A change of the coordinator's users must not stop all followers at once.
  const bool is_rejected = absl::IsUnauthenticated(leads) || absl::IsPermissionDenied(leads) ||
                           absl::IsUnimplemented(leads);
  const bool may_continue =
      ReasonOf(leads) == ErrorReason::kTimedOut || (is_rejected && has_started_);
  return may_continue ? absl::OkStatus() : leads;
}

absl::Status ServedReplica::CreateTopics() {
  for (; !topics_.empty(); topics_.erase(topics_.begin())) {
    absl::Status opened = log().OpenTopic(topics_.begin()->first, topics_.begin()->second).status();
    const ErrorReason reason = ReasonOf(opened);
    if (reason == ErrorReason::kNotLeader || reason == ErrorReason::kTimedOut) break;
    if (!opened.ok() && !has_started_) return opened;
    if (!opened.ok()) Note(std::string(opened.message()));  // a new leader must keep running
  }
  return absl::OkStatus();
}

void ServedReplica::HandOver() {
  const absl::Status status = replica_.StepDown();
  if (status.ok() || ReasonOf(status) == ErrorReason::kNotLeader) return;
  Note("stopping without a successor: " + std::string(status.message()));
}

}  // namespace eventlog::inline v1::cli
