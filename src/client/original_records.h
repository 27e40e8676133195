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
  // Adds the records that preserve the IDs of the jobs. Call it once, after all other appends.
  void Finish() const;

 private:
  absl::Status AddForSink(const RecordView& letter) const;

  Log* const log_;
  const RedriveOptions& options_;
  WriteBatch* const batch_;
  std::optional<RedrivenJobs> jobs_;  // if the group records outcomes
};

}  // namespace eventlog::inline v1::internal
