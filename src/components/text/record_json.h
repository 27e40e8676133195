// A record as one JSON object: `consume` prints it with %J, and `produce --json` reads it.
//
//   {"topic":"orders","partition":0,"offset":7,"timestamp":"2026-11-21T16:08:00.000Z",
//    "timestamp_ms":1795277280000,"key":"order-1","value":null,"headers":[["trace","a1"]]}
//
// Key, value and headers are strings, or {"base64":"..."} when they are no UTF-8, or null.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::text {

// A record from a consumer or from a segment file. A view.
struct RecordFields {
  std::string_view topic = {};
  int32_t partition = 0;
  int64_t offset = 0;
  int64_t timestamp_ms = 0;
  BytesView key = {};
  BytesView value = {};
  HeadersView headers = {};
};
RecordFields FieldsOf(const RecordView& record);
RecordFields FieldsOf(const Record& record);

// How a value that is itself a JSON object or array is written. FromJson reads both forms.
//
// kAsJson preserves the whitespace in and around the value. A line cannot contain line breaks, so
// it encodes them as other whitespace, which JSON readers ignore: line feed as TAB SPACE, carriage
// return as TAB TAB SPACE, and tab as TAB TAB TAB.
enum class JsonValue { kAsString, kAsJson };

// Appends one line, without its end.
void AppendJson(const RecordFields& record, std::string* to,
                JsonValue value = JsonValue::kAsString);

// A record to append. Its object must have "value", and may have "key", "headers" (pairs, or an
// object of strings, whose names may repeat), "partition", and "timestamp" (RFC 3339 or
// milliseconds) or "timestamp_ms". "topic" and "offset" are ignored. Any other value is kept as
// JSON text, with its numbers as they are written: also an object that has more than "base64", or
// no string there. InvalidArgument says what is wrong, and names a member that it does not know or
// that is there twice.
struct JsonRecord {
  Record record = {};
  int32_t partition = kAnyPartition;
  bool has_bare_time = false;  // "timestamp" is a number, perhaps in another unit

  // A view of this.
  ProducerRecord ToProducerRecord() const;
};
// What FromJson does with the whitespace of a value that is an object or an array.
enum class Whitespace { kRemove, kDecode };  // kDecode reverses JsonValue::kAsJson
absl::StatusOr<JsonRecord> FromJson(std::string_view text,
                                    Whitespace whitespace = Whitespace::kRemove);

// Finds the texts for FromJson where there may be one record or an array of them. InvalidArgument:
// it is no JSON; (kRecordTooLarge) there are more than `most`.
absl::StatusOr<std::vector<std::string_view>> SplitRecords(std::string_view text, std::size_t most);

}  // namespace eventlog::inline v1::text
