// Builds the request with which a guest sends an atomic write to the owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/record.h"
#include "group/fences.h"
#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal {
class TopicState;
}  // namespace eventlog::inline v1::internal

namespace eventlog::inline v1::internal::multiprocess {

TopicRef RefOfTopic(const TopicState& topic);

// Not thread-safe. The bytes of the records and keys must outlive it.
class GuestWrite {
 public:
  // The caller must set each of the `size` elements.
  GuestWrite(int64_t wall_ms, std::size_t size);

  void Set(std::size_t index, WriteElements::Element element);
  // The guest chooses the partition, so that it can match the record to its offset in the receipt.
  void SetRecord(std::size_t index, const TopicState& topic, ProducerRecord record,
                 int32_t partition);

  void SetFencing(WriteElements::Fencing fencing);

  // Fails like Fences::CheckNotRevoked.
  absl::Status CheckNotRevoked(const Fences& fences) const;
  const Request& request() const { return request_; }
  // Converts the FailedIndex of the owner's error to the index of the caller's element.
  absl::Status WithCallerIndex(const absl::Status& error) const;

 private:
  const std::size_t size_;
  Request request_;
  // For each version check that follows the caller's elements, the index of its record.
  std::vector<std::size_t> checked_records_;
};

}  // namespace eventlog::inline v1::internal::multiprocess
