// Commits more records than fit in one log write, exactly once.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/types/span.h"
#include "eventlog/consumer.h"
#include "eventlog/record.h"
#include "streams/program.h"
#include "streams/record_sink.h"

namespace eventlog::inline v1::streams_internal {

// The records are first stored in the application's staging topic, in several writes. One more
// write commits the input offsets together with a progress record, which marks the staged records
// as pending. They are then published: copied to their topics, with a new progress record in each
// write. The last record of the staging topic therefore determines what remains to do after a
// crash. Recovery calls no user function, so these functions need not be deterministic.
//
// Not thread-safe. Both methods may be called again after an error. `group` fences their writes.
class StagingTopic {
 public:
  explicit StagingTopic(const Program& program) : program_(program) {}

  // Atomically commits `offsets` and the records that `produce` passes to its sink. Creates the
  // staging topic if it does not exist. The last call of Publish must have succeeded.
  absl::Status Commit(absl::FunctionRef<void(RecordSink sink)> produce,
                      const ConsumerGroupMetadata& group,
                      absl::Span<const TopicPartitionOffset> offsets);
  // Publishes the pending records, including those of an earlier instance of the application. Then
  // deletes all staged records, committed or not. Does not access the log if Commit was not called
  // since the last successful call.
  absl::Status Publish(const ConsumerGroupMetadata& group);

 private:
  const Program& program_;
  bool may_have_records_ = true;
};

// Returns whether the application has committed results that are not yet published, or false if its
// staging topic cannot be read. May be called while another thread publishes them.
bool HasPendingResults(Log* log, const std::string& application_id);

}  // namespace eventlog::inline v1::streams_internal
