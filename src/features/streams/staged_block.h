// The encoding of consecutive records for one topic in the staging topic. See docs/format.md.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::streams_internal {

struct StagedBlock {
  std::string topic = {};
  std::string topic_id = {};
  // Record::partition may be kAnyPartition. Record::topic and Record::offset are not set.
  std::vector<Record> records = {};
};

// Returns an encoded block without records.
std::string BeginStagedBlock(std::string_view topic, std::string_view topic_id);
void AppendToStagedBlock(const ProducerRecord& record, std::string* block);
// Returns DataLoss if `bytes` is truncated or contains an invalid length.
absl::StatusOr<StagedBlock> DecodeStagedBlock(std::string_view bytes);

}  // namespace eventlog::inline v1::streams_internal
