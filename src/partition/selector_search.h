// Finds the records that RecordSelectors select, through the key index of a managed topic. It reads
// the records of the rarest term of each selector, and checks them for the other terms.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "eventlog/managed_topic.h"
#include "partition/key_lookup.h"

namespace eventlog::inline v1::internal {

// Limits the memory of one ManagedTopic::Read if records are large.
inline constexpr std::size_t kManagedReadBytes = 16 << 20;

// Performs one ManagedTopic::Read, and calls `visit` for the records in ascending order. No
// selector may be empty, and `read` must end at or below the high watermark. Fails like KeyLookup.
absl::Status SearchSelectors(Partition* partition, ManagedRead* read,
                             absl::FunctionRef<void(const KeyedRecord&)> visit);

}  // namespace eventlog::inline v1::internal
