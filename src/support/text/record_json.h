// A record as one JSON object: `consume` prints it with %J, and `produce --json` reads it.
//
//   {"topic":"orders","partition":0,"offset":7,"timestamp":"2026-11-21T16:08:00.000Z",
//    "timestamp_ms":1795277280000,"key":"order-1","value":null,"headers":[["trace","a1"]]}
//
// Keys, values and header fields are strings, null, or {"base64":"..."} if they are not UTF-8.
//
// To store a value that is itself an object of the form {"base64":"..."}, pass its JSON text as a
// string. Any other JSON value is stored without the whitespace between its tokens.
//
// `produce` reads UTF-8. It also converts UTF-16 that begins with a byte-order mark, and drops the
// mark. It rejects UTF-32. Lines in any other encoding are stored as bytes, with a warning.
//
// On a terminal, the CLI escapes control characters, including bidirectional controls, so that a
// record cannot manipulate the display. Tables, lists and messages always escape line feeds and
// tabs in names; --json prints the exact names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "eventlog/record.h"

namespace eventlog::inline v1::text {

// A non-owning view of a record from a consumer or a segment file.
struct RecordFields {
  std::string_view topic = {};
  int32_t partition = 0;
  int64_t offset = 0;
  int64_t timestamp_ms = 0;
  BytesView key = {};
  BytesView value = {};
  HeadersView headers = {};
  int32_t restore_epoch = 0;  // written only if it is positive; see S3Sink
};
RecordFields FieldsOf(const RecordView& record);
RecordFields FieldsOf(const Record& record);

// How AppendJson writes a record value that is itself a JSON object or array: as a quoted string,
// or embedded as JSON. FromJson reads both forms.
//
// kAsJson preserves the whitespace in and around the value. The output must be a single line, so
// kAsJson encodes line breaks and tabs as other whitespace, which JSON readers ignore: line feed as
// TAB SPACE, carriage return as TAB TAB SPACE, and tab as TAB TAB TAB.
enum class JsonValue { kAsString, kAsJson };

// Appends the record as one line of JSON, without a trailing newline.
void AppendJson(const RecordFields& record, std::string* to,
                JsonValue value = JsonValue::kAsString);

// A record parsed from a JSON object, which has these members:
// - "value" is required. If it is not a string, null or {"base64":"..."}, its JSON text is stored,
//   with its numbers unchanged. That includes an object that has members besides "base64", or whose
//   "base64" is not a string.
// - "key" and "partition" are optional.
// - "headers" is optional: an array of pairs, or an object of strings whose names may repeat.
// - "timestamp" (RFC 3339 or milliseconds) and "timestamp_ms" are optional.
// - "topic" and "offset" are ignored.
// FromJson returns InvalidArgument for invalid input, and names any unknown or duplicate member.
struct JsonRecord {
  Record record = {};
  int32_t partition = kAnyPartition;
  bool has_bare_time = false;  // "timestamp" was a number, which may not be in milliseconds
  bool force = false;          // see FromBrokerJson

  // Returns a view into this object.
  ProducerRecord ToProducerRecord() const;
};
// What FromJson does with the whitespace of a value that is an object or an array.
enum class Whitespace { kRemove, kDecode };  // kDecode reverses JsonValue::kAsJson
absl::StatusOr<JsonRecord> FromJson(std::string_view text,
                                    Whitespace whitespace = Whitespace::kRemove);
// Like FromJson, for the test broker. Also accepts timestamps before 1970, which a Kafka client can
// send, and the boolean member "force".
absl::StatusOr<JsonRecord> FromBrokerJson(std::string_view text);

// Splits JSON text, which is a single record or an array of records, into one input for FromJson
// per record. Returns InvalidArgument if `text` is not valid JSON, and InvalidArgument
// (kRecordTooLarge) if it has more than `most` records.
absl::StatusOr<std::vector<std::string_view>> SplitRecords(std::string_view text, std::size_t most);

}  // namespace eventlog::inline v1::text
