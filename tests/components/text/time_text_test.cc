#include "text/time_text.h"

#include "support/catch.h"

namespace eventlog::text {
namespace {

TEST_CASE("timestamps are parsed from milliseconds or RFC 3339 and printed as RFC 3339", "[text]") {
  CHECK(ParseTimeMs("--timestamp", "1700000000123").value() == 1700000000123);
  CHECK(ParseTimeMs("--timestamp", "@5").value() == 5);
  CHECK(ParseTimeMs("--timestamp", "2023-11-14T22:13:20.123Z").value() == 1700000000123);
  CHECK(absl::IsInvalidArgument(ParseTimeMs("--timestamp", "noon").status()));
  CHECK(TimeText(1700000000123) == "2023-11-14T22:13:20.123Z");
  CHECK(TimeText(0) == "1970-01-01T00:00:00.000Z");
  CHECK(TimeText(-1) == "1969-12-31T23:59:59.999Z");
  CHECK(TimeText(-1000) == "1969-12-31T23:59:59.000Z");
  CHECK(TimeText(INT64_MAX) == "292278994-08-17T07:12:55.807Z");
  CHECK(TimeText(INT64_MIN) == "-292275055-05-16T16:47:04.192Z");
}

TEST_CASE("a time in the printed form is parsed like the same time with an offset", "[text]") {
  for (const std::string time :
       {"1970-01-01T00:00:00.000", "1969-12-31T23:59:59.999", "9999-12-31T23:59:59.999",
        "2024-02-29T12:34:56.789", "2100-02-29T00:00:00.000", "2026-13-01T00:00:00.000",
        "2026-01-00T00:00:00.000", "2026-01-01T24:00:00.000", "2026-01-01T00:60:00.000",
        "2016-12-31T23:59:60.500", "2026-01-01T00:00:61.000", "2026-01-01T00:00:00.00x"}) {
    INFO(time);
    CHECK(ParseRfc3339(time + "Z") == ParseRfc3339(time + "+00:00"));
  }
}

}  // namespace
}  // namespace eventlog::text
