#include "eventlog/streams/serde.h"

#include "base/error.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/windows.h"
#include "fmt/format.h"

namespace eventlog::inline v1::streams_internal {
namespace {

constexpr std::size_t kTimeBytes = sizeof(int64_t);

}  // namespace

absl::Status NumberError(std::size_t expected, std::size_t found) {
  return absl::InvalidArgumentError(
      fmt::format("cannot deserialize a number: expected {} bytes, got {}", expected, found));
}

absl::Status NoKeyError() {
  return absl::InvalidArgumentError(
      "the record has no key, but the function passed to the stream operator requires a key "
      "argument");
}

absl::Status GlobalValueError(const absl::Status& why) {
  return internal::Annotate(why, "cannot read a value of the global table");
}

void AppendMember(std::string_view bytes, std::string* out) {
  Serde<int32_t>::Serialize(static_cast<int32_t>(bytes.size()), out);
  out->append(bytes);
}

absl::StatusOr<std::optional<std::string_view>> TakeMember(std::string_view* bytes) {
  if (bytes->empty()) return std::optional<std::string_view>();
  const auto size = Serde<int32_t>::Deserialize(bytes->substr(0, sizeof(int32_t)));
  if (!size.ok() || *size < 0 ||
      static_cast<std::size_t>(*size) > bytes->size() - sizeof(int32_t)) {
    return absl::InvalidArgumentError("cannot deserialize a struct: a member is truncated");
  }
  const std::string_view member = bytes->substr(sizeof(int32_t), static_cast<std::size_t>(*size));
  bytes->remove_prefix(sizeof(int32_t) + member.size());
  return std::optional<std::string_view>(member);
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
