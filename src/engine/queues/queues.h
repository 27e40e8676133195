// Persists the state of work queues as records of __share_group_state.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/append/appender.h"
#include "engine/queues/acknowledgements.h"
#include "engine/queues/job_outcomes.h"
#include "engine/replicas/replicator.h"
#include "engine/topics/checkpointed_topic.h"
#include "engine/topics/open_topics.h"
#include "group/share_groups.h"
#include "group/worker_process.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

class Checkpointer;
class TopicManager;
class TopicState;

// The parts of the log that the Queues use. They must outlive them.
struct QueuesEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  const Replicator* replicator = nullptr;
  const OpenTopics* topics = nullptr;
  OffsetStore* offsets = nullptr;
  Checkpointer* checkpointer = nullptr;
  TopicManager* topic_manager = nullptr;  // creates __share_group_state and dead-letter topics
  const Appender* appender = nullptr;
};

// Thread-safe. The caller of a method that writes must hold a Call (see call.h).
class Queues final : public CheckpointedTopic {
 public:
  explicit Queues(const QueuesEnvironment& environment)
      : environment_(environment), shares_(environment.offsets) {}

  ShareGroups* groups() { return &shares_; }
  const ShareGroups* groups() const { return &shares_; }
  WorkerProcess* own_process() { return &own_process_; }

  // Persists the delivery counts. Call it before delivering the records, so that the attempt is
  // counted even if the process crashes while working on them.
  absl::Status CountDeliveries(const ShareQueue& queue, const std::vector<ShareRange>& deliveries);
  // Accept, Release and Reject acknowledge a record, like the ShareConsumer methods. On error the
  // record remains held. Errors: FailedPrecondition (kNotHeld, kPoisoned), ResourceExhausted
  // (kDiskFull), NotFound (kUnknownTopic).
  absl::Status Accept(const HeldRecord& record);
  absl::Status Release(const HeldRecord& record, const ShareRetries& retries,
                       absl::Duration at_least);
  // Undoes a delivery. If that cannot be written, only the next checkpoint persists it.
  absl::Status GiveBack(const HeldRecord& record, absl::Duration delay);
  // Like ShareConsumer::ExemptFromIsolation. Fails like Release.
  absl::Status Exempt(const HeldRecord& record);
  // Writes the dead letter, its index entry and the outcome atomically with the acknowledgement.
  // Creates the first two topics if necessary. `record` is the job's record, and `receipt` is set
  // if a guest made the request.
  absl::Status Reject(const HeldRecord& job, const RecordView& record,
                      std::string_view dead_letter_topic, const Rejection& why,
                      Receipt* receipt = nullptr);
  // Adds the acknowledgements to the parts of an atomic write. After the write, call FinishAccepted
  // with the added part.
  absl::Status AddAccepted(Acknowledgements* accepted, std::vector<WritePart>* parts);
  void FinishAccepted(Acknowledgements* accepted, const WritePart& written);

  // Returns the first unfinished ranges that match the query, or none if there are no more. Without
  // `knows_holders`, a job that may be lost counts as held. NotFound (kUnknownTopic,
  // kUnknownPartition).
  absl::StatusOr<std::vector<JobRange>> ListJobs(const JobQuery& query, const TopicState& topic,
                                                 bool knows_holders) const;
  // Finishes those of the jobs that are neither held nor finished, in one atomic write with their
  // outcomes. Returns their number. Fails like Accept and ShareGroups::Join.
  absl::StatusOr<int64_t> CancelJobs(std::string_view group,
                                     const std::shared_ptr<TopicState>& topic, int32_t partition,
                                     absl::Span<const NamedJob> jobs);

  // Reset and Delete change or remove the progress of a share group that has no active workers. On
  // error the progress is unchanged.
  absl::Status Reset(std::string_view group, absl::Span<const TopicPartitionOffset> offsets);
  absl::Status Delete(std::string_view group);
  // Applies a Reset or Delete locally, once it is replicated.
  absl::Status Apply(const std::vector<ShareSnapshot>& states);

  absl::Status Load(Checkpoint* checkpoint, bool* is_ahead) override;
  bool IsBehind(const Checkpoint& checkpoint) const override;
  absl::Status CatchUp() override;
  void Snapshot(Checkpoint* checkpoint) override;
  std::vector<LogStart> Covered(const Checkpoint* checkpoint) const override;

 private:
  // Appends a change of a held record, and then calls `apply`.
  absl::Status Change(const HeldRecord& record, const ShareRange& change,
                      absl::FunctionRef<void()> apply);
  absl::StatusOr<std::shared_ptr<TopicState>> OpenTopic();
  absl::StatusOr<std::shared_ptr<TopicState>> OpenJobIndex(std::string_view group);
  absl::StatusOr<int64_t> Append(absl::Span<const ProducerRecord> records);
  // Writes the acknowledgements and `parts` in one atomic write.
  absl::Status WriteAccepted(std::vector<WritePart> parts, Acknowledgements* accepted);
  // `held` holds all `jobs`; its offset is ignored.
  absl::Status WriteCancelled(HeldRecord held, absl::Span<const NamedJob> jobs);
  absl::Status MakeCheckpoint();
  absl::Status Replace(std::string_view group, const std::vector<ShareSnapshot>& states);

  const QueuesEnvironment environment_;
  ShareGroups shares_;
  WorkerProcess own_process_{&shares_};
};

}  // namespace eventlog::inline v1::internal
