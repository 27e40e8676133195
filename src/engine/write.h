// One Log::Write, in steps. So the one thread that serves the guests of a shared log can let the
// writes of several share a sync.
#pragma once

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "engine/acknowledgements.h"
#include "engine/engine.h"
#include "engine/expectations.h"
#include "engine/offset_records.h"
#include "engine/partitioned_records.h"
#include "engine/write_batch_state.h"

namespace eventlog::inline v1::internal {

// Call Prepare, then Run or RunTogether, then Finish, all inside the gate. Errors as Log::Write.
class BatchWrite {
 public:
  // The batch must not be empty, and must outlive this object.
  BatchWrite(Engine* engine, const WriteBatchState& batch)
      : engine_(engine),
        batch_(batch),
        records_(batch.records().size()),
        expectations_(engine->journal()) {}

  // Checks the batch and makes its parts.
  absl::Status Prepare();
  // For the write of a guest, after Prepare: its receipt, and the time by its wall clock.
  void SetGuest(Receipt* receipt, int64_t wall_ms);
  const std::vector<WritePart>& parts() const { return parts_; }

  absl::Status Run() { return engine_->WriteParts(&parts_, expectations_, now_, sync_); }
  // For a log on disk. Returns the result of each.
  static std::vector<absl::Status> RunTogether(absl::Span<BatchWrite* const> writes);

  // Call it when the write has succeeded. `metadata` may be null.
  absl::Status Finish(std::vector<RecordMetadata>* metadata);

 private:
  absl::Status AddRecords();
  absl::Status AddCommit(const WriteBatchState::CommitEntry& entry);
  absl::Status AddExpectedVersions();

  Engine* const engine_;
  const WriteBatchState& batch_;
  std::vector<ProducerRecord> views_;
  PartitionedRecords records_;
  OffsetRecords commits_;
  Acknowledgements accepted_;
  Expectations expectations_;
  std::vector<WritePart> parts_;  // of the records, then of the commits, then of accepted_
  std::size_t commits_at_ = 0;
  LogMoment now_;
  bool sync_ = false;
};

}  // namespace eventlog::inline v1::internal
