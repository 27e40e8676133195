// A snapshot of a log's records and their locations in the files. It is the ground truth for
// verifying corrupted copies of those files.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "eventlog/eventlog.h"
#include "support/lab/simulated_disk.h"

namespace eventlog::test {

// A byte range that stores consecutive records of a partition: a batch, the partition's part of a
// journal group, or an arena chunk with its slot.
struct Extent {
  TopicPartition place;
  int64_t first = 0;  // offsets [first, next)
  int64_t next = 0;
  std::string path;
  int64_t begin = 0;  // bytes [begin, end); for a group, the whole group
  int64_t end = 0;
  uint64_t sequence = 0;     // sequence of a replayed journal group; 0 for a batch
  uint64_t synced_upto = 0;  // as recorded in that group
  bool in_arena = false;
};

struct PartitionImage {
  static constexpr uint64_t kNone = 0;

  // Returns the fingerprint of the record at this offset, or kNone if it has no record.
  uint64_t At(int64_t offset) const;

  bool disk = true;
  int64_t log_start = 0;
  int64_t high_watermark = 0;
  std::vector<uint64_t> records;  // fingerprints, starting at log_start
  int64_t proven_end = 0;         // the durable end according to the checkpoint
  std::vector<Extent> extents;    // locations that recovery uses, in offset order
};

// Committed offsets by group, topic and partition.
using CommittedOffsets = std::map<std::tuple<std::string, std::string, int32_t>, int64_t>;

struct LogImage {
  std::map<TopicPartition, PartitionImage> partitions;  // including internal topics
  std::vector<Extent> groups;  // journal groups that recovery replays; no partition is set
  uint64_t synced_upto = 0;    // from the checkpoint
  // The committed offsets for each possible end of __consumer_offsets. The first entry is the
  // snapshot in the checkpoint. Lower ends cannot occur.
  std::map<int64_t, CommittedOffsets> commits;
};

// Returns a hash of all parts of a record that must not change.
uint64_t Fingerprint(const RecordView& record);

// Returns the committed offsets of all groups.
absl::StatusOr<CommittedOffsets> CommitsOf(const Log& log);

// Everything that a consumer can read from a partition.
struct Reading {
  int64_t log_start = 0;
  int64_t high_watermark = 0;
  std::map<int64_t, uint64_t> records;     // fingerprints by offset
  std::map<int64_t, absl::Status> errors;  // by the offset that could not be read
  friend bool operator==(const Reading& a, const Reading& b);
};
absl::StatusOr<Reading> ReadPartition(Log* log, const TopicPartition& place);

// Builds the image of the files on `disk`, as left by a close or a crash. `log` must have been
// recovered from a copy of them.
absl::StatusOr<LogImage> TakeImage(SimulatedDisk* disk, Log* log);

}  // namespace eventlog::test
