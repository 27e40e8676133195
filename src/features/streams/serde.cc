#include "eventlog/serde.h"

#include "base/error.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/windows.h"

namespace eventlog::inline v1::streams_internal {
namespace {

constexpr std::size_t kTimeBytes = sizeof(int64_t);

}  // namespace

absl::Status NoKeyError() {
  return absl::InvalidArgumentError(
      "the record has no key, but the function passed to the stream operator requires a key "
      "argument");
}

absl::Status GlobalValueError(const absl::Status& why) {
  return internal::Annotate(why, "cannot read a value of the global table");
}

absl::StatusOr<absl::Time> TakeTime(std::string_view* bytes) {
  if (bytes->size() < kTimeBytes) {
    return absl::InvalidArgumentError(
        "cannot deserialize a windowed key: it is too short to contain a timestamp");
  }
  const std::size_t begin = bytes->size() - kTimeBytes;
  const auto time = Serde<int64_t>::Deserialize(bytes->substr(begin));
  bytes->remove_suffix(kTimeBytes);
  return absl::FromUnixMillis(*time);
}

}  // namespace eventlog::inline v1::streams_internal
