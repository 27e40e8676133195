#include "engine/topics/topic_manager.h"

#include <cstddef>
#include <set>

#include "base/error.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/storage/recovery.h"
#include "engine/topics/topic_state.h"
#include "fmt/format.h"
#include "format/catalog_file.h"
#include "format/change.h"
#include "format/growth_history.h"
#include "journal/journal.h"

namespace eventlog::inline v1::internal {
namespace {

absl::Status TopicExists(std::string_view name) {
  return MakeError(ErrorReason::kTopicExists, fmt::format("topic {} already exists", name));
}

bool HasRecords(const TopicState& topic) {
  for (const auto& partition : topic.partitions()) {
    if (partition->AppendedSoFar().end_offset > partition->log_start_offset()) return true;
  }
  return false;
}

// Records in `stored` that partitions are being added, together with the current end offsets of the
// existing partitions. Key lookups need this history (see key_placement.h).
void RecordGrowth(const TopicState& topic, int32_t leader_epoch, CatalogTopic* stored) {
  std::vector<Growth> history = GrowthHistoryOf(*stored);
  history.push_back({leader_epoch, stored->partitions});
  for (const auto& partition : topic.partitions()) {
    history.back().end_offsets.push_back(partition->AppendedSoFar().end_offset);
  }
  SetGrowthHistory(history, stored);
}

}  // namespace

// Poisons the log if a catalog write failed partway, and returns the error. The disk may then have
// the old or the new catalog, so records appended to a topic that was possibly deleted could be
// lost. Reopen reloads the catalog.
absl::Status TopicManager::CatalogFailed(const absl::Status& status) const {
  if (!status.ok() && !absl::IsNotFound(status) && !absl::IsAlreadyExists(status) &&
      !absl::IsInvalidArgument(status) && !IsRefusal(status)) {
    return environment_.health->Poison(Health::Failure::kSegment, status);
  }
  return status;
}

void TopicManager::AddPartition(TopicState* topic, const CatalogTopic& stored,
                                const TopicConfig& config, RecoveredPartition recovered,
                                int32_t leader_epoch) const {
  const auto number = static_cast<int32_t>(topic->partitions().size());
  auto partition =
      std::make_shared<Partition>(environment_.storage->MakePartitionEnvironment(),
                                  NameOfPartition(environment_.options->directory, stored, number));
  partition->SetConfig(ConfigOfPartition(config, environment_.storage->kind()));
  partition->Adopt(std::move(recovered), leader_epoch);
  partition->SetFollows(environment_.role->get() == Role::kFollower);
  topic->AddPartition(std::move(partition));
}

absl::Status TopicManager::Publish(const std::shared_ptr<TopicState>& topic,
                                   const CatalogTopic& stored, const TopicConfig& config) {
  const auto first = static_cast<int32_t>(topic->partitions().size());
  absl::Status begun;
  for (;;) {
    std::vector<OffsetCommitKey> late;
    {
      // Block checkpoints. A checkpoint that did not include the new partitions could free journal
      // files that already hold their first records.
      const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
      const int32_t leader_epoch = environment_.checkpointer->leader_epoch();
      const bool may_commit = begun.ok() && environment_.role->CheckWritable().ok();
      const bool is_published = environment_.topics->Publish(topic, [&] {
        if (may_commit)
          late = environment_.groups->WithoutInitialOffset(stored.name, first, config.partitions);
        if (!late.empty()) return false;
        topic->key_placement()->Load(stored);
        for (int32_t i = first; i < config.partitions; ++i) {
          AddPartition(topic.get(), stored, config, {}, leader_epoch);
        }
        return true;
      });
      if (is_published) break;
    }
    // Some groups subscribed to the topic after the catalog was changed. Commit their initial
    // offsets too, and try again.
    begun = CommitInitialOffsets(late);
  }
  ResizeReserve();
  return begun;
}

void TopicManager::ResizeReserve() const {
  environment_.storage->reserve()->SetPartitionCount(environment_.topics->partition_count());
}

// Commits offset 0 for partitions that are about to be added. A group that is offline at that time
// then misses none of their records, even if it would otherwise start at the latest offset.
absl::Status TopicManager::CommitInitialOffsets(std::vector<OffsetCommitKey> keys) {
  if (keys.empty()) return absl::OkStatus();
  // Create the topic for the commits here, because this thread already holds mutex_.
  if (!environment_.topics->Find(kConsumerOffsetsTopic).ok()) {
    EVENTLOG_RETURN_IF_ERROR(
        AddTopic(kConsumerOffsetsTopic, GroupOffsets::ConfigOfTopic()).status());
  }
  return environment_.groups->CommitInitialOffsets(std::move(keys));
}

absl::Status TopicManager::PrepareTopic(std::string_view name, const TopicConfig& config) {
  EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  if (environment_.topics->Find(name).ok()) return TopicExists(name);
  return CommitInitialOffsets(
      environment_.groups->WithoutInitialOffset(name, 0, config.partitions));
}

absl::StatusOr<std::shared_ptr<TopicState>> TopicManager::AddTopic(std::string_view name,
                                                                   const TopicConfig& config,
                                                                   const Uuid* uuid) {
  EVENTLOG_RETURN_IF_ERROR(PrepareTopic(name, config));
  std::vector<CatalogTopic> drafts;
  catalog()->Draft(name, config, environment_.time->Now().wall_ms, environment_.options->random,
                   &drafts);
  if (uuid != nullptr) drafts[0].uuid = *uuid;
  return ReplicateTopic(nullptr, drafts[0], config);
}

std::vector<absl::StatusOr<std::shared_ptr<TopicState>>> TopicManager::CreateTopics(
    absl::Span<const NewTopic> wanted) {
  MutexLock lock(&mutex_);
  std::vector<absl::StatusOr<std::shared_ptr<TopicState>>> results(wanted.size());
  std::vector<std::size_t> prepared;
  std::set<std::string_view> names;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto& [name, config] = wanted[i];
    absl::Status status = names.insert(name).second ? CheckUserTopicName(name) : TopicExists(name);
    // A replicated change holds only one topic.
    if (status.ok() && environment_.storage->kind() == LogKind::kReplicated) {
      results[i] = AddTopic(name, config);
      continue;
    }
    if (status.ok()) status = PrepareTopic(name, config);
    if (status.ok()) prepared.push_back(i);
    if (!status.ok()) results[i] = status;
  }
  if (prepared.empty()) return results;
  // Assign topic ids only now, because PrepareTopic may create an internal topic, which uses up an
  // id.
  std::vector<CatalogTopic> drafts;
  const int64_t now_ms = environment_.time->Now().wall_ms;
  for (const std::size_t i : prepared) {
    catalog()->Draft(wanted[i].first, wanted[i].second, now_ms, environment_.options->random,
                     &drafts);
  }
  const UnpublishedTopics::Scope unpublished(&unpublished_,
                                             UnpublishedTopics::Names(names.begin(), names.end()));
  const absl::Status healthy =
      environment_.health->Check();  // the writes of PrepareTopic may have failed
  const absl::Status put = healthy.ok() ? CatalogFailed(catalog()->Put(drafts)) : healthy;
  for (std::size_t draft = 0; draft < drafts.size(); ++draft) {
    const std::size_t i = prepared[draft];
    std::shared_ptr<TopicState> topic;
    const absl::Status published =
        put.ok() ? PublishTopic(drafts[draft], wanted[i].second, &topic) : put;
    results[i] = published.ok() ? absl::StatusOr<std::shared_ptr<TopicState>>(topic) : published;
  }
  return results;
}

absl::StatusOr<std::shared_ptr<TopicState>> TopicManager::ReplicateTopic(
    std::shared_ptr<TopicState> topic, const CatalogTopic& stored, const TopicConfig& config) {
  EVENTLOG_RETURN_IF_ERROR(environment_.replicator->Replicate(
      EncodeChange(stored), [&] { return PutTopic(stored, config, &topic); }));
  return topic;
}

absl::Status TopicManager::PutTopic(const CatalogTopic& stored, const TopicConfig& config,
                                    std::shared_ptr<TopicState>* topic) {
  // A catalog with a duplicate topic name would be unreadable.
  const auto named = environment_.topics->Find(stored.name);
  if (named.ok() && *named != *topic) return TopicExists(stored.name);
  const UnpublishedTopics::Scope unpublished(&unpublished_, {stored.name});
  // Consumers create topics for their progress and their dead letters, and a new retention limit
  // frees space, so both must work on a full disk.
  const absl::Status put =
      environment_.storage->WithReserve([&] { return catalog()->Put({stored}); });
  if (put.ok()) return PublishTopic(stored, config, topic);
  if (*topic != nullptr) (*topic)->SetConfig((*topic)->config());  // undo MakeDurableFor
  return CatalogFailed(put);
}

absl::Status TopicManager::PublishTopic(const CatalogTopic& stored, const TopicConfig& config,
                                        std::shared_ptr<TopicState>* topic) {
  const bool is_new = *topic == nullptr;
  if (is_new) {
    *topic = environment_.new_topic(stored);
    (*topic)->SetConfig(config);
  }
  const bool has_more = (*topic)->size().partitions < config.partitions;
  const absl::Status published = Publish(*topic, stored, config);
  if (!is_new) (*topic)->SetConfig(config);
  // Schedule retention last. A retention check that ran before the topic was visible might not
  // schedule another check.
  environment_.tasks->ScheduleFor(config);
  if (MinInSyncReplicas(config) > 1 && environment_.storage->kind() == LogKind::kDisk &&
      environment_.role->writes_files()) {
    environment_.notifier->ReportSoon(
        {.kind = LogEvent::Kind::kOneCopy,
         .topic = stored.name,
         .message = "topic " + stored.name +
                    " sets min.insync.replicas, but this log has no replicas and stores one copy"});
  }
  if (has_more) environment_.notifier->sleepers()->Notify();
  environment_.notifier->guests()->Notify();
  return published;
}

absl::StatusOr<std::shared_ptr<TopicState>> TopicManager::OpenTopic(std::string_view name,
                                                                    const TopicOptions& options,
                                                                    bool must_be_new,
                                                                    const Uuid* uuid) {
  EVENTLOG_RETURN_IF_ERROR(CheckUserTopicName(name));
  EVENTLOG_ASSIGN_OR_RETURN(const TopicConfig config, ConfigFromOptions(options));
  MutexLock lock(&mutex_);
  const auto topic = environment_.topics->Find(name);
  if (must_be_new || !topic.ok()) return AddTopic(name, config, uuid);
  EVENTLOG_RETURN_IF_ERROR(Annotate(CheckCompatible((*topic)->config(), options),
                                    "existing topic " + std::string(name)));
  return topic;
}

// When a topic changes from `process` to `disk` durability, fsyncs its existing records before the
// catalog is updated, because the new guarantee covers them too. Also, recovery of a `disk` topic
// treats each journal frame as proof that all earlier records are durable (R6).
absl::Status TopicManager::MakeDurableFor(TopicState* topic, const TopicConfig& altered) const {
  const TopicConfig before = topic->config();
  const bool to_disk =
      before.durability == Durability::kProcess && altered.durability != Durability::kProcess;
  if (!to_disk || environment_.storage->kind() != LogKind::kDisk) return absl::OkStatus();
  absl::Status status;
  for (const auto& partition : topic->partitions()) {
    if (status.ok())
      status = partition->SwitchToDisk(ConfigOfPartition(altered, environment_.storage->kind()));
  }
  if (status.ok()) status = environment_.checkpointer->Make();
  if (!status.ok()) topic->SetConfig(before);
  return status;
}

absl::Status TopicManager::AlterTopic(std::string_view name, const TopicOptions& options,
                                      const AlterTopicOptions& how, int32_t id) {
  EVENTLOG_RETURN_IF_ERROR(CheckUserTopicName(name));
  EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
  MutexLock lock(&mutex_);
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  EVENTLOG_ASSIGN_OR_RETURN(const auto topic, environment_.topics->Find(name, id));
  const TopicConfig before = topic->config();
  const auto altered = AlteredConfig(before, options);
  if (!altered.ok()) return Annotate(altered.status(), fmt::format("topic {}", name));
  if (!how.force && HasRecords(*topic)) {
    EVENTLOG_RETURN_IF_ERROR(
        Annotate(CheckKeysStay(before, *altered), fmt::format("topic {}", name)));
  }
  // Commit offset 0 for the new partitions before they are added to the catalog, while they cannot
  // have records yet. If the process crashes in between, the commits remain and take effect when
  // the partitions are added later.
  EVENTLOG_RETURN_IF_ERROR(CommitInitialOffsets(
      environment_.groups->WithoutInitialOffset(name, before.partitions, altered->partitions)));
  EVENTLOG_RETURN_IF_ERROR(MakeDurableFor(topic.get(), *altered));
  EVENTLOG_ASSIGN_OR_RETURN(CatalogTopic stored, catalog()->Altered(topic->id(), *altered));
  if (altered->partitions > before.partitions) {
    const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
    RecordGrowth(*topic, environment_.checkpointer->leader_epoch(), &stored);
  }
  return ReplicateTopic(topic, stored, *altered).status();
}

absl::Status TopicManager::DeleteTopic(std::string_view name, int32_t id) {
  EVENTLOG_RETURN_IF_ERROR(CheckUserTopicName(name));
  EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
  MutexLock lock(&mutex_);
  EVENTLOG_RETURN_IF_ERROR(environment_.health->Check());
  const auto found = environment_.topics->Find(name, id);
  if (!found.ok()) {
    // The topic may be missing because an earlier DeleteTopic crashed before it had erased the
    // records from the journal and the arena. Complete that erasure.
    EVENTLOG_RETURN_IF_ERROR(environment_.eraser->EraseAfterInterruption());
    return found.status();
  }
  const std::shared_ptr<TopicState>& topic = *found;
  if (deletion_listener_) deletion_listener_(name);
  // Delete the committed offsets before the topic. If the process crashes in between, groups lose
  // their positions in the old topic. That is better than applying the old offsets to a new topic
  // with the same name.
  const std::vector<OffsetCommits> committed = environment_.groups->In(name);
  EVENTLOG_RETURN_IF_ERROR(environment_.groups->Delete(committed));
  const Eraser::Intent intent(environment_.eraser);
  absl::Status files;
  absl::Status removed = environment_.replicator->Replicate(
      EncodeChange(DeletedTopic{topic->id()}), [&] { return RemoveTopic(topic, &files); });
  removed.Update(files);
  if (!topic->CheckNotDeleted().ok()) {
    removed.Update(environment_.groups->Delete(
        environment_.groups->In(name)));  // offsets committed concurrently
    removed.Update(environment_.groups->DeleteNotesAbout(name));
    removed.Update(environment_.eraser->EraseTopic(*topic));
    return removed;
  }
  // The deletion failed, so restore the committed offsets.
  for (OffsetCommits of_group : committed) {
    std::erase_if(of_group.offsets, [&](const TopicPartitionOffset& each) {  // keep newer commits
      return environment_.groups->store()
          ->Committed(OffsetCommitKey{of_group.group, each.topic, each.partition})
          .has_value();
    });
    removed.Update(environment_.groups->Commit(of_group));
  }
  return removed;
}

absl::Status TopicManager::RemoveTopic(const std::shared_ptr<TopicState>& topic,
                                       absl::Status* files) const {
  // A backup without the topic needs the records that the application has moved out of it (R22).
  EVENTLOG_RETURN_IF_ERROR(environment_.storage->journal()->NoteWatermarks());
  // No checkpoint may run while the files are deleted.
  const Checkpointer::Guard no_checkpoint(environment_.checkpointer);
  EVENTLOG_RETURN_IF_ERROR(CatalogFailed(
      environment_.storage->WithReserve([&] { return catalog()->Remove(topic->id()); })));
  topic->MarkDeleted();
  environment_.topics->Remove(*topic);
  environment_.shares->ForgetTopic(topic->id());
  environment_.notifier->guests()->Notify();
  // Also block compaction, which writes into the partition directories. If deleting one partition
  // fails, continue with the others, because calls that wait on any of them must be woken.
  std::vector<absl::Status> results(topic->partitions().size());
  const auto remove = [&](std::size_t i) {
    results[i] = topic->partition(static_cast<int32_t>(i))->Delete();
    return absl::OkStatus();
  };
  environment_.compactor->RunBetweenSteps(
      [&] { files->Update(RunTasks(environment_.storage->overlap(), results.size(), remove)); });
  for (const absl::Status& result : results) files->Update(result);
  ResizeReserve();
  return environment_.health->Check();
}

absl::StatusOr<std::shared_ptr<TopicState>> TopicManager::OpenInternalTopic(
    std::string_view name, const TopicConfig& config) {
  if (auto found = environment_.topics->Find(name); found.ok()) return found;
  MutexLock lock(&mutex_);
  if (auto found = environment_.topics->Find(name); found.ok()) return found;
  return AddTopic(name, config);
}

absl::StatusOr<std::shared_ptr<TopicState>> TopicManager::OpenStateTopic(std::string_view name) {
  TopicConfig config;
  config.segment_bytes = 1 << 20;  // only rolled segments are compacted
  config.cleanup_policy = CleanupPolicy::kCompact;
  return OpenInternalTopic(name, config);
}

absl::Status TopicManager::ApplyPut(const CatalogTopic& stored) {
  MutexLock lock(&mutex_);
  std::shared_ptr<TopicState> known = environment_.topics->ById(stored.id);
  if (known == nullptr && stored.id < catalog()->next_topic_id()) {
    return absl::OkStatus();  // a later change has deleted the topic
  }
  EVENTLOG_ASSIGN_OR_RETURN(const TopicConfig config,
                            FromConfigPairs(stored.partitions, stored.configs));
  if (known != nullptr && config.partitions < known->size().partitions) return absl::OkStatus();
  return PutTopic(stored, config, &known);
}

absl::Status TopicManager::ApplyDelete(int32_t id) {
  MutexLock lock(&mutex_);
  const std::shared_ptr<TopicState> topic = environment_.topics->ById(id);
  absl::Status ignored;  // a leftover file is harmless
  if (topic == nullptr) return absl::OkStatus();
  const Eraser::Intent intent(environment_.eraser);
  EVENTLOG_RETURN_IF_ERROR(RemoveTopic(topic, &ignored));
  return environment_.eraser->EraseTopic(*topic);
}

// Existing TopicState objects are reused, so that Topic handles stay valid. Their partitions are
// reset to the recovered state.
void TopicManager::AdoptRecovered(RecoveredLog* recovered) {
  const int32_t leader_epoch = recovered->checkpoint.leader_epoch;
  // A catalog change that was reported as failed may still have reached the disk. So the catalog
  // may lack a topic that is still open here, or have more partitions than the open topic.
  OpenTopics::Topics before = environment_.topics->all();
  OpenTopics::Topics topics;
  for (const CatalogTopic& stored : catalog()->topics()) {
    const auto known = before.extract(stored.name);
    const std::shared_ptr<TopicState> topic =
        known.empty() ? environment_.new_topic(stored) : known.mapped();
    const TopicConfig config = *FromConfigPairs(stored.partitions, stored.configs);
    topic->key_placement()->Load(stored);
    const auto known_partitions = static_cast<int32_t>(topic->partitions().size());
    for (int32_t number = 0; number < stored.partitions; ++number) {
      RecoveredPartition& partition = recovered->partitions[{stored.id, number}];
      if (number < known_partitions) {
        topic->partition(number)->Adopt(std::move(partition), leader_epoch);
      } else {
        AddPartition(topic.get(), stored, config, std::move(partition), leader_epoch);
      }
    }
    topic->SetConfig(config);
    topics[stored.name] = topic;
  }
  for (const auto& [name, deleted] : before) {
    deleted->MarkDeleted();
    // Handles may keep the deleted topic alive, so reset its partitions to release the arena memory
    // that they use.
    for (const auto& partition : deleted->partitions()) partition->Adopt({}, leader_epoch);
  }
  environment_.topics->Replace(std::move(topics));
  ResizeReserve();
}

absl::Status TopicManager::AdoptCatalog(const CatalogFile& file, OnTopic on_topic) {
  EVENTLOG_RETURN_IF_ERROR(catalog()->Take(file));
  for (const auto& [name, topic] : environment_.topics->all()) {
    if (FindCatalogTopic(file, topic->id()) == nullptr) AdoptRemoval(topic.get());
  }
  return AdoptTopics(file.topics, on_topic);
}

absl::Status TopicManager::AdoptChange(const CatalogChange& change, OnTopic on_topic) {
  const std::shared_ptr<TopicState> removed =
      change.removed_id.has_value()
          ? environment_.topics->Peek(catalog()->NameOf(*change.removed_id))
          : nullptr;
  EVENTLOG_RETURN_IF_ERROR(catalog()->Take(change));
  if (removed != nullptr) AdoptRemoval(removed.get());
  return AdoptTopics(change.topics, on_topic);
}

void TopicManager::AdoptRemoval(TopicState* topic) const {
  topic->MarkDeleted();
  environment_.topics->Remove(*topic);
  // The files are not removed, because they belong to the writer.
  for (const auto& partition : topic->partitions()) partition->Delete().IgnoreError();
  if (environment_.role->is_guest())
    environment_.sender->ScheduleAll();  // fails the records that still linger
}

absl::Status TopicManager::AdoptTopics(const std::vector<CatalogTopic>& topics, OnTopic on_topic) {
  for (const CatalogTopic& stored : topics) {
    const TopicConfig config = *FromConfigPairs(stored.partitions, stored.configs);
    std::shared_ptr<TopicState> topic = environment_.topics->Peek(stored.name);
    if (topic == nullptr) topic = environment_.new_topic(stored);
    if (topic->id() != stored.id) return Corrupt("catalog", "two topics are named " + stored.name);
    EVENTLOG_RETURN_IF_ERROR(Publish(topic, stored, config));
    topic->SetConfig(config);
    on_topic(*topic);
  }
  environment_.notifier->sleepers()->Notify();
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::internal
