#include "client/offset_spec.h"

#include <cstdint>

#include "support/catch.h"

namespace eventlog::internal {
namespace {

using Kind = OffsetSpecAccess::Kind;

Kind KindOf(const OffsetSpec& spec) { return OffsetSpecAccess::kind(spec); }
int64_t ValueOf(const OffsetSpec& spec) { return OffsetSpecAccess::value(spec); }

TEST_CASE("each OffsetSpec factory sets its kind and value", "[client]") {
  CHECK(KindOf(OffsetSpec()) == Kind::kEarliest);
  CHECK(KindOf(OffsetSpec::Earliest()) == Kind::kEarliest);
  CHECK(KindOf(OffsetSpec::Latest()) == Kind::kLatest);
  CHECK(KindOf(OffsetSpec::Committed()) == Kind::kCommitted);
  CHECK(KindOf(OffsetSpec::At(5)) == Kind::kAt);
  CHECK(ValueOf(OffsetSpec::At(5)) == 5);
  CHECK(ValueOf(OffsetSpec::At(-1)) == -1);
}

TEST_CASE("OffsetSpec::Last treats a negative count as zero", "[client]") {
  CHECK(KindOf(OffsetSpec::Last(3)) == Kind::kLast);
  CHECK(ValueOf(OffsetSpec::Last(3)) == 3);
  CHECK(ValueOf(OffsetSpec::Last(-3)) == 0);
}

TEST_CASE("ForTimestamp rounds down to milliseconds, like a record timestamp", "[client]") {
  const auto value = [](absl::Time time) { return ValueOf(OffsetSpec::ForTimestamp(time)); };
  CHECK(KindOf(OffsetSpec::ForTimestamp(absl::UnixEpoch())) == Kind::kForTimestamp);
  CHECK(value(absl::FromUnixMillis(1700000000123)) == 1700000000123);
  CHECK(value(absl::FromUnixMillis(7) + absl::Microseconds(999)) == 7);
  CHECK(value(absl::FromUnixMillis(7) - absl::Nanoseconds(1)) == 6);
  CHECK(value(absl::FromUnixMillis(-7) + absl::Microseconds(1)) == -7);
}

TEST_CASE("ForTimestamp maps infinite times to the limits of int64", "[client]") {
  CHECK(ValueOf(OffsetSpec::ForTimestamp(absl::InfiniteFuture())) == INT64_MAX);
  CHECK(ValueOf(OffsetSpec::ForTimestamp(absl::InfinitePast())) <= INT64_MIN + 1);
}

}  // namespace
}  // namespace eventlog::internal
