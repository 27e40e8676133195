// Runs one replica. Its parts feed incoming messages to ReplicaProtocol and perform the resulting
// I/O: they write entries, send messages, call the coordinator and apply committed entries to the
// log.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "replication/client_forwarder.h"
#include "replication/copy_server.h"
#include "replication/greeter.h"
#include "replication/leader_election.h"
#include "replication/node_state.h"
#include "replication/replica_follower.h"
#include "replication/replica_leader.h"
#include "replication/status_writer.h"

namespace eventlog::inline v1::internal {

class ReplicaNode final : public Replicas, public std::enable_shared_from_this<ReplicaNode> {
 public:
  // Both sets of options must already be validated.
  ReplicaNode(LogOptions log, ReplicaOptions options);
  // Returns the options with which to open the engine. For a memory log, they specify a directory
  // on an in-memory file system instead.
  const LogOptions& log_options() const { return state_.log_options; }
  // Starts the replica. `engine` must be open, and must remain valid until the engine has called
  // Stop on this object.
  absl::Status Start(Engine* engine);

  absl::Status Commit(std::string change, absl::FunctionRef<absl::Status()> make) override {
    return leading_.Commit(std::move(change), make);
  }
  void OnReopen() override { follower_.OnReopen(); }
  bool AreInSync(int32_t count, bool may_wait) override {
    return leading_.AreInSync(count, may_wait);
  }
  bool AreAllInSync() const override;
  int64_t Term() const override;
  ReplicaSetDescription Describe() const override;
  bool IsAlone() const override {
    const ReplicaOptions& options = state_.options;
    return options.address.empty() && options.leader.empty() && options.coordinator == nullptr;
  }
  void OnErasure() override { eraser_.OnErasure(); }
  absl::Status AwaitErasure(int64_t end) override { return eraser_.AwaitErasure(end); }
  void SetServer(ReplicaServer server) override { forwarder_.SetServer(std::move(server)); }
  void Forward(const ForwardedRequest& request, ForwardedAnswer answer) override {
    forwarder_.Forward(request, std::move(answer));
  }
  absl::Duration RunDue() override;
  void Stop() override;

  absl::Status AwaitLeadership(absl::Duration timeout);
  absl::Status Promote();
  absl::Status Run(OperatorCommand command);
  std::string leader() const;
  absl::Duration lag() const;

 private:
  std::shared_ptr<Scheduler> NewThread();
  void OnRequest(const std::string& request, const Transport::Answer& response);
  void OnCommand(const OperatorCommand& command, const Transport::Answer& response);

  std::unique_ptr<FileSystem> memory_;
  NodeState state_;
  const std::shared_ptr<Scheduler> pulls_ = NewThread();
  const std::shared_ptr<Scheduler> slow_ = NewThread();
  const std::shared_ptr<Scheduler> copies_ = NewThread();
  const std::shared_ptr<Scheduler> erasures_ = NewThread();
  ReplicaLeader leading_{&state_};
  ReplicaEraser eraser_{&state_, erasures_.get()};
  ReplicaFollower follower_{&state_, &leading_, &eraser_, pulls_.get()};
  Greeter greeter_{&state_, pulls_.get()};
  ClientForwarder forwarder_{&state_};
  LeaderElection election_{&state_, &follower_, slow_.get()};
  StatusWriter status_{&state_, pulls_.get()};
  CopyServer copy_server_{&state_, copies_.get()};
};

}  // namespace eventlog::inline v1::internal
