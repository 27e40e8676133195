// The follower's side of replication: applies the changes that the leader has committed, and
// switches a replica between following and leading. Replicator is the leader's side.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "engine/maintenance/background_tasks.h"
#include "engine/maintenance/eraser.h"
#include "engine/queues/queues.h"
#include "engine/role.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_manager.h"
#include "format/change.h"
#include "group/offset_store.h"

namespace eventlog::inline v1::internal {

class Checkpointer;

// The parts of the log that the ReplicaApplier uses. They must outlive it.
struct ApplierEnvironment {
  const LogTime* time = nullptr;
  LogRole* role = nullptr;
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  OffsetStore* offsets = nullptr;
  Memberships* memberships = nullptr;
  Queues* queues = nullptr;
  CheckpointedTopics checkpointed = {};
  Checkpointer* checkpointer = nullptr;
  TopicManager* topic_manager = nullptr;
  BackgroundTasks* tasks = nullptr;
  Eraser* eraser = nullptr;
};

// Thread-safe. Only for replicated logs.
class ReplicaApplier {
 public:
  explicit ReplicaApplier(const ApplierEnvironment& environment) : environment_(environment) {}

  // Sets whether this log is a follower, which accepts changes only from the leader (through
  // Apply), or accepts writes from the application. When the log becomes a follower, pending
  // appends that are not in a journal group yet are rejected.
  void SetFollows(bool follows) const;
  // Starts a leader epoch. A new leader must call it before it appends its first record.
  absl::Status BeginEpoch(int32_t leader_epoch) const;
  int32_t leader_epoch() const;
  // Whether the log has never had a topic.
  bool IsEmpty() const { return environment_.storage->catalog()->next_topic_id() == 1; }
  // Applies a change that the leader has committed (format/change.h). Changes must be applied one
  // at a time and in order. Applying an idempotent change a second time has no effect. Fails with
  // DataLoss if an earlier change is missing or the bytes are corrupt, and otherwise like an
  // append.
  absl::Status Apply(std::string_view change) const;

 private:
  absl::Status Apply(const std::vector<JournalFrame>& frames) const;
  absl::Status Apply(const CatalogTopic& stored) const {
    return environment_.topic_manager->ApplyPut(stored);
  }
  absl::Status Apply(const DeletedTopic& deleted) const {
    return environment_.topic_manager->ApplyDelete(deleted.id);
  }
  absl::Status Apply(const std::vector<ChangedLogStart>& changed) const;
  absl::Status Apply(const std::vector<ShareSnapshot>& states) const {
    return environment_.queues->Apply(states);
  }

  const ApplierEnvironment environment_;
};

}  // namespace eventlog::inline v1::internal
