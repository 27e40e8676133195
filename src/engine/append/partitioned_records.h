// Groups the records of one AppendAll or Write call by partition.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "base/log_time.h"
#include "engine/keys/expectations.h"
#include "eventlog/record.h"
#include "partition/write_part.h"

namespace eventlog::inline v1::internal {

inline bool AreAllEqual(absl::Span<const int32_t> partitions) {
  return std::adjacent_find(partitions.begin(), partitions.end(), std::not_equal_to()) ==
         partitions.end();
}

// Adds the metadata of records that were appended to one partition, starting at `first_offset`.
// Does nothing if `metadata` is null.
inline void AddMetadata(absl::Span<const ProducerRecord> records, int32_t partition,
                        int64_t first_offset, const LogMoment& now,
                        std::vector<RecordMetadata>* metadata) {
  if (metadata == nullptr) return;
  for (const ProducerRecord& record : records) {
    metadata->push_back(MetadataOf(record, partition, first_offset++, now.wall_ms));
  }
}

// Not thread-safe.
class PartitionedRecords {
 public:
  explicit PartitionedRecords(std::size_t count) { places_.reserve(count); }

  // `record` and `topic` must outlive this object. `element` is the record's index in the call, for
  // error reporting.
  void Add(const TopicState& topic, int32_t partition, const ProducerRecord& record,
           std::size_t element);
  // Returns one part per partition, with its records in insertion order. The parts point into this
  // object.
  std::vector<WritePart> Parts();
  // Adds the records' preconditions to `expectations`. `parts` are the result of Parts().
  void AddTo(Expectations* expectations, absl::Span<const WritePart> parts) const;
  // Returns metadata in the order in which the records were added. `parts` are the result of
  // Parts() after the append; more parts may follow them.
  std::vector<RecordMetadata> Metadata(absl::Span<const WritePart> parts,
                                       const LogMoment& now) const;

 private:
  struct Place {
    std::pair<int32_t, int32_t> partition_key;  // topic id and partition number
    std::size_t index = 0;                      // in the order of Add
    std::size_t element = 0;
    const TopicState* topic = nullptr;
    const ProducerRecord* record = nullptr;
  };

  std::vector<Place> places_;
  std::vector<ProducerRecord> sorted_;
};

}  // namespace eventlog::inline v1::internal
