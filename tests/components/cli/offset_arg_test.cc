#include "cli/offset_arg.h"

#include "support/catch.h"

namespace eventlog::cli {
namespace {

TEST_CASE("a position argument can be a keyword, an offset, a count or a time", "[cli]") {
  CHECK(ParseOffsetArg("--from", "beginning").value() == OffsetArg{OffsetArg::Kind::kBeginning});
  CHECK(ParseOffsetArg("--from", "end").value() == OffsetArg{OffsetArg::Kind::kEnd});
  CHECK(ParseOffsetArg("--from", "0").value() == OffsetArg{OffsetArg::Kind::kOffset, 0});
  CHECK(ParseOffsetArg("--from", "9223372036854775807").value() ==
        OffsetArg{OffsetArg::Kind::kOffset, INT64_MAX});
  CHECK(ParseOffsetArg("--from", "-10").value() == OffsetArg{OffsetArg::Kind::kNewest, 10});
  CHECK(ParseOffsetArg("--from", "@1700000000000").value() ==
        OffsetArg{OffsetArg::Kind::kTime, 1700000000000});
  CHECK(ParseOffsetArg("--from", "2023-11-14T22:13:20Z").value() ==
        OffsetArg{OffsetArg::Kind::kTime, 1700000000000});
  CHECK(ParseOffsetArg("--from", "2023-11-14 22:13:20Z").value() ==
        OffsetArg{OffsetArg::Kind::kTime, 1700000000000});
  CHECK(ParseOffsetArg("--from", "2023-11-14T23:13:20.5+01:00").value() ==
        OffsetArg{OffsetArg::Kind::kTime, 1700000000500});
}

TEST_CASE("an invalid position is rejected with the option name and the accepted values", "[cli]") {
  for (const char* wrong : {"", "-", "@", "--1", "@-1", "1x", "yesterday", "9223372036854775808",
                            "2023-11-14", "1969-12-31T23:59:59Z", "infinite-future"}) {
    const auto place = ParseOffsetArg("--until", wrong);
    INFO(wrong);
    REQUIRE(absl::IsInvalidArgument(place.status()));
    CHECK(std::string(place.status().message()).find("--until") == 0);
    CHECK(std::string(place.status().message()).find("beginning") != std::string::npos);
  }
}

TEST_CASE("a present-day timestamp in a unit other than milliseconds is rejected", "[cli]") {
  for (const char* good : {"1700000000", "@1600", "@1700000000000", "@4200000000",
                           "2026-11-21T16:08:00Z", "1970-01-20T16:13:20Z"}) {
    INFO(good);
    CHECK(ParseOffsetArg("--to", good).ok());
  }
  for (const char* wrong : {"@1700000000", "@1700000000000000", "@1700000000000000000"}) {
    const absl::Status status = ParseOffsetArg("--to", wrong).status();
    INFO(status);
    REQUIRE(absl::IsInvalidArgument(status));
    CHECK(std::string(status.message()).find("2023-11-14T22:13:20+00:00") != std::string::npos);
  }
}

}  // namespace
}  // namespace eventlog::cli
