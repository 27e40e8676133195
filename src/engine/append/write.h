// Implements one Log::Write as separate steps, so that the owner of a shared log can combine the
// writes of several guests into one group commit.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/append/appender.h"
#include "engine/append/partitioned_records.h"
#include "engine/append/write_batch_state.h"
#include "engine/keys/expectations.h"
#include "engine/offsets/group_offsets.h"
#include "engine/offsets/offset_records.h"
#include "engine/queues/acknowledgements.h"
#include "engine/queues/queues.h"
#include "engine/replicas/replicator.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"

namespace eventlog::inline v1::internal {

// The parts of the log that a BatchWrite uses.
struct WriteEnvironment {
  const LogOptions* options = nullptr;
  const LogTime* time = nullptr;
  const Replicator* replicator = nullptr;
  const LogStorage* storage = nullptr;
  const OpenTopics* topics = nullptr;
  const Appender* appender = nullptr;
  GroupOffsets* groups = nullptr;
  Queues* queues = nullptr;
};

// Call Prepare, then Run or RunTogether, then Finish, all while holding a Call. Fails like
// Log::Write.
class BatchWrite {
 public:
  // The batch must not be empty. Both arguments must outlive this object.
  BatchWrite(const WriteEnvironment& environment, const WriteBatchState& batch)
      : environment_(environment),
        batch_(batch),
        records_(batch.records().size()),
        expectations_(environment.storage->journal()) {}

  // Validates the batch and splits it into one WritePart per partition.
  absl::Status Prepare();
  // For a guest's write, sets the guest's receipt and wall-clock time. Call it after Prepare.
  void SetGuest(Receipt* receipt, int64_t wall_ms);
  const std::vector<WritePart>& parts() const { return parts_; }

  absl::Status Run() {
    return environment_.appender->WriteParts(&parts_, expectations_, now_, sync_);
  }
  // Runs the writes in one group commit and returns each result. Not for memory logs.
  static std::vector<absl::Status> RunTogether(absl::Span<BatchWrite* const> writes);

  // Call it after the write has succeeded. `metadata` may be null.
  absl::Status Finish(std::vector<RecordMetadata>* metadata);

 private:
  absl::Status AddRecords();
  // Fences the write, if `member` is an exclusive consumer that has a generation.
  absl::Status Admit(const ConsumerGroupMetadata& member);
  absl::Status AddCommit(const WriteBatchState::CommitEntry& entry);
  absl::Status AddExpectedVersions();

  const WriteEnvironment& environment_;
  const WriteBatchState& batch_;
  std::vector<ProducerRecord> views_;
  PartitionedRecords records_;
  OffsetRecords commits_;
  Acknowledgements accepted_;
  Expectations expectations_;
  std::vector<Fences::Admission> admissions_;
  std::vector<WritePart> parts_;  // in order: the records, the commits, accepted_
  std::size_t commits_at_ = 0;
  LogMoment now_;
  bool sync_ = false;
};

}  // namespace eventlog::inline v1::internal
