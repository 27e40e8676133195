// The operations through which handles change a log. LocalMutations executes them in this process,
// and the OwnerClient of a guest sends them to the owner process. Handles reach either through
// Engine::Mutate, which compiles its argument for both. So a new operation does not compile until
// both implement it.
//
// LocalMutations has the same methods as this interface, but does not derive from it. Its vtable
// would link every operation into every application, which adds about 90 KB, and would put a
// virtual call on the append path.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/log_time.h"
#include "eventlog/log.h"

namespace eventlog::inline v1::internal {

struct HeldRecord;
struct JobQuery;
struct JobRange;
struct NamedJob;
struct Rejection;
struct ShareRetries;
class TopicState;
class WriteBatchState;

// How long a guest's call waits for an unresponsive owner.
enum class WaitPolicy {
  kForCall,
  kForDestructor,  // one second
  kForPoll,        // very briefly, because Poll has its own timeout
};

// Thread-safe. The caller must hold a Call (see call.h) and no lock. Methods block and fail like
// the public functions with the same names. Changes to topics are visible in this process on
// return.
class Mutations {
 public:
  virtual ~Mutations() = default;

  // Does not block. A guest uses the owner's last known state.
  virtual absl::Status CheckWritable() const = 0;
  // Call it before a Producer queues a record that will add `journal_bytes` to the journal.
  virtual absl::Status PrepareSend(int64_t journal_bytes) = 0;
  // The slow path of Topic::Append, for a validated record. Returns its offset.
  virtual absl::StatusOr<int64_t> Append(const TopicState& topic, int32_t partition,
                                         const ProducerRecord& record, const LogMoment& now) = 0;
  // Appends validated records. `partitions` holds the partition of each record. `metadata` is null
  // or empty.
  virtual absl::Status AppendAll(const TopicState& topic, absl::Span<const int32_t> partitions,
                                 absl::Span<const ProducerRecord> records, const LogMoment& now,
                                 std::vector<RecordMetadata>* metadata) = 0;
  virtual absl::Status Write(const WriteBatchState& batch,
                             std::vector<RecordMetadata>* metadata) = 0;

  // With `must_be_new`, this is Log::CreateTopic.
  virtual absl::StatusOr<std::shared_ptr<TopicState>> OpenTopic(std::string_view name,
                                                                const TopicOptions& options,
                                                                bool must_be_new) = 0;
  virtual absl::Status AlterTopic(std::string_view name, const TopicOptions& options,
                                  const AlterTopicOptions& how) = 0;
  virtual absl::Status DeleteTopic(std::string_view name) = 0;
  virtual absl::Status DeleteRecords(const TopicState& topic, int32_t partition,
                                     int64_t offset) = 0;
  virtual absl::Status Compact(const TopicState& topic) = 0;
  // ManagedTopic::Erase.
  virtual absl::Status EraseRecords(const TopicState& topic, absl::Span<const int64_t> offsets) = 0;
  virtual absl::Status RunMaintenance(absl::Duration budget) = 0;

  // Commits offsets for a consumer, which has checked that it owns their partitions.
  virtual absl::Status Commit(const ConsumerGroupMetadata& member,
                              std::vector<TopicPartitionOffset> offsets,
                              WaitPolicy wait_policy) = 0;
  virtual absl::Status AlterOffsets(std::string_view group,
                                    absl::Span<const TopicPartitionOffset> offsets) = 0;
  virtual absl::Status DeleteGroup(std::string_view group) = 0;
  // GroupOffsets::ChangeNotes.
  virtual absl::Status ChangeNotes(std::string_view group,
                                   absl::Span<const TopicPartitionOffset> changes) = 0;
  // This changes nothing, but only the owner knows all members of a group.
  virtual absl::StatusOr<GroupDescription> DescribeGroup(std::string_view group) = 0;

  // These acknowledge a job, like the methods of Queues. `record` is the job's record.
  virtual absl::Status Accept(const HeldRecord& job) = 0;
  virtual absl::Status Release(const HeldRecord& job, const ShareRetries& retries,
                               absl::Duration delay) = 0;
  virtual absl::Status Reject(const HeldRecord& job, const RecordView& record,
                              std::string_view dead_letter_topic, const Rejection& why) = 0;
  virtual absl::Status GiveBack(const HeldRecord& job, absl::Duration delay) = 0;
  virtual absl::Status Exempt(const HeldRecord& job) = 0;
  // Like the methods of Queues. Only the owner knows which jobs are held.
  virtual absl::StatusOr<std::vector<JobRange>> ListJobs(const JobQuery& query,
                                                         const TopicState& topic) = 0;
  virtual absl::StatusOr<int64_t> CancelJobs(std::string_view group,
                                             const std::shared_ptr<TopicState>& topic,
                                             int32_t partition,
                                             absl::Span<const NamedJob> jobs) = 0;
};

}  // namespace eventlog::inline v1::internal
