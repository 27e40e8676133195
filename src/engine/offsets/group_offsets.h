// Manages the committed offsets of consumer groups, which are stored in __consumer_offsets.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/append/appender.h"
#include "engine/maintenance/background_tasks.h"
#include "engine/maintenance/scheduler.h"
#include "engine/offsets/offset_records.h"
#include "engine/role.h"
#include "engine/topics/checkpointed_topic.h"
#include "engine/topics/open_topics.h"
#include "eventlog/log.h"
#include "group/memberships.h"
#include "group/offset_store.h"

namespace eventlog::inline v1::internal {

class Queues;
class TopicManager;
class TopicState;

// The parts of the log that the GroupOffsets use. They must outlive them.
struct GroupsEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  const Health* health = nullptr;
  Scheduler* scheduler = nullptr;
  const LogRole* role = nullptr;
  const OpenTopics* topics = nullptr;
  TopicManager* topic_manager = nullptr;  // creates __consumer_offsets
  BackgroundTasks* tasks = nullptr;
  const Appender* appender = nullptr;
  Queues* queues = nullptr;  // a group is either a consumer group or a share group
};

// Thread-safe. The caller of a method that writes must hold a Call (see call.h) or be a scheduler
// task, so that the log stays open.
class GroupOffsets final : public CheckpointedTopic {
 public:
  explicit GroupOffsets(const GroupsEnvironment& environment);

  // The config with which __consumer_offsets is created.
  static TopicConfig ConfigOfTopic();

  OffsetStore* store() { return &offsets_; }
  const OffsetStore* store() const { return &offsets_; }
  Memberships* memberships() { return &memberships_; }

  // Writes the commits atomically and then applies them to store(). Here and below, `receipt` is
  // set if a guest made the request.
  absl::Status Commit(const OffsetCommits& commits, Receipt* receipt = nullptr);
  // Like Commit, for a member that the Kafka server coordinates. It keeps the note kMembersNote.
  absl::Status CommitAsMember(const OffsetCommits& commits);
  // Adds the deletion of the group's kMembersNote, if it has one. The stored members of a group
  // that another consumer or an administrator has moved must not continue at their old positions.
  void VoidMembers(const std::string& group, OffsetRecords* records) const;
  // Checks whether Commit would accept these commits.
  absl::Status Check(const OffsetCommits& commits) const;
  // Commits offsets for several groups and appends `record` to the internal topic `topic`, in one
  // atomic write with an fsync.
  absl::Status CommitWith(absl::Span<const OffsetCommits> commits, const TopicState& topic,
                          const ProducerRecord& record);
  absl::Status Alter(std::string_view group, absl::Span<const TopicPartitionOffset> offsets,
                     Receipt* receipt = nullptr);
  absl::Status DeleteGroup(std::string_view group, Receipt* receipt = nullptr);
  // Stores or deletes notes (see offset_commit.h and kDeletesNote) atomically, with an fsync.
  absl::Status ChangeNotes(std::string_view group, absl::Span<const TopicPartitionOffset> changes);
  // Deletes a group's committed offsets in these partitions. The group must have no members.
  absl::Status Delete(std::string_view group, absl::Span<const TopicPartition> partitions);
  // Waits for the commits in progress, and applies them. A guest can read a commit from the files
  // before the thread that wrote it has applied it. May block for an fsync.
  absl::Status AwaitCommits();
  // Fails with NotFound (kUnknownGroup).
  absl::StatusOr<GroupDescription> Describe(std::string_view group);
  // Lists the groups with committed offsets, including share groups.
  std::vector<std::string> List() const;
  // Like List, but also includes groups that only have members. The result is sorted.
  std::set<std::string> ListAll();
  std::vector<TopicPartitionOffset> Committed(std::string_view group) const;

  // These two are used by Log::Write, which stores the commit records in the same journal group as
  // its other records.
  absl::StatusOr<std::shared_ptr<TopicState>> OpenTopic();
  bool NeedsSync(absl::Span<const TopicPartitionOffset> offsets);

  // The following functions support creating topics, adding partitions and deleting topics.
  //
  // Returns the (group, topic, partition) keys that lack a committed offset, among the groups that
  // read the topic and the partitions in [`first`, `end`). For a new topic, `first` is 0.
  std::vector<OffsetCommitKey> WithoutInitialOffset(std::string_view topic, int32_t first,
                                                    int32_t end);
  // Commits offset 0 for each key. __consumer_offsets must exist.
  absl::Status CommitInitialOffsets(std::vector<OffsetCommitKey> keys);
  std::vector<OffsetCommits> In(std::string_view topic) const;
  absl::Status Delete(absl::Span<const OffsetCommits> commits, Receipt* receipt = nullptr);
  // Deletes the notes that name a deleted topic.
  absl::Status DeleteNotesAbout(std::string_view topic);

  // Schedules the task that deletes the offsets of groups that were idle for `offsets_retention`.
  void ScheduleExpiry();
  // Records that a group is active, so that its offsets do not expire. Call it when a consumer has
  // joined a group.
  void NoteMember();
  // After an owner failover, waits for the guests to rejoin their groups (see
  // Sharing::AwaitGuests). Call it before a consumer joins a group.
  void AwaitGuests();

  absl::Status Load(Checkpoint* checkpoint, bool* is_ahead) override;
  bool IsBehind(const Checkpoint& checkpoint) const override {
    return offsets_.upto() < checkpoint.offsets_upto;
  }
  absl::Status CatchUp() override;
  void Snapshot(Checkpoint* checkpoint) override;
  std::vector<LogStart> Covered(const Checkpoint* checkpoint) const override;

 private:
  // Returns the partition of __consumer_offsets, or null before the first commit.
  std::shared_ptr<Partition> FindPartition() const;
  absl::Status Write(OffsetRecords records, bool sync, Receipt* receipt = nullptr);
  absl::Status Set(std::vector<OffsetCommitKey> keys, const std::optional<OffsetCommitValue>& value,
                   Receipt* receipt = nullptr);
  absl::Status DeleteAllOf(absl::Span<const std::string> groups, Receipt* receipt = nullptr);
  ShareGroups* shares() const;
  bool expires() const;
  bool RetentionWaitsFor(const std::string& group) const;
  bool HasCursor(const std::string& group) const;
  void Expire();

  const GroupsEnvironment environment_;
  const Scheduler::TaskId expiry_task_;
  OffsetStore offsets_;
  Memberships memberships_{&offsets_};
};

}  // namespace eventlog::inline v1::internal
