#include "text/record_json.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "base/error.h"
#include "base/text.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"
#include "text/json_bytes.h"
#include "text/json_text.h"
#include "text/time_text.h"

namespace eventlog::inline v1::text {
namespace {

enum class RecordDialect { kCli, kBroker };

// Returns whether `text` is a JSON object or array that can be embedded verbatim without being
// mistaken for base64-encoded bytes.
bool IsEmbeddableJson(std::string_view text) {
  text = WithoutBlanks(text);
  const bool may_be = text.starts_with('{') || text.starts_with('[');
  return may_be && CheckJson("", text).ok() && !Base64In(text).has_value();
}

// Encodes line feeds, carriage returns and tabs as described at JsonValue. This cannot change a
// string, because valid JSON has these characters only between tokens.
std::string EncodeWhitespace(std::string_view json) {
  return absl::StrReplaceAll(internal::ToAbsl(json),
                             {{"\n", "\t "}, {"\r", "\t\t "}, {"\t", "\t\t\t"}});
}

// Reverses EncodeWhitespace for a member's value, including the whitespace around it. `value` must
// point into `object`, and excludes that surrounding whitespace.
std::string DecodeWhitespace(std::string_view object, std::string_view value) {
  const auto at = static_cast<std::size_t>(value.data() - object.data());
  const std::size_t begin = object.find_last_not_of(kJsonBlanks, at - 1) + 1;
  const std::size_t end = object.find_first_not_of(kJsonBlanks, at + value.size());
  return absl::StrReplaceAll(internal::ToAbsl(object.substr(begin, end - begin)),
                             {{"\t ", "\n"}, {"\t\t ", "\r"}, {"\t\t\t", "\t"}});
}

// Returns the milliseconds of a JSON number or RFC 3339 string, if it is a time before 1970.
std::optional<int64_t> NegativeTimeMs(std::string_view text) {
  int64_t time_ms = 0;
  if (text.starts_with('"')) {
    absl::Time time;
    const bool is_time = absl::ParseTime(absl::RFC3339_full, StringOf(text), &time, nullptr) &&
                         time >= absl::FromUnixMillis(std::numeric_limits<int64_t>::min());
    if (is_time) time_ms = absl::ToUnixMillis(time);
  } else if (const char* const end = text.data() + text.size();
             std::from_chars(text.data(), end, time_ms).ptr != end) {
    return std::nullopt;
  }
  return time_ms < 0 ? std::optional(time_ms) : std::nullopt;
}

absl::Status ReadTimestamp(std::string_view text, RecordDialect dialect, Record* record) {
  int64_t time_ms = 0;
  if (const auto negative =
          dialect == RecordDialect::kBroker ? NegativeTimeMs(text) : std::nullopt) {
    time_ms = *negative;
  } else if (text.starts_with('"')) {
    EVENTLOG_ASSIGN_OR_RETURN(time_ms, ParseTimeMs("\"timestamp\"", StringOf(text)));
  } else {
    EVENTLOG_ASSIGN_OR_RETURN(
        time_ms, IntegerFromJson("timestamp", text, std::numeric_limits<int64_t>::max()));
  }
  const absl::Time time = absl::FromUnixMillis(time_ms);
  if (record->timestamp != absl::InfinitePast() && record->timestamp != time) {
    return absl::InvalidArgumentError(
        "\"timestamp\" and \"timestamp_ms\" specify different times; remove one of them");
  }
  record->timestamp = time;
  return absl::OkStatus();
}

absl::Status ReadMember(std::string_view name, std::string_view text, RecordDialect dialect,
                        JsonRecord* to) {
  if (name == "key") {
    EVENTLOG_ASSIGN_OR_RETURN(to->record.key, BytesFromJson("key", text));
  } else if (name == "value" && IsBytes(text)) {
    EVENTLOG_ASSIGN_OR_RETURN(to->record.value, BytesFromJson("value", text));
  } else if (name == "value") {
    to->record.value = CompactJson(text);
  } else if (name == "headers") {
    return HeadersFromJson("headers", text, &to->record.headers);
  } else if (name == "partition") {
    EVENTLOG_ASSIGN_OR_RETURN(
        const int64_t partition,
        IntegerFromJson("partition", text, std::numeric_limits<int32_t>::max()));
    to->partition = static_cast<int32_t>(partition);
  } else if (name == "timestamp" || name == "timestamp_ms") {
    if (name == "timestamp") to->has_bare_time = !text.starts_with('"');
    return ReadTimestamp(text, dialect, &to->record);
  } else if (name == "force" && dialect == RecordDialect::kBroker) {
    to->force = text == "true";
    if (!to->force && text != "false") {
      return absl::InvalidArgumentError("\"force\" must be true or false");
    }
  } else if (name != "topic" && name != "offset" && name != "restore_epoch") {
    return absl::InvalidArgumentError(fmt::format(
        "unknown record field \"{}\" (expected key, value, headers, partition or timestamp)",
        name));
  }
  return absl::OkStatus();
}

// Returns the first non-whitespace character, which determines the type of valid JSON.
char FirstLetter(std::string_view json) { return WithoutBlanks(json).front(); }

std::string_view TypeName(char first_letter) {
  switch (first_letter) {
    case '[':
      return "array";
    case '"':
      return "string";
    case 'n':
      return "null";
    case 't':
    case 'f':
      return "boolean";
    default:
      return "number";
  }
}

absl::StatusOr<JsonRecord> ReadJsonRecord(std::string_view text, Whitespace whitespace,
                                          RecordDialect dialect) {
  constexpr std::string_view kNoObject = "the record is not a JSON object";
  RawMembers members;
  EVENTLOG_RETURN_IF_ERROR(CheckJson(kNoObject, text, &members));
  if (const char first = FirstLetter(text); first != '{') {
    return absl::InvalidArgumentError(fmt::format("{} but of type {}", kNoObject, TypeName(first)));
  }
  JsonRecord record;
  std::vector<std::string> names;
  names.reserve(members.size());
  for (const auto& [quoted, value] : members) {
    std::string name = StringOf(quoted);
    if (std::find(names.begin(), names.end(), name) != names.end()) {
      return absl::InvalidArgumentError(fmt::format("duplicate record field \"{}\"", name));
    }
    EVENTLOG_RETURN_IF_ERROR(ReadMember(name, value, dialect, &record));
    if (whitespace == Whitespace::kDecode && name == "value" && IsEmbeddableJson(value)) {
      record.record.value = DecodeWhitespace(text, value);
    }
    names.push_back(std::move(name));
  }
  if (std::find(names.begin(), names.end(), "value") == names.end()) {
    return absl::InvalidArgumentError(
        "the record has no \"value\" field (use null for a tombstone)");
  }
  return record;
}

}  // namespace

RecordFields FieldsOf(const RecordView& record) {
  const ProducerRecord parts = record;
  return {.topic = record.topic(),
          .partition = record.partition(),
          .offset = record.offset(),
          .timestamp_ms = absl::ToUnixMillis(record.timestamp()),
          .key = parts.key,
          .value = parts.value,
          .headers = parts.headers};
}

RecordFields FieldsOf(const Record& record) {
  const ProducerRecord parts = record;
  return {.topic = record.topic,
          .partition = record.partition,
          .offset = record.offset,
          .timestamp_ms = absl::ToUnixMillis(record.timestamp),
          .key = parts.key,
          .value = parts.value,
          .headers = parts.headers};
}

// Builds the JSON directly, because a JSON library would be ten times slower.
void AppendJson(const RecordFields& record, std::string* to, JsonValue value) {
  to->append("{\"topic\":");
  AppendBytes(record.topic, to);
  absl::StrAppend(to, ",\"partition\":", record.partition, ",\"offset\":", record.offset);
  if (record.restore_epoch > 0) absl::StrAppend(to, ",\"restore_epoch\":", record.restore_epoch);
  absl::StrAppend(to, ",\"timestamp\":\"", TimeText(record.timestamp_ms),
                  "\",\"timestamp_ms\":", record.timestamp_ms, ",\"key\":");
  AppendBytes(record.key, to);
  to->append(",\"value\":");
  if (value == JsonValue::kAsJson && !record.value.is_null() &&
      IsEmbeddableJson(record.value.view())) {
    to->append(EncodeWhitespace(record.value.view()));
  } else {
    AppendBytes(record.value, to);
  }
  to->append(",\"headers\":");
  AppendHeaders(record.headers, to);
  to->push_back('}');
}

ProducerRecord JsonRecord::ToProducerRecord() const {
  ProducerRecord view = record;
  view.partition = partition;
  return view;
}

absl::StatusOr<JsonRecord> FromJson(std::string_view text, Whitespace whitespace) {
  return ReadJsonRecord(text, whitespace, RecordDialect::kCli);
}

absl::StatusOr<JsonRecord> FromBrokerJson(std::string_view text) {
  return ReadJsonRecord(text, Whitespace::kRemove, RecordDialect::kBroker);
}

absl::StatusOr<std::vector<std::string_view>> SplitRecords(std::string_view text,
                                                           std::size_t most) {
  EVENTLOG_RETURN_IF_ERROR(CheckJson("the input is not valid JSON", text));
  if (FirstLetter(text) != '[') return std::vector<std::string_view>{text};
  text.remove_prefix(text.find('['));
  std::vector<std::string_view> records = JsonElements(text, most + 1);
  if (records.size() <= most) return records;
  return internal::MakeError(ErrorReason::kRecordTooLarge,
                             fmt::format("the input contains more than {} records", most));
}

}  // namespace eventlog::inline v1::text
