// The partitions that a task reads, as one row of records in the order of their time.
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

// What is known before a pass.
struct Ahead {
  int64_t latest = 0;  // time of a record that was read
  // Up to this time each topic has about as much as a pass takes. kAnyTime: everything was read.
  int64_t full = kAnyTime;
};

class TaskInputs {
 public:
  struct Source {
    TopicPartition partition = {};
    std::vector<int> nodes = {};
    const TimeOfRecord* own_time = nullptr;  // null: records have their timestamps
    Consumer consumer = {};
    ConsumerRecords records = {};
    std::vector<int64_t> own_times = {};  // of the records. −1: one has none
    std::size_t next = 0;                 // of records
    int64_t filled = 0;                   // the number of that reading, among those of all sources
    int64_t offset = 0;                   // to commit
    int32_t leader_epoch = -1;
    int64_t time = -1;       // the highest
    int64_t end = 0;         // of MarkEnds
    bool has_moved = false;  // since the last write

    bool has_next() const { return next < records.size(); }
    int64_t TimeAt(std::size_t record) const {
      return own_time != nullptr ? own_times[record]
                                 : absl::ToUnixMillis(records[record].timestamp());
    }
    int64_t next_time() const { return TimeAt(next); }
  };

  absl::Status Open(const Program& program, const Part& part, int32_t partition);
  // Goes to the offset of each source.
  absl::Status Seek();
  std::vector<Source>& sources() { return sources_; }
  const std::vector<Source>& sources() const { return sources_; }

  // Reads ahead, about so many bytes of each topic. Records that are not read yet are later, or as
  // late as those before them.
  absl::Status ReadAhead(int64_t most_bytes, Ahead* ahead);
  // The readings so far.
  int64_t fills() const { return fills_; }
  // The source with the next record. Topics without one are read again, later than that record and
  // than the reading number `began`. Null: there is none.
  absl::StatusOr<Source*> Next(int64_t began);
  // The time of the next record. nullopt: it has read everything.
  std::optional<int64_t> NextTime() const;

  // Everything that is in its topics now is behind these positions.
  absl::Status MarkEnds();
  bool HasReachedEnds() const;

 private:
  absl::Status Fill(Source* source);
  Source* Oldest();

  std::vector<Source> sources_;
  int64_t fills_ = 0;
};

}  // namespace eventlog::inline v1::streams_internal
