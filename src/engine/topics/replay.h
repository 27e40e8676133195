// Replays the records of a CheckpointedTopic into its in-memory state.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "base/error.h"
#include "format/record.h"
#include "partition/partition.h"

namespace eventlog::inline v1::internal {

// Applies the partition's records from store->upto() to `end`, which is at most the high watermark.
// Store is OffsetStore, or a type with the same upto, SkipTo and ApplyRecord methods.
template <typename Store>
absl::Status Replay(Partition* partition, int64_t end, Store* store) {
  store->SkipTo(partition->log_start_offset());
  FetchCursor cursor;
  while (store->upto() < end) {
    std::vector<StoredBatch> batches;
    EVENTLOG_RETURN_IF_ERROR(partition->Read(store->upto(), 1 << 20, &cursor, &batches));
    for (const StoredBatch& batch : batches) {
      std::string_view left = batch.records;
      while (!left.empty()) {
        EncodedRecord record;
        EVENTLOG_RETURN_IF_ERROR(DecodeRecord(&left, &record));
        std::optional<std::string_view> value;
        if (record.value != nullptr) value.emplace(record.value, record.value_size);
        EVENTLOG_RETURN_IF_ERROR(store->ApplyRecord(
            {record.key, record.key_size}, value, batch.header.base_offset + record.offset_delta));
      }
      store->SkipTo(batch.header.next_offset());  // skip offset gaps
    }
  }
  return absl::OkStatus();
}

// Collects the newest value of each key during Replay.
struct NewestValues {
  std::map<std::string, std::string, std::less<>> values = {};
  int64_t end = 0;

  int64_t upto() const { return end; }
  void SkipTo(int64_t offset) { end = std::max(end, offset); }
  absl::Status ApplyRecord(std::string_view key, std::optional<std::string_view> value,
                           int64_t offset) {
    if (value.has_value()) {
      values.insert_or_assign(std::string(key), std::string(*value));
    } else {
      values.erase(std::string(key));
    }
    end = offset + 1;
    return absl::OkStatus();
  }
};

}  // namespace eventlog::inline v1::internal
