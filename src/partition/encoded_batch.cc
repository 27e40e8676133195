#include "partition/encoded_batch.h"

#include <string>

#include "format/transactions.h"

namespace eventlog::inline v1::internal {

EncodedBatch MarkerBatch(const WriterIdentity& writer, bool commits, int32_t coordinator_epoch,
                         int64_t timestamp_ms) {
  const auto records =
      std::make_shared<const std::string>(EncodeMarker(commits, coordinator_epoch));
  BatchHeader header;
  header.attributes = kTransactional | kControlBatch;
  header.writer = writer;
  header.base_timestamp_ms = header.max_timestamp_ms = timestamp_ms;
  header.record_count = 1;
  header.uncompressed_bytes = static_cast<uint32_t>(records->size());
  return {header, *records, *records, records};
}

}  // namespace eventlog::inline v1::internal
