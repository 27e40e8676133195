// What an engine needs to know of the other processes that share its log; shared/ implements it.
// One of them is the owner, which has the lock and the usual engine. The others are guests: their
// engine reads the files as that of a log that is only read, and their handles call the owner for
// whatever would change the log.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/acknowledgements.h"
#include "eventlog/log.h"
#include "group/memberships.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

class TopicState;
class WriteBatchState;

// How long a call of a guest waits for an owner that stands still.
enum class Patience {
  kOfCall,
  kOfDestructor,  // a second
  kOfPoll,        // a moment, because a Poll has a time limit of its own
};

// The records that a guest appends to one partition.
struct GuestPart {
  const TopicState* topic = nullptr;
  int32_t partition = 0;
  absl::Span<const ProducerRecord> records = {};  // checked. One alone, if it expects something
  // The result: the offsets of the first records, which are stored, and why the others are not. OK
  // and offsets missing: they were not tried, because another part is invalid.
  std::vector<int64_t> offsets = {};
  absl::Status status = {};
};

// A record of a work queue that the owner has handed to a guest.
struct GuestJob {
  std::string topic;
  int32_t topic_id = 0;
  int32_t partition = 0;
  int64_t offset = 0;
  int32_t leader_epoch = 0;
  int64_t timestamp_ms = 0;
  ShareHolder holder = 0;
  int32_t deliveries = 0;
  std::string record;  // as format/record.h has it, not checked yet
};

// A consumer of a guest, as the owner knows it. The owner wakes the guest when its partitions have
// records, and tells its Membership what the group decides. Does nothing after a take-over.
class ConsumerSeat {
 public:
  virtual ~ConsumerSeat() = default;
  // Not OK: the next owner has refused it. Another consumer has taken the group, for example.
  virtual absl::Status Check() const = 0;
  virtual void SetPartitions(std::vector<TopicPartition> partitions) = 0;
  // Call it after Membership::Follow.
  virtual void NoteFollowed() = 0;
};

// A share consumer of a guest, as the owner knows it. Thread-safe.
class WorkerSeat {
 public:
  virtual ~WorkerSeat() = default;
  // Asks the owner for jobs, inside the gate. Returns none while there is no owner that answers.
  // Call Sharing::LetGo for each of their holders. Errors as ShareConsumer::Poll.
  virtual absl::StatusOr<std::vector<GuestJob>> Take() = 0;
  // Whether Take may return a job or an error.
  virtual bool has_news() const = 0;
  // Is notified when that becomes true. So are the engine's sleepers().
  virtual WaitSet* waiters() = 0;
};

// The owner, as a guest calls it. Call these inside the gate and without a lock: they leave it
// while they wait. They go on with the next owner, which may be this process, and store nothing
// twice. Errors as the public functions with these names, and as LogOptions::shared says.
// Thread-safe.
class Owner {
 public:
  virtual ~Owner() = default;

  // One part for each partition. Records without a timestamp get `wall_ms`. An error is that of all
  // records without an offset.
  virtual absl::Status Append(absl::Span<GuestPart> parts, int64_t wall_ms) = 0;
  // For records that are checked, with the partition of each.
  virtual absl::Status AppendAll(const TopicState& topic, absl::Span<const int32_t> partitions,
                                 absl::Span<const ProducerRecord> records, int64_t wall_ms,
                                 std::vector<RecordMetadata>* metadata) = 0;
  virtual absl::Status Write(const WriteBatchState& batch, std::vector<RecordMetadata>* metadata,
                             Patience patience) = 0;

  // The guest's engine shows these changes when they return.
  virtual absl::Status OpenTopic(std::string_view name, const TopicOptions& options,
                                 bool must_be_new) = 0;
  virtual absl::Status AlterTopic(std::string_view name, const TopicOptions& options) = 0;
  virtual absl::Status DeleteTopic(std::string_view name) = 0;

  virtual absl::Status DeleteRecords(const TopicState& topic, int32_t partition,
                                     int64_t offset) = 0;
  virtual absl::Status Compact(const TopicState& topic) = 0;
  virtual absl::Status AlterOffsets(std::string_view group,
                                    absl::Span<const TopicPartitionOffset> offsets) = 0;
  virtual absl::Status DeleteGroup(std::string_view group) = 0;
  virtual absl::StatusOr<GroupDescription> DescribeGroup(std::string_view group) = 0;
  virtual absl::Status RunMaintenance(absl::Duration budget) = 0;
  virtual absl::Status Reopen() = 0;
  // As far as this guest knows. Does not wait.
  virtual absl::Status CheckWritable() const = 0;

  // Errors as Log::NewConsumer and Log::NewShareConsumer. Unavailable: this process has become the
  // owner meanwhile, so make the consumer again. `member` may be null, and must outlive the seat.
  virtual absl::StatusOr<std::unique_ptr<ConsumerSeat>> Join(
      const ConsumerOptions& options, absl::Span<const std::shared_ptr<TopicState>> named,
      Membership* member) = 0;
  virtual absl::StatusOr<std::unique_ptr<WorkerSeat>> Join(const ShareConsumerOptions& options) = 0;
  // As Queues::Release and SetAside. A job is accepted by a Write.
  virtual absl::Status Release(const HeldRecord& job, const ShareRetries& retries,
                               absl::Duration delay) = 0;
  virtual absl::Status Reject(const HeldRecord& job, std::string_view dead_letter_topic,
                              std::string_view reason) = 0;
};

// Thread-safe.
class Sharing {
 public:
  struct Counts {
    int64_t guests = 0;      // of this process, if it is the owner
    bool has_owner = false;  // that takes changes, as far as this process knows
  };

  virtual ~Sharing() = default;

  virtual Owner* owner() = 0;
  // A new owner lets nobody join or change a group until the members of its guests have come back.
  // This waits for that, two seconds at most.
  virtual void AwaitGuests() = 0;
  // The ConsumerRecords with the jobs of this holder has gone.
  virtual void LetGo(ShareHolder holder) = 0;
  virtual Counts Count() const = 0;

  // The log closes. Completes the records of producers and ends the calls that wait for the
  // owner: at the latest after `timeout`. Then shuts the gate and serves no guest any more.
  virtual void Stop(absl::Duration timeout) = 0;
  // Call it after Stop, right before the lock is released.
  virtual void Leave() = 0;
};

}  // namespace eventlog::inline v1::internal
