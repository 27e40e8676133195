// Creates, alters and deletes topics. A topic is added to the catalog before its files are created,
// and removed from the catalog before its files are deleted (R13).
//
// If a topic changes to `disk` durability, its existing records are made durable first. If a
// catalog write fails partway, the log is poisoned, and Reopen reads the catalog from disk. Before
// an added partition becomes visible, its first offset is committed for every group that reads the
// topic, so that no group misses its records.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "base/mutex.h"
#include "catalog/topic_config.h"
#include "engine/maintenance/background_tasks.h"
#include "engine/maintenance/compactor.h"
#include "engine/maintenance/eraser.h"
#include "engine/notifier.h"
#include "engine/offsets/group_offsets.h"
#include "engine/replicas/replicator.h"
#include "engine/role.h"
#include "engine/send/sender.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/unpublished_topics.h"
#include "group/share_groups.h"

namespace eventlog::inline v1::internal {

class Checkpointer;
struct RecoveredLog;

// The parts of the log that the TopicManager uses. They must outlive it.
struct TopicEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  Health* health = nullptr;
  Notifier* notifier = nullptr;
  const LogRole* role = nullptr;
  const Replicator* replicator = nullptr;
  LogStorage* storage = nullptr;
  OpenTopics* topics = nullptr;
  GroupOffsets* groups = nullptr;
  ShareGroups* shares = nullptr;
  Checkpointer* checkpointer = nullptr;
  BackgroundTasks* tasks = nullptr;
  Eraser* eraser = nullptr;
  Compactor* compactor = nullptr;
  Sender* sender = nullptr;
  // Creates the state of a topic, without partitions.
  std::function<std::shared_ptr<TopicState>(const CatalogTopic&)> new_topic = {};
};

// Thread-safe. Topic changes run one at a time, and block on disk I/O.
class TopicManager {
 public:
  // No other thread changes a topic while a Guard exists. Acquire it before a Checkpointer::Guard.
  class ABSL_SCOPED_LOCKABLE Guard {
   public:
    explicit Guard(TopicManager* manager) ABSL_EXCLUSIVE_LOCK_FUNCTION(manager->mutex_)
        : lock_(&manager->mutex_) {}
    ~Guard() ABSL_UNLOCK_FUNCTION() {}  // NOLINT(modernize-use-equals-default)

   private:
    const MutexLock lock_;
  };

  explicit TopicManager(TopicEnvironment environment) : environment_(std::move(environment)) {}

  UnpublishedTopics* unpublished() { return &unpublished_; }

  // --- Changes that this process makes. They fail like the functions of Log with the same names.
  //
  // Opens the topic, and creates it if necessary. If `must_be_new` is set and the topic exists,
  // fails with AlreadyExists (kTopicExists). `uuid` is the UUID for a new topic if a guest has
  // chosen one, and null otherwise.
  absl::StatusOr<std::shared_ptr<TopicState>> OpenTopic(std::string_view name,
                                                        const TopicOptions& options,
                                                        bool must_be_new = false,
                                                        const Uuid* uuid = nullptr);
  // Creates several topics with one catalog write, or one write each in a replicated log. Returns a
  // result per topic, like OpenTopic with `must_be_new`.
  using NewTopic = std::pair<std::string_view, TopicConfig>;
  std::vector<absl::StatusOr<std::shared_ptr<TopicState>>> CreateTopics(
      absl::Span<const NewTopic> wanted);
  // If `id` is not 0, these fail unless the topic has that id (see OpenTopics::Find).
  absl::Status AlterTopic(std::string_view name, const TopicOptions& options,
                          const AlterTopicOptions& how = {}, int32_t id = 0);
  absl::Status DeleteTopic(std::string_view name, int32_t id = 0);
  // Makes DeleteTopic call `listener` with the topic's name before it deletes the topic. The
  // listener must not call into the log.
  void SetDeletionListener(std::function<void(std::string_view)> listener) {
    MutexLock lock(&mutex_);
    deletion_listener_ = std::move(listener);
  }
  // Opens an internal topic, and creates it with `config` if necessary. Takes no lock if the topic
  // exists.
  absl::StatusOr<std::shared_ptr<TopicState>> OpenInternalTopic(std::string_view name,
                                                                const TopicConfig& config);
  // Opens an internal compacted topic with one partition, and creates it if necessary.
  absl::StatusOr<std::shared_ptr<TopicState>> OpenStateTopic(std::string_view name);

  // --- Changes that another replica has made. Repeating one has no effect.
  absl::Status ApplyPut(const CatalogTopic& stored);
  absl::Status ApplyDelete(int32_t id);

  // --- Changes that are already in the catalog file
  //
  // Installs the result of a recovery. Call it while no other thread uses the log.
  void AdoptRecovered(RecoveredLog* recovered);
  // In a reader or a guest, makes the open topics match the writer's catalog. Calls `on_topic` for
  // each topic in it.
  using OnTopic = absl::FunctionRef<void(const TopicState&)>;
  absl::Status AdoptCatalog(const CatalogFile& file, OnTopic on_topic)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Like AdoptCatalog, for one change of the catalog that was last adopted.
  absl::Status AdoptChange(const CatalogChange& change, OnTopic on_topic)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

 private:
  TopicCatalog* catalog() const { return environment_.storage->catalog(); }
  absl::Status CatalogFailed(const absl::Status& status) const;
  // Adds one partition to the topic, numbered after the existing ones.
  void AddPartition(TopicState* topic, const CatalogTopic& stored, const TopicConfig& config,
                    RecoveredPartition recovered, int32_t leader_epoch) const;
  // Makes a new topic, or the new partitions of a topic, visible to other threads. `stored` is the
  // topic's catalog entry. They become visible even if an error is returned.
  absl::Status Publish(const std::shared_ptr<TopicState>& topic, const CatalogTopic& stored,
                       const TopicConfig& config);
  void ResizeReserve() const;  // of the journal, for the current number of partitions
  absl::Status CommitInitialOffsets(std::vector<OffsetCommitKey> keys);
  absl::Status MakeDurableFor(TopicState* topic, const TopicConfig& altered) const;
  // ReplicateTopic and PutTopic write a topic to the catalog and then make it visible. They alter
  // `topic`, or create a new topic if it is null. ReplicateTopic also sends the change to the
  // replicas.
  absl::StatusOr<std::shared_ptr<TopicState>> ReplicateTopic(std::shared_ptr<TopicState> topic,
                                                             const CatalogTopic& stored,
                                                             const TopicConfig& config);
  absl::Status PutTopic(const CatalogTopic& stored, const TopicConfig& config,
                        std::shared_ptr<TopicState>* topic);
  // The second half of PutTopic, which runs once the topic is in the catalog.
  absl::Status PublishTopic(const CatalogTopic& stored, const TopicConfig& config,
                            std::shared_ptr<TopicState>* topic);
  // Does what must happen before a new topic is added to the catalog: runs the checks, and commits
  // initial offsets for the groups that subscribe to it. Can fail with AlreadyExists
  // (kTopicExists).
  absl::Status PrepareTopic(std::string_view name, const TopicConfig& config);
  // Deletes the topic. If one of its files cannot be removed, sets `*files` to that error, but the
  // topic is still deleted.
  absl::Status RemoveTopic(const std::shared_ptr<TopicState>& topic, absl::Status* files) const;
  absl::StatusOr<std::shared_ptr<TopicState>> AddTopic(std::string_view name,
                                                       const TopicConfig& config,
                                                       const Uuid* uuid = nullptr);
  void AdoptRemoval(TopicState* topic) const;
  absl::Status AdoptTopics(const std::vector<CatalogTopic>& topics, OnTopic on_topic);

  const TopicEnvironment environment_;
  UnpublishedTopics unpublished_;
  Mutex mutex_;  // held during every topic change
  std::function<void(std::string_view)> deletion_listener_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::internal
