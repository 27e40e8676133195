// Runs one replica. Its parts feed incoming messages to ReplicaProtocol and perform the resulting
// I/O: they write entries, send messages, call the coordinator and apply committed entries to the
// log.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "replication/copy_server.h"
#include "replication/leader_election.h"
#include "replication/node_state.h"
#include "replication/replica_follower.h"
#include "replication/replica_leader.h"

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
  bool AreInSync(bool may_wait) override { return leading_.AreInSync(may_wait); }
  absl::Duration RunDue() override;
  void Stop() override;

  absl::Status AwaitLeadership(absl::Duration timeout);
  absl::Status Promote();
  std::string leader() const;
  std::string OtherLeader() const override;
  absl::Duration lag() const;

 private:
  std::shared_ptr<Scheduler> NewThread();
  void OnRequest(const std::string& request, const Transport::Answer& response);

  std::unique_ptr<FileSystem> memory_;
  NodeState state_;
  const std::shared_ptr<Scheduler> pulls_ = NewThread();
  const std::shared_ptr<Scheduler> slow_ = NewThread();
  const std::shared_ptr<Scheduler> copies_ = NewThread();
  ReplicaLeader leading_{&state_};
  ReplicaFollower follower_{&state_, &leading_, pulls_.get()};
  LeaderElection election_{&state_, &follower_, slow_.get()};
  CopyServer copy_server_{&state_, copies_.get()};
};

}  // namespace eventlog::inline v1::internal
