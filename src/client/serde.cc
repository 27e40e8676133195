#include "eventlog/serde.h"

#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::serde_internal {

absl::Status NumberError(std::size_t expected, std::size_t found) {
  return absl::InvalidArgumentError(
      fmt::format("cannot deserialize a number: expected {} bytes, got {}", expected, found));
}

absl::Status Malformed(std::string_view what, std::string_view why) {
  return absl::InvalidArgumentError(fmt::format("cannot deserialize {}: {}", what, why));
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

// The seconds of an infinite duration saturate at the limits of int64_t.
void Standard<absl::Duration>::Serialize(const absl::Duration& value, std::string* out) {
  const int64_t seconds = absl::ToInt64Seconds(value);
  const bool is_infinite = absl::AbsDuration(value) == absl::InfiniteDuration();
  const int64_t nanos = is_infinite ? 0 : absl::ToInt64Nanoseconds(value - absl::Seconds(seconds));
  Serde<int64_t>::Serialize(seconds, out);
  Serde<int32_t>::Serialize(static_cast<int32_t>(nanos), out);
}

absl::StatusOr<absl::Duration> Standard<absl::Duration>::Deserialize(std::string_view bytes) {
  constexpr std::size_t kSecondsBytes = sizeof(int64_t);
  constexpr std::size_t kBytes = kSecondsBytes + sizeof(int32_t);
  if (bytes.size() != kBytes) return NumberError(kBytes, bytes.size());
  const int64_t seconds = *Serde<int64_t>::Deserialize(bytes.substr(0, kSecondsBytes));
  if (seconds == INT64_MAX) return absl::InfiniteDuration();
  if (seconds == INT64_MIN) return -absl::InfiniteDuration();
  return absl::Seconds(seconds) +
         absl::Nanoseconds(*Serde<int32_t>::Deserialize(bytes.substr(kSecondsBytes)));
}

void Standard<absl::Time>::Serialize(const absl::Time& value, std::string* out) {
  Standard<absl::Duration>::Serialize(value - absl::UnixEpoch(), out);
}

absl::StatusOr<absl::Time> Standard<absl::Time>::Deserialize(std::string_view bytes) {
  EVENTLOG_ASSIGN_OR_RETURN(const auto since_epoch, Standard<absl::Duration>::Deserialize(bytes));
  return absl::UnixEpoch() + since_epoch;
}

}  // namespace eventlog::inline v1::serde_internal
