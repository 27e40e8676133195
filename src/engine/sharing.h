// Interfaces through which an engine communicates with the other processes of a shared log;
// src/multiprocess implements them. The owner process holds the lock and runs the normal engine.
// The other processes are guests: their engines read the files like a read-only log, and their
// handles send every write to the owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "engine/mutations.h"
#include "eventlog/log.h"
#include "group/memberships.h"
#include "group/share_partition.h"
#include "partition/wait_set.h"

namespace eventlog::inline v1::internal {

class TopicState;

// The records that a guest appends to one partition.
struct GuestPart {
  const TopicState* topic = nullptr;
  int32_t partition = 0;
  absl::Span<const ProducerRecord> records = {};  // validated; a conditional record is sent alone
  // The result of the append. `offsets` has one entry for each stored record, counting from the
  // first, and `status` is the error for the remaining records. If offsets are missing but the
  // status is OK, those records were skipped because another part of the request is invalid.
  std::vector<int64_t> offsets = {};
  absl::Status status = {};
};

// A work queue record that the owner has delivered to a guest.
struct GuestJob {
  std::string topic;
  int32_t topic_id = 0;
  int32_t partition = 0;
  int64_t offset = 0;
  int32_t leader_epoch = 0;
  int64_t timestamp_ms = 0;
  ShareHolder holder = 0;
  int32_t deliveries = 0;
  std::string record;  // encoded as in format/record.h; not validated yet
};

// The registration of a guest's consumer with the owner process. The owner wakes the guest when the
// consumer's partitions have new records, and sends assignment changes to the consumer's
// Membership. The registration has no effect while this process is the owner.
class ConsumerRegistration {
 public:
  virtual ~ConsumerRegistration() = default;
  // Fails if a new owner rejected the registration after a failover. Fails with FailedPrecondition
  // (kGroupActive) if the consumer has lost its group, which an exclusive consumer does whenever
  // this process misses a failover.
  virtual absl::Status Check() const = 0;
  virtual void SetPartitions(std::vector<TopicPartition> partitions) = 0;
  // Tells the owner that the consumer has applied its assignment changes. Call it after
  // Membership::Follow.
  virtual void NoteFollowed() = 0;
};

// The registration of a guest's share consumer with the owner. Thread-safe.
class WorkerRegistration {
 public:
  virtual ~WorkerRegistration() = default;
  // Requests jobs from the owner. The caller must hold a Call (see call.h). Returns no jobs while
  // no owner responds. The caller must later call Sharing::ReleaseHolder with each job's `holder`.
  // Fails like ShareConsumer::Poll.
  virtual absl::StatusOr<std::vector<GuestJob>> Take() = 0;
  // Whether Take may return a job or an error.
  virtual bool has_updates() const = 0;
  // Notified, like Notifier::sleepers(), when has_updates becomes true.
  virtual WaitSet* waiters() = 0;
};

// The limits of LogOptions that an owner applies to the writes of all processes.
struct WriteLimits {
  int64_t max_record_bytes = 0;
  int64_t max_write_bytes = 0;
};

// A guest's client for the owner process. The caller must hold a Call (see call.h) and no lock,
// because the methods leave the gate while they wait for the owner. After a failover they continue
// with the new owner, which may be this process, and never store a write twice. They can also fail
// as documented for LogOptions::shared. Thread-safe.
class OwnerClient : public Mutations {
 public:
  // Appends records to several partitions, with one GuestPart per partition. Records without a
  // timestamp use `wall_ms`. A returned error applies to all records that received no offset.
  virtual absl::Status AppendParts(absl::Span<GuestPart> parts, int64_t wall_ms) = 0;
  virtual absl::Status Reopen() = 0;
  // Makes the owner step down, and this process the owner. Fails like KafkaServer::Start.
  virtual absl::Status TakeOver() = 0;
  // Returns the limits of the latest owner.
  virtual WriteLimits OwnerLimits() const = 0;

  // These register a consumer or a share consumer with the owner, or in the owner for the time when
  // it is a guest. They fail like Log::NewConsumer and Log::NewShareConsumer. They fail with
  // Unavailable if this process has become the owner during the call; the caller must then create
  // the consumer again. `member` may be null, and must outlive the registration.
  virtual absl::StatusOr<std::unique_ptr<ConsumerRegistration>> Join(
      const ConsumerOptions& options, absl::Span<const std::shared_ptr<TopicState>> named,
      Membership* member) = 0;
  virtual absl::StatusOr<std::unique_ptr<WorkerRegistration>> Join(
      const ShareConsumerOptions& options) = 0;
};

// Thread-safe.
class Sharing {
 public:
  struct Counts {
    int64_t guests = 0;  // number of guests, if this process is the owner
    // Whether the log currently has a responsive owner, according to this process's latest
    // information.
    bool has_owner = false;
  };

  virtual ~Sharing() = default;

  virtual OwnerClient* owner_client() = 0;
  // After a failover, the new owner allows no joining or changing of groups until the guests have
  // restored their group memberships. This function waits for that. The owner gives the guests two
  // seconds by default, and this function gives up after twice that time.
  virtual void AwaitGuests() = 0;
  // Releases the unacknowledged jobs that one poll delivered under the id `holder`. Called when the
  // poll's ConsumerRecords is cleared or destroyed.
  virtual void ReleaseHolder(ShareHolder holder) = 0;
  virtual Counts Count() const = 0;

  // Called when the log closes. First sends the producers' queued records and ends the calls that
  // are waiting for the owner, within `timeout`. Then rejects new calls and stops serving guests.
  virtual void Stop(absl::Duration timeout) = 0;
  // Call it after Stop, right before the lock on the log's directory is released.
  virtual void Leave() = 0;
};

}  // namespace eventlog::inline v1::internal
