// Runs atomic writes, and the appends that Partition::TryAppend could not complete. An append
// first waits for space in the journal. It then calls Partition::Append, and waits in AwaitAppends
// until the records are acknowledged.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/append/disk_admission.h"
#include "engine/keys/expectations.h"
#include "engine/maintenance/background_tasks.h"
#include "engine/replicas/replicator.h"
#include "engine/role.h"
#include "engine/storage/log_storage.h"
#include "partition/encoded_batch.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

class AtomicWrite;
class TopicState;

// The parts of the log that the Appender uses. They must outlive it.
struct AppenderEnvironment {
  const LogRole* role = nullptr;
  const LogStorage* storage = nullptr;
  const Replicator* replicator = nullptr;
  BackgroundTasks* tasks = nullptr;
  AdmissionEnvironment admission = {};
};

// Thread-safe. The caller must have validated the records, and must keep the log open, normally
// by holding a Call (see call.h).
// Methods block and fail like Topic::Append.
class Appender {
 public:
  explicit Appender(const AppenderEnvironment& environment)
      : environment_(environment), admission_(environment.admission) {}

  // Checks that this process may append and that the disk has space for such a write, and calls
  // BackgroundTasks::BeforeAppend. The other methods call it themselves.
  absl::Status EnsureJournalSpace(int64_t queued_bytes = 0, const SpaceNeed& need = {}) const;
  absl::Status EnsureSpaceFor(absl::Span<const WritePart> parts) const {
    return EnsureJournalSpace(0, admission_.is_needed() ? SpaceNeedOf(parts) : kAdmitted);
  }

  // Appends records to one partition, waits until they are acknowledged, and returns the first
  // offset.
  absl::StatusOr<int64_t> Append(const TopicState& topic, int32_t partition,
                                 absl::Span<const ProducerRecord> records,
                                 const LogMoment& now) const;
  // Like Append, for a checkpointed topic. Works on a full disk.
  absl::StatusOr<int64_t> AppendProgress(const TopicState& topic, int32_t partition,
                                         absl::Span<const ProducerRecord> records,
                                         const LogMoment& now) const;
  // Like Append, for a batch that a Kafka client has already encoded.
  absl::StatusOr<int64_t> AppendEncoded(const TopicState& topic, int32_t partition,
                                        const EncodedBatch& batch, const LogMoment& now) const;
  // Like AppendEncoded, but may return before the batch is acknowledged. The caller then waits with
  // AwaitResolved, and calls Replicator::CheckReplicated. Fails if `after` was rolled back.
  absl::StatusOr<Appended> BeginEncoded(const TopicState& topic, int32_t partition,
                                        const EncodedBatch& batch, const LogMoment& now,
                                        const Appended& after = {}) const;
  // Like Append, for several partitions of one topic. Sets first_offset in each part.
  absl::Status AppendToSeveral(const TopicState& topic, absl::Span<WritePart> parts,
                               const Expectations& expectations, const LogMoment& now) const;
  // The first step of Append, which does not wait for the acknowledgement. The caller afterwards
  // waits with AwaitResolved. `receipt` is set if the records come from a guest.
  absl::StatusOr<Appended> BeginAppend(const TopicState& topic, int32_t partition,
                                       absl::Span<const ProducerRecord> records,
                                       const LogMoment& now, Receipt* receipt = nullptr) const;
  // Atomically appends records to several partitions (one WritePart each), in one journal group.
  // `sync` forces an fsync even if no topic requires one.
  absl::Status WriteParts(std::vector<WritePart>* parts, const Expectations& expectations,
                          const LogMoment& now, bool sync) const;
  // Like WriteParts, without preconditions.
  absl::Status WriteParts(std::vector<WritePart>* parts, const LogMoment& now, bool sync) const {
    return WriteParts(parts, Expectations(journal()), now, sync);
  }

 private:
  // For a write that need not be classified, because the disk had space a moment ago.
  static constexpr SpaceNeed kAdmitted = {WriteKind::kProgress};

  Journal* journal() const { return environment_.storage->journal(); }
  absl::Status WriteOnce(std::vector<WritePart>* parts, const Expectations& expectations,
                         const LogMoment& now, bool sync) const;
  absl::StatusOr<Appended> AppendExpected(const TopicState& topic, int32_t partition,
                                          absl::Span<const ProducerRecord> records,
                                          const LogMoment& now, Receipt* receipt) const;
  absl::Status AppendAndAwait(absl::Span<WritePart> parts, const Expectations& expectations,
                              const LogMoment& now) const;

  const AppenderEnvironment environment_;
  const DiskAdmission admission_;
};

// Returns the write that stores `parts` in one journal group, if `conditions` hold.
std::shared_ptr<AtomicWrite> NewAtomicWrite(const std::vector<WritePart>& parts,
                                            const LogMoment& now, bool sync,
                                            absl::Span<const AppendCondition> conditions);

}  // namespace eventlog::inline v1::internal
