// Converts between the records of connectors and their dead letters.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::internal {

// Returns the dead letter of a record that `connector` could not transfer.
Record ToDeadLetter(Record record, std::string_view connector, const absl::Status& why);
// Like ToDeadLetter, but divides the value into parts of `part_bytes`. Redrive keeps such parts.
std::vector<Record> ToDeadLetterParts(Record record, std::string_view connector,
                                      const absl::Status& why, std::size_t part_bytes);
// The inverse of ToDeadLetter, except that `timestamp` stays as it is, and the epoch is unknown.
Record FromDeadLetter(const RecordView& letter);

}  // namespace eventlog::inline v1::internal
