// The replica that `serve --replica-set` runs.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "eventlog/replica.h"

namespace eventlog::inline v1::cli {

class ServedReplica {
 public:
  // Joins the set. It creates `topics` once it is the leader, which it briefly waits for.
  static absl::StatusOr<std::unique_ptr<ServedReplica>> Open(
      const ServeCommand& command, std::map<std::string, TopicOptions> topics);

  Log& log() { return replica_.log(); }
  // Call it periodically. Returns an error if the replica cannot continue.
  absl::Status Maintain();
  // Passes the leadership on, if this replica has it.
  void HandOver();

 private:
  absl::Status CreateTopics();

  std::unique_ptr<Coordinator> coordinator_;
  std::unique_ptr<Transport> transport_;
  Replica replica_;
  std::map<std::string, TopicOptions> topics_;  // that are still to be created
  bool has_started_ = false;
};

}  // namespace eventlog::inline v1::cli
