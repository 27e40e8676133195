// Adds records to a KeyTable: their keys and, in a managed topic, their indexed headers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "format/record_views.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

class RecordKeys {
 public:
  // `table` must outlive this object.
  RecordKeys(const PartitionName& name, KeyTable* table)
      : seed_(name.identity.Seed()), indexes_headers_(name.is_managed), table_(table) {}

  // For `position`, see KeyTable::Add.
  void Add(const ProducerRecord& record, int64_t offset, std::size_t position) const;
  // Adds the records of a batch that are in `range`. Fails with DataLoss (kCorruptData).
  absl::Status AddBatch(const BatchHeader& header, std::string_view records,
                        const OffsetRange& range) const;
  // Adds the segment's records from offset `begin` on. Fails like Segment::Read.
  absl::Status AddSegment(Segment* segment, int64_t begin) const;

 private:
  const uint64_t seed_;
  const bool indexes_headers_;
  KeyTable* const table_;
};

}  // namespace eventlog::inline v1::internal
