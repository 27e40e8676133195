#include "engine/offsets/group_offsets.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/error.h"
#include "engine/queues/queues.h"
#include "engine/topics/replay.h"
#include "engine/topics/topic_manager.h"
#include "engine/topics/topic_state.h"
#include "engine/transactions/producer_snapshots.h"
#include "fmt/format.h"
#include "format/runner_notes.h"
#include "group/holds.h"
#include "partition/append_wait.h"
#include "partition/restore_gap.h"

namespace eventlog::inline v1::internal {

GroupOffsets::GroupOffsets(const GroupsEnvironment& environment)
    : environment_(environment), expiry_task_(environment_.scheduler->Add([this] { Expire(); })) {}

// The topic has `process` durability. A commit for `disk` topics only requests an fsync explicitly
// (see NeedsSync). Other commits need no fsync, because an offset need not be more durable than the
// records that it refers to.
TopicConfig GroupOffsets::ConfigOfTopic() {
  return ConfigOfCheckpointedTopic(/*partitions=*/1, /*segment_bytes=*/1 << 20);
}

// Opens __consumer_offsets, and creates it at the first commit.
absl::StatusOr<std::shared_ptr<TopicState>> GroupOffsets::OpenTopic() {
  return environment_.topic_manager->OpenInternalTopic(kConsumerOffsetsTopic, ConfigOfTopic());
}

ShareGroups* GroupOffsets::shares() const { return environment_.queues->groups(); }

// A commit is fsynced if all its topics have `disk` durability. A topic that does not exist in this
// log counts as `disk`, because such an offset stores a connector's position in an external system.
bool GroupOffsets::NeedsSync(absl::Span<const TopicPartitionOffset> offsets) {
  return std::all_of(offsets.begin(), offsets.end(), [this](const TopicPartitionOffset& offset) {
    const auto topic = environment_.topics->Find(offset.topic);
    return !topic.ok() || (*topic)->NeedsSync();
  });
}

absl::Status GroupOffsets::Write(OffsetRecords records, bool sync, Receipt* receipt) {
  if (records.empty()) return absl::OkStatus();
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, OpenTopic());
  std::vector<WritePart> parts = {records.PartFor(topic->partition(0))};
  parts.front().receipt = receipt;
  EVENTLOG_RETURN_IF_ERROR(
      environment_.appender->WriteParts(&parts, environment_.time->Now(), sync));
  records.ApplyTo(&offsets_, parts.front());
  return absl::OkStatus();
}

absl::Status GroupOffsets::Commit(const OffsetCommits& commits, Receipt* receipt) {
  OffsetRecords records;
  EVENTLOG_RETURN_IF_ERROR(
      records.Add(commits, environment_.time->Now().wall_ms, *environment_.options));
  VoidMembers(commits.group, &records);
  return Write(std::move(records), NeedsSync(commits.offsets), receipt);
}

absl::Status GroupOffsets::CommitAsMember(const OffsetCommits& commits) {
  OffsetRecords records;
  EVENTLOG_RETURN_IF_ERROR(
      records.Add(commits, environment_.time->Now().wall_ms, *environment_.options));
  return Write(std::move(records), NeedsSync(commits.offsets));
}

void GroupOffsets::VoidMembers(const std::string& group, OffsetRecords* records) const {
  if (!offsets_.may_have_members()) return;
  OffsetCommitKey note = {group, std::string(kMembersNote), 0};
  if (offsets_.Committed(note).has_value()) records->Add(std::move(note), std::nullopt);
}

absl::Status GroupOffsets::Check(const OffsetCommits& commits) const {
  return OffsetRecords().Add(commits, 0, *environment_.options);
}

absl::Status GroupOffsets::CommitWith(absl::Span<const OffsetCommits> commits,
                                      const TopicState& topic, const ProducerRecord& record) {
  OffsetRecords offsets;
  const LogMoment now = environment_.time->Now();
  for (const OffsetCommits& of_group : commits) {
    EVENTLOG_RETURN_IF_ERROR(offsets.Add(of_group, now.wall_ms, *environment_.options));
    offsets_.NoteUseBy(of_group.group);
  }
  EVENTLOG_RETURN_IF_ERROR(offsets.CheckSize(MaxEncodedRecordBytes(record), *environment_.options));
  std::vector<WritePart> parts = {{topic.partition(0), {&record, 1}}};
  if (!offsets.empty()) {
    EVENTLOG_ASSIGN_OR_RETURN(const auto offsets_topic, OpenTopic());
    parts.push_back(offsets.PartFor(offsets_topic->partition(0)));
  }
  EVENTLOG_RETURN_IF_ERROR(environment_.appender->WriteParts(&parts, now, /*sync=*/true));
  if (!offsets.empty()) offsets.ApplyTo(&offsets_, parts.back());
  return absl::OkStatus();
}

// Commits the same value for each key, or deletes the keys' offsets, with an fsync. Splits the
// records into several writes if they exceed max_write_bytes.
absl::Status GroupOffsets::Set(std::vector<OffsetCommitKey> keys,
                               const std::optional<OffsetCommitValue>& value, Receipt* receipt) {
  OffsetRecords records;
  for (OffsetCommitKey& key : keys) {
    records.Add(std::move(key), value);
    if (static_cast<int64_t>(records.bytes()) < environment_.options->max_write_bytes) continue;
    EVENTLOG_RETURN_IF_ERROR(Write(std::exchange(records, OffsetRecords()), /*sync=*/true));
  }
  return Write(std::move(records), /*sync=*/true, receipt);
}

// Returns the offsets that all groups have committed in the topic.
std::vector<OffsetCommits> GroupOffsets::In(std::string_view topic) const {
  std::vector<OffsetCommits> found;
  for (const std::string& group : offsets_.Groups()) {
    OffsetCommits of_group = {group, offsets_.Committed(group)};
    std::erase_if(of_group.offsets, [topic](const auto& offset) { return offset.topic != topic; });
    if (!of_group.offsets.empty()) found.push_back(std::move(of_group));
  }
  return found;
}

absl::Status GroupOffsets::Delete(absl::Span<const OffsetCommits> commits, Receipt* receipt) {
  std::vector<OffsetCommitKey> keys;
  for (const OffsetCommits& of_group : commits) {
    for (const TopicPartitionOffset& offset : of_group.offsets) {
      keys.push_back({of_group.group, offset.topic, offset.partition});
    }
  }
  return Set(std::move(keys), std::nullopt, receipt);
}

absl::Status GroupOffsets::ChangeNotes(std::string_view group,
                                       absl::Span<const TopicPartitionOffset> changes) {
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(group));
  OffsetRecords records;
  for (const TopicPartitionOffset& change : changes) {
    if (!IsNote(change.topic) || change.partition < 0 || change.offset < kDeletesNote) {
      return MakeError(ErrorReason::kInvalidOption, "invalid note for group " + std::string(group));
    }
    std::optional<OffsetCommitValue> value;
    if (change.offset != kDeletesNote) {
      value = {change.offset, -1, environment_.time->Now().wall_ms, change.metadata};
    }
    if (value.has_value() && (change.topic == kHealthNote || change.topic == kMembersNote)) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto topic, OpenTopic());
      value->leader_epoch = topic->partition(0)->leader_epoch();
    }
    records.Add({std::string(group), change.topic, change.partition}, std::move(value));
  }
  EVENTLOG_RETURN_IF_ERROR(records.CheckSize(0, *environment_.options));
  return Write(std::move(records), /*sync=*/true);
}

absl::Status GroupOffsets::DeleteNotesAbout(std::string_view topic) {
  const std::string holds = fmt::format("{}{}", kHoldsNote, topic);
  const std::string missed = fmt::format("{}{}", kMissedNote, topic);
  const std::string joined = fmt::format("{}{}", kJoinedNote, topic);
  const std::string producers = fmt::format("{}{}", kProducersNote, topic);
  std::vector<OffsetCommitKey> keys;
  for (CommittedOffset& note : offsets_.Notes()) {
    const std::string& name = note.key.topic;
    if (name == holds || name == missed || name == joined || name == producers) {
      keys.push_back(std::move(note.key));
    }
  }
  return Set(std::move(keys), std::nullopt);
}

absl::Status GroupOffsets::Alter(std::string_view group,
                                 absl::Span<const TopicPartitionOffset> offsets, Receipt* receipt) {
  AwaitGuests();
  EVENTLOG_RETURN_IF_ERROR(CheckGroupName(group));
  for (const TopicPartitionOffset& offset : offsets) {
    EVENTLOG_RETURN_IF_ERROR(CheckCommit(group, offset));
    EVENTLOG_ASSIGN_OR_RETURN(const auto topic, environment_.topics->Find(offset.topic));
    EVENTLOG_RETURN_IF_ERROR(topic->FindPartition(offset.partition).status());
  }
  if (!shares()->CheckHasOffsets(group).ok()) return environment_.queues->Reset(group, offsets);
  const ShortMembership membership(&offsets_, group);
  EVENTLOG_RETURN_IF_ERROR(membership.status());
  EVENTLOG_RETURN_IF_ERROR(Commit({std::string(group), {offsets.begin(), offsets.end()}}, receipt));
  // Tombstones that the group missed at its former position are no longer a loss.
  std::vector<OffsetCommitKey> outdated;
  for (const TopicPartitionOffset& offset : offsets) {
    OffsetCommitKey note = {std::string(group), std::string(kMissedNote) + offset.topic,
                            offset.partition};
    if (offsets_.Committed(note).has_value()) outdated.push_back(std::move(note));
  }
  return Set(std::move(outdated), std::nullopt);
}

absl::Status GroupOffsets::DeleteAllOf(absl::Span<const std::string> groups, Receipt* receipt) {
  std::vector<OffsetCommits> committed;
  for (const std::string& group : groups) {
    committed.push_back({group, offsets_.Committed(group)});
    committed.push_back({group, offsets_.NotesOf(group)});
    std::erase_if(committed.back().offsets, [](const auto& note) {
      return note.topic == kLineageNote || note.topic.starts_with(kProducersNote);
    });
  }
  return Delete(committed, receipt);
}

absl::Status GroupOffsets::Delete(std::string_view group,
                                  absl::Span<const TopicPartition> partitions) {
  const ShortMembership membership(&offsets_, group);
  EVENTLOG_RETURN_IF_ERROR(membership.status());
  std::vector<OffsetCommitKey> keys;
  for (const TopicPartition& partition : partitions) {
    OffsetCommitKey key = {std::string(group), partition.topic, partition.partition};
    if (offsets_.Committed(key).has_value()) keys.push_back(std::move(key));
  }
  return Set(std::move(keys), std::nullopt);
}

absl::Status GroupOffsets::DeleteGroup(std::string_view group, Receipt* receipt) {
  AwaitGuests();
  const bool is_share_group = !shares()->CheckHasOffsets(group).ok();
  if (is_share_group) EVENTLOG_RETURN_IF_ERROR(environment_.queues->Delete(group));
  const ShortMembership membership(&offsets_, group);
  // A worker that has joined since the deletion needs the group's holds.
  if (is_share_group && !membership.status().ok()) return absl::OkStatus();
  EVENTLOG_RETURN_IF_ERROR(membership.status());
  if (!is_share_group && offsets_.Committed(group).empty() && offsets_.NotesOf(group).empty()) {
    return MakeError(ErrorReason::kUnknownGroup,
                     fmt::format("group \"{}\" has no committed offsets", group));
  }
  return DeleteAllOf({std::string(group)}, receipt);
}

std::vector<OffsetCommitKey> GroupOffsets::WithoutInitialOffset(std::string_view topic,
                                                                int32_t first, int32_t end) {
  if (first == end) return {};
  std::set<std::string> groups = memberships_.ReadersOf(topic);
  if (first > 0) {
    for (const std::string& group : offsets_.Groups()) {
      const std::vector<TopicPartitionOffset> committed = offsets_.Committed(group);
      const bool reads_topic = std::any_of(
          committed.begin(), committed.end(),
          [topic](const TopicPartitionOffset& offset) { return offset.topic == topic; });
      if (reads_topic) groups.insert(group);
    }
  }
  std::vector<OffsetCommitKey> keys;
  for (const std::string& group : groups) {
    for (int32_t partition = first; partition < end; ++partition) {
      OffsetCommitKey key = {group, std::string(topic), partition};
      if (!offsets_.Committed(key).has_value()) keys.push_back(std::move(key));
    }
  }
  return keys;
}

absl::Status GroupOffsets::CommitInitialOffsets(std::vector<OffsetCommitKey> keys) {
  return Set(std::move(keys), OffsetCommitValue{.commit_ms = environment_.time->Now().wall_ms});
}

absl::Status GroupOffsets::AwaitCommits() {
  const auto topic = environment_.topics->Find(kConsumerOffsetsTopic);
  if (!topic.ok()) return absl::OkStatus();
  Journal* const journal = (*topic)->engine()->storage().journal();
  EVENTLOG_RETURN_IF_ERROR(AwaitPendingAppends(journal, (*topic)->partition(0)));
  return CatchUp();
}

absl::StatusOr<GroupDescription> GroupOffsets::Describe(std::string_view group) {
  GroupDescription description;
  description.name = group;
  description.members = memberships_.Describe(group, environment_.options->clock->Now());
  for (GroupDescription::Member& other : memberships_.ClassicMembers(group)) {
    description.members.push_back(std::move(other));
  }
  for (TopicPartitionOffset& committed : Committed(group)) {
    int64_t lag = -1;
    const auto topic = environment_.topics->Find(committed.topic);
    if (topic.ok()) {
      const auto partition = (*topic)->FindPartition(committed.partition);
      if (partition.ok()) {
        lag = std::max<int64_t>((*partition)->high_watermark() - committed.offset, 0);
      }
    }
    if (lag > 0) {  // for a share group, exclude the finished records
      lag = shares()->CountUnfinished({description.name, (*topic)->id(), committed.partition},
                                      committed.offset, committed.offset + lag);
      Partition* const partition = (*topic)->partition(committed.partition).get();
      lag -= CountRestoreGaps(partition, committed.offset, committed.offset + lag);
    }
    description.partitions.push_back({std::move(committed), lag});
  }
  if (description.members.empty() && description.partitions.empty()) {
    return MakeError(ErrorReason::kUnknownGroup,
                     fmt::format("group \"{}\" has no members and no committed offsets", group));
  }
  return description;
}

std::vector<std::string> GroupOffsets::List() const {
  std::vector<std::string> groups = offsets_.Groups();
  const std::vector<std::string> share_groups = shares()->Groups();
  groups.insert(groups.end(), share_groups.begin(), share_groups.end());
  std::sort(groups.begin(), groups.end());
  return groups;
}

std::set<std::string> GroupOffsets::ListAll() {
  std::set<std::string> groups = memberships_.Groups();
  groups.merge(memberships_.ClassicGroups());
  for (std::string& group : List()) groups.insert(std::move(group));
  return groups;
}

std::vector<TopicPartitionOffset> GroupOffsets::Committed(std::string_view group) const {
  const auto queues = shares()->QueuesOf(group);
  if (queues.empty()) return offsets_.Committed(group);
  std::map<int32_t, std::string> names;
  for (const auto& [name, topic] : environment_.topics->all()) names[topic->id()] = name;
  std::vector<TopicPartitionOffset> starts;
  for (const auto& queue : queues) {
    MutexLock lock(&queue->mutex);
    starts.push_back({names[queue->key.topic_id], queue->key.partition, queue->records.start()});
  }
  std::sort(starts.begin(), starts.end(), [](const auto& a, const auto& b) {
    return std::tie(a.topic, a.partition) < std::tie(b.topic, b.partition);
  });
  return starts;
}

std::shared_ptr<Partition> GroupOffsets::FindPartition() const {
  // Every read of a guest calls this, and Find would format an error.
  if (environment_.topics->Peek(kConsumerOffsetsTopic) == nullptr) return nullptr;
  const auto topic = environment_.topics->Find(kConsumerOffsetsTopic);
  return topic.ok() ? (*topic)->partition(0) : nullptr;
}

absl::Status GroupOffsets::Load(Checkpoint* checkpoint, bool* /*is_ahead*/) {
  offsets_.Start(std::move(checkpoint->offsets), checkpoint->offsets_upto);
  return CatchUp();
}

absl::Status GroupOffsets::CatchUp() {
  const auto partition = FindPartition();
  if (partition == nullptr) return absl::OkStatus();
  return Replay(partition.get(), partition->high_watermark(), &offsets_);
}

// CatchUp rarely has anything to replay here, because the thread that writes a commit applies it
// right afterwards. If CatchUp fails, the snapshot includes fewer commits but is still consistent.
void GroupOffsets::Snapshot(Checkpoint* checkpoint) {
  if (FindPartition() == nullptr) return;
  static_cast<void>(CatchUp());
  checkpoint->offsets_upto = offsets_.Snapshot(environment_.time->NowMs(), &checkpoint->offsets);
}

std::vector<LogStart> GroupOffsets::Covered(const Checkpoint* checkpoint) const {
  auto partition = FindPartition();
  if (partition == nullptr) return {};
  const int64_t upto = checkpoint == nullptr ? offsets_.upto() : checkpoint->offsets_upto;
  return {{std::move(partition), upto}};
}

bool GroupOffsets::expires() const {
  return environment_.options->tuning.offsets_retention != absl::InfiniteDuration();
}

// Schedules a checkpoint that records the group as active. Otherwise, if the process were killed
// after months without writes, the group would appear to have been idle all that time.
void GroupOffsets::NoteMember() {
  if (expires() && !environment_.role->is_guest()) environment_.tasks->ScheduleCheckpoint();
}

void GroupOffsets::AwaitGuests() {
  if (environment_.role->sharing() != nullptr) environment_.role->sharing()->AwaitGuests();
}

void GroupOffsets::ScheduleExpiry() {
  if (expires()) {
    environment_.scheduler->Schedule(expiry_task_,
                                     environment_.options->tuning.retention_check_interval);
  }
}

bool GroupOffsets::RetentionWaitsFor(const std::string& group) const {
  for (const TopicPartitionOffset& note : offsets_.NotesOf(group)) {
    if (note.topic.starts_with(kHoldsNote)) return true;
  }
  const OpenTopics::Topics topics = environment_.topics->all();
  return std::any_of(topics.begin(), topics.end(), [&group](const auto& topic) {
    const std::vector<std::string> groups = topic.second->config().retain_for_groups;
    return std::find(groups.begin(), groups.end(), group) != groups.end();
  });
}

// Whether the group has an offset for a topic that does not exist in this log, which means that it
// stores a position in an external system. The code that uses such a group does not join it and may
// commit nothing for months, so the group must not expire.
bool GroupOffsets::HasCursor(const std::string& group) const {
  const std::vector<TopicPartitionOffset> committed = offsets_.Committed(group);
  return std::any_of(committed.begin(), committed.end(), [this](const auto& offset) {
    return !environment_.topics->Find(offset.topic).ok();
  });
}

// Deletes the committed offsets of groups that were idle for `offsets_retention`. Skips groups that
// hold records, and groups that store a position in an external system.
void GroupOffsets::Expire() {
  ScheduleExpiry();
  // Expire nothing right after an owner failover: the groups of guests appear idle until the guests
  // reconnect.
  if (environment_.health->poisoned() || shares()->is_held()) return;
  const int64_t now_ms = environment_.time->NowMs();
  const int64_t since_ms = now_ms - environment_.time->WithGaps(absl::ToInt64Milliseconds(
                                        environment_.options->tuning.offsets_retention));
  std::vector<std::string> idle = offsets_.JoinIdle(since_ms, now_ms);
  std::erase_if(idle, [this](const std::string& group) {
    const bool stays = RetentionWaitsFor(group) || HasCursor(group);
    if (stays) offsets_.Leave(group);
    return stays;
  });
  // Ignore errors: either the log is now poisoned, or the next run retries.
  static_cast<void>(DeleteAllOf(idle));
  for (const std::string& group : idle) offsets_.Leave(group);
}

}  // namespace eventlog::inline v1::internal
