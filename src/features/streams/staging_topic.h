// Commits more records than fit in one log write, exactly once.
//
// The staging topic, `<application id>-__staging-changelog`, has one partition, is not compacted,
// and is created on first use. If the staging topic's name would be invalid or reserved, the
// application ID in it is rewritten. Each character that is invalid in a topic name becomes `_`,
// and then a leading `__` becomes `-_`. The first 200 characters of the resulting ID are kept,
// followed by `-` and the XXH3-64 hash of the original ID as 16 lowercase hexadecimal digits.
//
// The first character of each key is the format version. Integers are big-endian.
//
//   1f  a fragment of a block (staged_block.h) that continues in the next record
//   1l  the last or only fragment of a block
//   1p  progress: two int64 offsets, `next` and `end`. The blocks from `next` up to, but
//       excluding, `end` are committed and not yet published
//
// Blocks are staged and published in four steps:
//
// 1. The task appends the blocks, in as many writes as necessary.
// 2. One write commits the input offsets and appends the first progress record (key `1p`). This
//    write is the commit point.
// 3. Each further write publishes whole blocks to their topics, and appends a progress record. A
//    block is skipped if its topic ID no longer exists.
// 4. The application deletes all records of the staging topic.
//
// Before a streams application restores its state stores, it reads the last record of the staging
// topic. If that record is a progress record, the application resumes at step 3. If it is a
// fragment of a block, step 2 did not happen, so the application deletes the uncommitted blocks and
// processes the input again.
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
