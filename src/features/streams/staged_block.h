// The encoding of consecutive records for one topic in the staging topic.
//
// A *block* holds consecutive staged records that are destined for one topic. It contains the
// topic's name and ID, and then for each record: the partition (int32; -1: any), the timestamp in
// milliseconds (int64; -1: the time of publication), the key, the value, the number of headers
// (int32), and the key and value of each header. Each string is preceded by its length (int32; -1:
// null). Integers are big-endian.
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
