// Input: two JSON Schemas, separated by a NUL. Each can refer to the other as "other". A schema
// must not be incompatible with itself.
#include "system/fuzz/target.h"
#include "test_broker/registry/json_schema_compatibility.h"
#include "test_broker/registry/json_schema_parser.h"

namespace eventlog::test {

FUZZ_TARGET(json_schema) {
  const std::size_t middle = input.find('\0');
  const std::string_view first = input.substr(0, middle);
  const std::string_view second = input.substr(middle + 1);
  const auto reader = kafka::ParseJsonSchema(first, {{"other", second}});
  const auto writer = kafka::ParseJsonSchema(second, {{"other", first}});
  if (!reader.ok() || !writer.ok()) return Outcome::kRejected;
  kafka::CheckReads(*reader, *writer).IgnoreError();
  EVENTLOG_ASSERT(!absl::IsFailedPrecondition(kafka::CheckReads(*reader, *reader)));
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
