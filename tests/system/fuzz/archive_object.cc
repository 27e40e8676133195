// Input: an object of an S3 archive, or the text that it decompresses to. Every line that parses
// must yield the same value after it is archived and imported again.
#include <string>

#include "connect/http/gzip_lines.h"
#include "connect/http/gzip_text.h"
#include "system/fuzz/target.h"
#include "text/record_json.h"

namespace eventlog::test {
namespace {

Outcome ImportObject(std::string_view object) {
  bool is_valid = internal::GzipLines::IsValid(object);
  internal::GzipLines lines(object);
  while (const auto line = lines.Next()) {
    EVENTLOG_ASSERT(line->find('\n') == line->size() - 1);
    const auto parsed = text::FromJson(*line, text::Whitespace::kDecode);
    is_valid = is_valid && parsed.ok();
    if (!parsed.ok() || !parsed->record.value.has_value()) continue;
    std::string again;
    text::AppendJson({.value = *parsed->record.value}, &again, text::JsonValue::kAsJson);
    EVENTLOG_ASSERT(again.find_first_of("\r\n") == std::string::npos);
    EVENTLOG_ASSERT(text::FromJson(again, text::Whitespace::kDecode)->record.value ==
                    parsed->record.value);
  }
  return is_valid ? Outcome::kDecoded : Outcome::kRejected;
}

}  // namespace

FUZZ_TARGET(archive_object) {
  if (input.starts_with("\x1f\x8b")) return ImportObject(input);
  internal::GzipText object;
  object.Append(input);
  return ImportObject(object.Finish());
}

}  // namespace eventlog::test
