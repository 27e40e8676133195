// Copies the results of index lookups into a ConsumerRecords. Views of the original bytes would
// keep a whole batch in memory for each record.
#pragma once

#include <cstddef>
#include <cstdint>

#include "client/record_pins.h"
#include "partition/key_lookup.h"

namespace eventlog::inline v1::internal {

class TopicState;

class RecordCopier {
 public:
  // The arguments must outlive this object.
  RecordCopier(const TopicState& topic, ConsumerRecords* to) : topic_(topic), to_(to) {}

  void Add(int32_t partition, const KeyedRecord& found);

 private:
  const TopicState& topic_;
  ConsumerRecords* const to_;
  const BatchSource* source_ = nullptr;
  std::size_t block_bytes_ = 0;  // the size of the newest block of copies
  absl::Span<char> room_;        // its unused part
};

}  // namespace eventlog::inline v1::internal
