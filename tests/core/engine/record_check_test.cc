#include "engine/append/record_check.h"

#include <string>

#include "eventlog/errors.h"
#include "format/record.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

constexpr RecordLimits kLimits = {.partitions = 3, .max_record_bytes = 1000};

TEST_CASE("a record one byte over max_record_bytes is rejected", "[engine]") {
  const std::size_t overhead = MaxEncodedRecordBytes({.value = std::string(900, 'v')}) - 900;
  const std::string fits(1000 - overhead, 'v');
  CHECK(CheckRecord({.value = fits}, kLimits).ok());
  const absl::Status status = CheckRecord({.value = fits + "v"}, kLimits);
  CHECK(absl::IsInvalidArgument(status));
  CHECK(ReasonOf(status) == ErrorReason::kRecordTooLarge);
}

TEST_CASE("keys and headers count toward max_record_bytes", "[engine]") {
  const std::string large(1000, 'x');
  CHECK(ReasonOf(CheckRecord({.key = large}, kLimits)) == ErrorReason::kRecordTooLarge);
  CHECK(ReasonOf(CheckRecord({.headers = {{"key", large}}}, kLimits)) ==
        ErrorReason::kRecordTooLarge);
}

TEST_CASE("a record for a nonexistent partition is rejected", "[engine]") {
  CHECK(CheckRecord({.partition = kAnyPartition}, kLimits).ok());
  CHECK(CheckRecord({.partition = 0}, kLimits).ok());
  CHECK(CheckRecord({.partition = 2}, kLimits).ok());
  CHECK(ReasonOf(CheckRecord({.partition = 3}, kLimits)) == ErrorReason::kUnknownPartition);
  CHECK(absl::IsNotFound(CheckRecord({.partition = -2}, kLimits)));
}

TEST_CASE("a record timestamp before 1970 or at infinity is rejected", "[engine]") {
  CHECK(CheckRecord({.timestamp = absl::UnixEpoch()}, kLimits).ok());
  CHECK(CheckRecord({.timestamp = absl::FromUnixMillis(4'000'000'000'000)}, kLimits).ok());
  for (const absl::Time time :
       {absl::UnixEpoch() - absl::Milliseconds(1), absl::InfinitePast(), absl::InfiniteFuture()}) {
    CHECK(ReasonOf(CheckRecord({.timestamp = time}, kLimits)) == ErrorReason::kInvalidOption);
  }
}

}  // namespace
}  // namespace eventlog::internal
