#include "format/runner_notes.h"

#include "core/format/corruption.h"
#include "core/format/fixtures.h"
#include "support/catch.h"
#include "support/golden.h"

namespace eventlog::inline v1::internal {
namespace {

HealthNote FixtureHealthNote() {
  return {{"", "inbox", HealthReport::State::kRetrying, "why", "CONFLICT", {{"t", 2, 7, 3}}}, 5};
}

absl::Status DecodeNote(std::string_view bytes) { return DecodeHealthNote(bytes).status(); }

TEST_CASE("the golden health report is encoded as documented, and stays readable",
          "[format][promise:released-formats]") {
  const std::string encoded = EncodeHealthNote(FixtureHealthNote());
  const std::string golden = test::Golden("health_report", encoded);
  CHECK(golden == encoded);
  CHECK(golden == Le(uint16_t{1}) + '\1' + Le(int64_t{5}) + Le(5u) + "inbox" + Le(3u) + "why" +
                      Le(8u) + "CONFLICT" + Le(1u) + Le(1u) + "t" + Le(int32_t{2}) +
                      Le(int64_t{7}) + Le(int64_t{3}));
  const auto decoded = DecodeHealthNote(golden);
  REQUIRE(decoded.ok());
  CHECK((*decoded == FixtureHealthNote()));
}

TEST_CASE("a relay's health report ends with the ID of its table", "[format]") {
  HealthNote note = FixtureHealthNote();
  const std::string without_id = EncodeHealthNote(note);
  note.report.table_id = "id";
  CHECK(EncodeHealthNote(note) == without_id + Le(2u) + "id");
  CHECK((DecodeHealthNote(EncodeHealthNote(note)).value() == note));
  CHECK(IsCorruption(DecodeNote(without_id + Le(0u))));
}

TEST_CASE("a source's health report ends with its backlog", "[format]") {
  HealthNote note = FixtureHealthNote();
  const std::string without = EncodeHealthNote(note);
  note.report.backlog = {7, absl::FromUnixMillis(8)};
  const std::string bytes = EncodeHealthNote(note);
  CHECK(bytes == without + Le(0u) + Le(int64_t{7}) + Le(int64_t{8}));
  CHECK((DecodeHealthNote(bytes).value() == note));
  CHECK(IsCorruption(DecodeNote(bytes.substr(0, bytes.size() - 1))));
}

TEST_CASE("a malformed or newer health report is rejected", "[format]") {
  const std::string bytes = EncodeHealthNote(FixtureHealthNote());
  RequireTruncationsAreDetected(bytes, DecodeNote);
  CHECK(IsCorruption(DecodeNote(bytes + '\0')));
  CHECK(IsCorruption(DecodeNote(bytes.substr(0, 2) + '\5' + bytes.substr(3))));
  CHECK(IsNewerFormat(DecodeNote('\2' + bytes.substr(1))));
  const std::string without_records = EncodeHealthNote({});
  CHECK(IsCorruption(DecodeNote(without_records.substr(0, without_records.size() - 4) + Le(~0u))));
}

}  // namespace
}  // namespace eventlog::inline v1::internal
