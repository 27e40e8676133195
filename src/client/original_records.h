// Restores dead letters to the records that they were copied from.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "client/redriven_jobs.h"
#include "eventlog/log.h"
#include "eventlog/redrive.h"

namespace eventlog::inline v1::internal {

// The restored records of one write. Not thread-safe.
class OriginalRecords {
 public:
  // All arguments must outlive this object. Blocks.
  OriginalRecords(Log* log, const RedriveOptions& options, WriteBatch* batch);

  // Adds the original record to the batch, for its original topic and partition. If that is
  // impossible, returns the error and adds nothing.
  absl::Status Add(const RecordView& letter);
  // Adds a copy of a dead letter that Add has refused, for its topic `letters`.
  absl::Status Keep(const RecordView& letter, const Topic& letters);
  // Adds the records that preserve the IDs of the jobs. Call it once, after all other appends.
  absl::Status Finish();

 private:
  bool IsJob(const RecordView& letter) const { return jobs_.has_value() && jobs_->IsJob(letter); }
  absl::Status AddForSink(const RecordView& letter) const;

  Log* const log_;
  const RedriveOptions& options_;
  WriteBatch* const batch_;
  std::optional<RedrivenJobs> jobs_;  // unset for a connector, and in a Kafka cluster
};

}  // namespace eventlog::inline v1::internal
