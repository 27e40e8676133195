// Executes the mutating operations in this process, which is not a guest.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/append/write.h"
#include "engine/maintenance/compactor.h"
#include "engine/maintenance/eraser.h"
#include "engine/maintenance/retention_manager.h"
#include "engine/maintenance/scheduler.h"
#include "engine/mutations.h"
#include "engine/role.h"
#include "engine/send/sender.h"
#include "engine/topics/topic_manager.h"

namespace eventlog::inline v1::internal {

class ReplicaErasures;

// The parts of the log that the LocalMutations use. They must outlive them.
struct MutationsEnvironment {
  WriteEnvironment writes = {};
  const Health* health = nullptr;
  Scheduler* scheduler = nullptr;
  Sender* sender = nullptr;
  const LogRole* role = nullptr;
  TopicManager* topic_manager = nullptr;
  RetentionManager* retention = nullptr;
  Eraser* eraser = nullptr;
  Compactor* compactor = nullptr;
  const ReplicaErasures* erasures = nullptr;
};

// See Mutations for the contract of each method.
class LocalMutations {
 public:
  explicit LocalMutations(const MutationsEnvironment& environment) : environment_(environment) {}

  // For the owner of a shared log, which runs the writes of several guests together.
  const WriteEnvironment& write_environment() const { return environment_.writes; }

  absl::Status CheckWritable() const;
  absl::Status PrepareSend(int64_t journal_bytes) const {
    return environment_.writes.appender->EnsureJournalSpace(journal_bytes);
  }
  absl::StatusOr<int64_t> Append(const TopicState& topic, int32_t partition,
                                 const ProducerRecord& record, const LogMoment& now) const {
    return environment_.writes.appender->Append(topic, partition, {&record, 1}, now);
  }
  absl::Status AppendAll(const TopicState& topic, absl::Span<const int32_t> partitions,
                         absl::Span<const ProducerRecord> records, const LogMoment& now,
                         std::vector<RecordMetadata>* metadata) const;
  absl::Status Write(const WriteBatchState& batch, std::vector<RecordMetadata>* metadata) const;

  absl::StatusOr<std::shared_ptr<TopicState>> OpenTopic(std::string_view name,
                                                        const TopicOptions& options,
                                                        bool must_be_new) const {
    return environment_.topic_manager->OpenTopic(name, options, must_be_new);
  }
  absl::Status AlterTopic(std::string_view name, const TopicOptions& options,
                          const AlterTopicOptions& how) const {
    return environment_.topic_manager->AlterTopic(name, options, how);
  }
  absl::Status DeleteTopic(std::string_view name) const;
  absl::Status DeleteRecords(const TopicState& topic, int32_t partition, int64_t offset) const;
  absl::Status Compact(const TopicState& topic) const;
  absl::Status EraseRecords(const TopicState& topic, absl::Span<const int64_t> offsets) const;
  absl::Status RunMaintenance(absl::Duration budget) const;

  absl::Status Commit(const ConsumerGroupMetadata& member,
                      std::vector<TopicPartitionOffset> offsets, WaitPolicy /*wait_policy*/) const {
    return environment_.writes.groups->Commit({member.group, std::move(offsets)});
  }
  absl::Status AlterOffsets(std::string_view group,
                            absl::Span<const TopicPartitionOffset> offsets) const {
    return environment_.writes.groups->Alter(group, offsets);
  }
  absl::Status DeleteGroup(std::string_view group) const {
    return environment_.writes.groups->DeleteGroup(group);
  }
  absl::Status ChangeNotes(std::string_view group,
                           absl::Span<const TopicPartitionOffset> changes) const {
    return environment_.writes.groups->ChangeNotes(group, changes);
  }
  absl::StatusOr<GroupDescription> DescribeGroup(std::string_view group) const {
    return environment_.writes.groups->Describe(group);
  }

  absl::Status Accept(const HeldRecord& job) const {
    return environment_.writes.queues->Accept(job);
  }
  absl::Status Release(const HeldRecord& job, const ShareRetries& retries,
                       absl::Duration delay) const {
    return environment_.writes.queues->Release(job, retries, delay);
  }
  absl::Status Reject(const HeldRecord& job, const RecordView& record,
                      std::string_view dead_letter_topic, const Rejection& why) const {
    return environment_.writes.queues->Reject(job, record, dead_letter_topic, why);
  }
  absl::Status GiveBack(const HeldRecord& job, absl::Duration delay) const {
    return environment_.writes.queues->GiveBack(job, delay);
  }
  absl::Status Exempt(const HeldRecord& job) const {
    return environment_.writes.queues->Exempt(job);
  }
  absl::StatusOr<std::vector<JobRange>> ListJobs(const JobQuery& query,
                                                 const TopicState& topic) const {
    return environment_.writes.queues->ListJobs(query, topic,
                                                environment_.role->CheckWritable().ok());
  }
  absl::StatusOr<int64_t> CancelJobs(std::string_view group,
                                     const std::shared_ptr<TopicState>& topic, int32_t partition,
                                     absl::Span<const NamedJob> jobs) const {
    EVENTLOG_RETURN_IF_ERROR(environment_.role->CheckWritable());
    environment_.writes.groups->AwaitGuests();  // they reclaim the jobs that they are running
    return environment_.writes.queues->CancelJobs(group, topic, partition, jobs);
  }

 private:
  absl::Status CompactHere(const TopicState& topic) const;
  Replicas* replicas() const { return environment_.writes.replicator->replicas(); }

  const MutationsEnvironment environment_;
};

}  // namespace eventlog::inline v1::internal
