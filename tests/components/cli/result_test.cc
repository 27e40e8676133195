#include "cli/result.h"

#include "base/error.h"
#include "support/catch.h"

namespace eventlog::cli {
namespace {

TEST_CASE("CLI errors start with the error reason, or the status code if there is none", "[cli]") {
  CHECK(Describe(internal::MakeError(ErrorReason::kCorruptData, "bad")) == "CORRUPT_DATA: bad");
  CHECK(Describe(absl::NotFoundError("gone")) == "NOT_FOUND: gone");
  const std::string locked = Describe(internal::MakeError(ErrorReason::kLocked, "held by 7"));
  CHECK(locked.find("LOCKED: held by 7; stop that process, or use a read-only command: ") == 0);
}

TEST_CASE("exit codes distinguish usage errors from failures", "[cli]") {
  CHECK(ExitCodeOf(absl::OkStatus()) == 0);
  CHECK(ExitCodeOf(absl::CancelledError("nobody reads")) == 0);
  CHECK(ExitCodeOf(internal::MakeError(ErrorReason::kCorruptData, "")) == 1);
  CHECK(ExitCodeOf(internal::MakeError(ErrorReason::kRecordTooLarge, "")) == 1);
  CHECK(ExitCodeOf(internal::MakeError(ErrorReason::kInvalidOption, "")) == 2);
  CHECK(ExitCodeOf(internal::MakeError(ErrorReason::kInvalidTopicName, "")) == 2);
  CHECK(ExitCodeOf(absl::InvalidArgumentError("")) == 2);
}

}  // namespace
}  // namespace eventlog::cli
