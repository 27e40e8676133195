#include "base/health.h"

#include "base/error.h"
#include "support/catch.h"

namespace eventlog::internal {
namespace {

const absl::Status kFirst = MakeError(absl::StatusCode::kInternal, "fdatasync: first cause");
const absl::Status kSecond = MakeError(absl::StatusCode::kInternal, "pwrite: second cause");

TEST_CASE("a log is initially not poisoned", "[base]") {
  Health health;
  CHECK(health.Check().ok());
  CHECK_FALSE(health.poisoned());
  CHECK(health.failure() == Health::Failure::kNone);
}

TEST_CASE("a poisoned log reports the first cause to every caller", "[base]") {
  Health health;
  const absl::Status told = health.Poison(Health::Failure::kJournal, kFirst);
  CHECK(ReasonOf(told) == ErrorReason::kPoisoned);
  CHECK(health.Poison(Health::Failure::kJournal, kSecond) == told);
  CHECK(health.Check() == told);
  CHECK(told.message().find("first cause") != absl::string_view::npos);
  CHECK(health.poisoned());
}

TEST_CASE("a poisoned log keeps its most severe failure", "[base]") {
  Health health;
  static_cast<void>(health.Poison(Health::Failure::kJournal, kFirst));
  CHECK(health.failure() == Health::Failure::kJournal);
  static_cast<void>(health.Poison(Health::Failure::kSegment, kSecond));
  CHECK(health.failure() == Health::Failure::kSegment);
  static_cast<void>(health.Poison(Health::Failure::kJournal, kFirst));
  CHECK(health.failure() == Health::Failure::kSegment);
}

TEST_CASE("Health::Clear resets the poisoned state and its cause", "[base]") {
  Health health;
  static_cast<void>(health.Poison(Health::Failure::kSegment, kFirst));
  health.Clear();
  CHECK(health.Check().ok());
  CHECK(health.failure() == Health::Failure::kNone);
  const absl::Status told = health.Poison(Health::Failure::kJournal, kSecond);
  CHECK(told.message().find("second cause") != absl::string_view::npos);
}

}  // namespace
}  // namespace eventlog::internal
