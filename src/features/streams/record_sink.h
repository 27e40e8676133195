// The receiver of a task's output and changelog records, and the size of such records in a write.
#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "eventlog/options.h"
#include "eventlog/record.h"
#include "eventlog/topic.h"

namespace eventlog::inline v1::streams_internal {

using RecordSink = absl::FunctionRef<void(const Topic& topic, const ProducerRecord& record)>;

// Upper bound on the bytes that a record adds to a log write, apart from its key and value. It
// includes the sequence number that Kafka Streams appends to some keys.
inline constexpr int64_t kRecordBytes = 48;
// The part of kRecordBytes that is reserved for that sequence number.
inline constexpr int64_t kKeySuffixBytes = 4;
// Upper bound on the bytes needed to encode a record header, apart from its key and value.
inline constexpr int64_t kHeaderBytes = 10;
// Upper bound on the bytes that a progress record of the staging topic adds to a log write.
inline constexpr int64_t kProgressBytes = kRecordBytes + 18;

// Returns an upper bound on the bytes that the headers add to a log write.
inline int64_t WriteBytesOf(HeadersView headers) {
  int64_t bytes = 0;
  for (const Header& header : headers) {
    bytes += kHeaderBytes + static_cast<int64_t>(header.key.size() + header.value.view().size());
  }
  return bytes;
}

// Returns the size limit of an output or changelog record. If the record is staged, it must fit in
// one write together with a progress record.
inline int64_t MaxResultBytes(const LogOptions& options) {
  return std::min(options.max_record_bytes, options.max_write_bytes - kProgressBytes);
}

}  // namespace eventlog::inline v1::streams_internal
