#include "base/error.h"

#include <errno.h>

#include <set>

#include "base/text.h"
#include "support/catch.h"

namespace eventlog::internal {

TEST_CASE("MakeError sets the reason and its matching status code", "[base]") {
  const absl::Status status = MakeError(ErrorReason::kBelowLogStart, "offset 3 is gone");
  CHECK(status.code() == absl::StatusCode::kOutOfRange);
  CHECK(ReasonOf(status) == ErrorReason::kBelowLogStart);
  CHECK(ToStd(status.message()) == "offset 3 is gone");
  CHECK(status.ToString().find("BELOW_LOG_START") != std::string::npos);
}

TEST_CASE("Corrupt names the corrupt object and the problem", "[base]") {
  const absl::Status status = Corrupt("record batch", "body is truncated");
  CHECK(ReasonOf(status) == ErrorReason::kCorruptData);
  CHECK(ToStd(status.message()) == "record batch: body is truncated");
}

TEST_CASE("ReasonOf returns kNone for a status without a known reason", "[base]") {
  CHECK(ReasonOf(absl::OkStatus()) == ErrorReason::kNone);
  CHECK(ReasonOf(absl::InternalError("x")) == ErrorReason::kNone);
  CHECK(ReasonOf(MakeError(absl::StatusCode::kInternal, "x")) == ErrorReason::kNone);
  absl::Status newer = absl::InternalError("x");
  newer.SetPayload("eventlog/reason", absl::Cord("OF_A_LATER_VERSION"));
  CHECK(ReasonOf(newer) == ErrorReason::kNone);
}

TEST_CASE("every error reason has a unique name and round-trips through MakeError", "[base]") {
  std::set<std::string_view> names;
  int known = 0;
  for (int value = 1; value < 1000; ++value) {
    const auto reason = static_cast<ErrorReason>(value);
    const std::string_view name = ErrorReasonName(reason);
    if (name == "UNKNOWN") continue;
    ++known;
    CAPTURE(name);
    CHECK(names.insert(name).second);
    CHECK(CodeOf(reason) != absl::StatusCode::kOk);
    CHECK(ReasonOf(MakeError(reason, "")) == reason);
  }
  CHECK(known == 38);
  CHECK(ErrorReasonName(ErrorReason::kCorruptData) == "CORRUPT_DATA");
  CHECK(ErrorReasonName(ErrorReason::kNone) == "NONE");
}

TEST_CASE("error reasons map to the status codes documented in errors.h", "[base]") {
  CHECK(CodeOf(ErrorReason::kInvalidOption) == absl::StatusCode::kInvalidArgument);
  CHECK(CodeOf(ErrorReason::kUnknownTopic) == absl::StatusCode::kNotFound);
  CHECK(CodeOf(ErrorReason::kTopicExists) == absl::StatusCode::kAlreadyExists);
  CHECK(CodeOf(ErrorReason::kPoisoned) == absl::StatusCode::kFailedPrecondition);
  CHECK(CodeOf(ErrorReason::kDiskFull) == absl::StatusCode::kResourceExhausted);
  CHECK(CodeOf(ErrorReason::kBufferFull) == absl::StatusCode::kResourceExhausted);
  CHECK(CodeOf(ErrorReason::kTimedOut) == absl::StatusCode::kDeadlineExceeded);
  CHECK(CodeOf(ErrorReason::kWokenUp) == absl::StatusCode::kCancelled);
  CHECK(CodeOf(ErrorReason::kDurableDataMissing) == absl::StatusCode::kDataLoss);
  CHECK(CodeOf(ErrorReason::kNewerFormat) == absl::StatusCode::kUnimplemented);
  CHECK(CodeOf(ErrorReason::kReadOnly) == absl::StatusCode::kPermissionDenied);
}

TEST_CASE("a status can carry the actual offset and the index of the failed record as payloads",
          "[base]") {
  absl::Status status = MakeError(ErrorReason::kLogTruncated, "cut");
  CHECK_FALSE(ActualOffset(status).has_value());
  CHECK_FALSE(FailedIndex(status).has_value());
  status = WithFailedIndex(WithActualOffset(status, INT64_MAX), 0);
  CHECK(ActualOffset(status) == INT64_MAX);
  CHECK(FailedIndex(status) == std::size_t{0});
  CHECK(ReasonOf(status) == ErrorReason::kLogTruncated);
  CHECK(ActualOffset(WithActualOffset(status, -1)) == -1);
  CHECK(WithActualOffset(absl::OkStatus(), 5) == absl::OkStatus());
}

TEST_CASE("Annotate keeps the code and the payloads", "[base]") {
  const absl::Status status =
      Annotate(WithActualOffset(MakeError(ErrorReason::kCorruptData, "bad hash"), 7), "a.log");
  CHECK(status.code() == absl::StatusCode::kDataLoss);
  CHECK(ToStd(status.message()) == "a.log: bad hash");
  CHECK(ReasonOf(status) == ErrorReason::kCorruptData);
  CHECK(ActualOffset(status) == 7);
  CHECK(Annotate(absl::OkStatus(), "x").ok());
}

TEST_CASE("ErrnoError maps errno to a status code and names the call, path and cause", "[base]") {
  const auto code = [](int error) { return ErrnoError(error, "write", "/x").code(); };
  for (const int full : {ENOSPC, EDQUOT, EFBIG}) CHECK(IsDiskFull(ErrnoError(full, "write", "/x")));
  CHECK_FALSE(IsDiskFull(ErrnoError(ENOMEM, "write", "/x")));
  CHECK(code(ENOENT) == absl::StatusCode::kNotFound);
  CHECK(code(EEXIST) == absl::StatusCode::kAlreadyExists);
  for (const int denied : {EACCES, EPERM, EROFS}) {
    CHECK(code(denied) == absl::StatusCode::kPermissionDenied);
  }
  for (const int limit : {EMFILE, ENFILE, ENOMEM}) {
    CHECK(code(limit) == absl::StatusCode::kResourceExhausted);
  }
  CHECK(code(EIO) == absl::StatusCode::kInternal);
  CHECK(code(123456) == absl::StatusCode::kInternal);
  CHECK(ToStd(ErrnoError(EACCES, "write", "/x").message()) == "write /x: Permission denied");
}

TEST_CASE("IsRetriable is true only for transient errors", "[base]") {
  CHECK(IsRetriable(absl::UnavailableError("")));
  CHECK(IsRetriable(MakeError(ErrorReason::kDiskFull, "")));
  CHECK_FALSE(IsRetriable(absl::OkStatus()));
  CHECK_FALSE(IsRetriable(MakeError(ErrorReason::kPoisoned, "")));
  CHECK_FALSE(IsRetriable(MakeError(ErrorReason::kTimedOut, "")));
}

TEST_CASE("OwnCopy preserves the code, message and payloads", "[base]") {
  const absl::Status status =
      WithFailedIndex(WithActualOffset(MakeError(ErrorReason::kLogTruncated, "cut"), 7), 2);
  const absl::Status copy = OwnCopy(status);
  CHECK(copy == status);
  CHECK(ReasonOf(copy) == ErrorReason::kLogTruncated);
  CHECK(ActualOffset(copy) == 7);
  CHECK(FailedIndex(copy) == 2u);
  CHECK(OwnCopy(absl::OkStatus()).ok());
}

}  // namespace eventlog::internal
