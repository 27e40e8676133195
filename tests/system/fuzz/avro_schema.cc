// Input: two Avro schemas, separated by a NUL. A schema must be compatible with itself,
// unless it is too deep or a field has the name of another field as an alias. The text of a valid
// schema must parse to the same schema. The second part is also decoded as data of the first.
#include "test_broker/registry/avro_schema.h"

#include "absl/strings/match.h"
#include "system/fuzz/target.h"
#include "test_broker/fixtures/avro_datum.h"
#include "test_broker/registry/avro_resolution.h"

namespace eventlog::test {

FUZZ_TARGET(avro_schema) {
  const std::size_t middle = input.find('\0');
  const auto reader = kafka::ParseAvro(input.substr(0, middle));
  const auto writer = kafka::ParseAvro(input.substr(middle + 1));
  if (!reader.ok()) return Outcome::kRejected;
  if (reader->validation.ok()) {
    const auto again = kafka::ParseAvro(reader->text);
    EVENTLOG_ASSERT(again.ok() && again->identity == reader->identity);
  }
  kafka::IsAvroDatum(*reader, input.substr(middle + 1));
  if (!writer.ok()) return Outcome::kRejected;
  kafka::CheckReads(*reader, *writer).IgnoreError();
  const absl::Status reads_itself = kafka::CheckReads(*reader, *reader);
  EVENTLOG_ASSERT(reads_itself.ok() || absl::StrContains(reads_itself.message(), "too deeply") ||
                  absl::StrContains(reads_itself.message(), "matches both"));
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
