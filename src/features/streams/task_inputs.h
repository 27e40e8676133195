// Merges the input partitions of a task into one sequence of records in timestamp order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/consumer.h"
#include "streams/program.h"

namespace eventlog::inline v1::streams_internal {

inline constexpr int64_t kAnyTime = std::numeric_limits<int64_t>::max();

// The timestamps that ReadAhead found in the input. They determine up to which timestamp the next
// round of processing runs.
struct Ahead {
  int64_t latest = 0;  // highest timestamp of the records read
  // The lowest timestamp at which any input partition reached the read-ahead size limit. Stopping
  // at this timestamp keeps a round of processing small. kAnyTime if all partitions were read to
  // the end.
  int64_t full = kAnyTime;
};

class TaskInputs {
 public:
  struct Source {
    TopicPartition partition = {};
    std::vector<int> nodes = {};
    // The user's timestamp extractor, or null to use the record timestamps.
    const TimeOfRecord* own_time = nullptr;
    Consumer consumer = {};
    ConsumerRecords records = {};
    // The extractor's timestamp for each of `records`, or -1 where the extraction failed.
    std::vector<int64_t> own_times = {};
    std::size_t next = 0;  // index of the next unprocessed record in `records`
    int64_t filled = 0;    // value of fills() when this source was last polled
    int64_t offset = 0;    // the offset to commit
    int32_t leader_epoch = -1;
    int64_t time = -1;       // highest timestamp of the processed records
    int64_t end = 0;         // end offset saved by MarkEnds
    bool has_moved = false;  // whether `offset` has advanced since the last commit

    bool has_next() const { return next < records.size(); }
    int64_t TimeAt(std::size_t record) const {
      return own_time != nullptr ? own_times[record]
                                 : absl::ToUnixMillis(records[record].timestamp());
    }
    int64_t next_time() const { return TimeAt(next); }
  };

  absl::Status Open(const Program& program, const Subtopology& part, int32_t partition);
  // Seeks each source's consumer to its `offset`.
  absl::Status Seek();
  std::vector<Source>& sources() { return sources_; }
  const std::vector<Source>& sources() const { return sources_; }

  // Scans about `most_bytes` of the next records of each input partition, and updates *ahead with
  // their timestamps. Assumes that the records beyond that limit are not older than the scanned
  // ones.
  absl::Status ReadAhead(int64_t most_bytes, Ahead* ahead);
  // Returns the number of polls so far, over all sources.
  int64_t fills() const { return fills_; }
  // Returns the source whose next record has the lowest timestamp, or null if there are no more
  // records. Before choosing, polls each source that has no buffered records, in case records were
  // appended to it in the meantime. That poll is skipped if the source was last polled after the
  // chosen record was read, and also after poll number `began`.
  absl::StatusOr<Source*> Next(int64_t began);
  // Returns the timestamp of the next record, or nullopt if all polled records are processed.
  std::optional<int64_t> NextTime() const;

  // Saves the current end offset of each source. HasReachedEnds returns whether all records below
  // those offsets have been processed.
  absl::Status MarkEnds();
  bool HasReachedEnds() const;

 private:
  absl::Status Fill(Source* source);
  Source* Oldest();

  std::vector<Source> sources_;
  int64_t fills_ = 0;
};

}  // namespace eventlog::inline v1::streams_internal
