// Record::DebugString. It has a file of its own, so that only its users link Abseil's time zones.
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "eventlog/record.h"
#include "fmt/format.h"

namespace eventlog::inline v1 {
namespace {

std::string Quoted(std::optional<std::string_view> bytes) {
  if (!bytes.has_value()) return "null";
  return fmt::format("\"{}\"", absl::CHexEscape({bytes->data(), bytes->size()}));
}

}  // namespace

std::string Record::DebugString() const {
  std::string pairs;
  for (const Header header : headers.view()) {
    pairs += fmt::format("{}{}: {}", pairs.empty() ? "" : ", ", Quoted(header.key),
                         header.value.is_null() ? "null" : Quoted(header.value.view()));
  }
  const std::string time =
      timestamp == absl::InfinitePast()
          ? "unset"
          : absl::FormatTime("%Y-%m-%dT%H:%M:%E*SZ", timestamp, absl::UTCTimeZone());
  return fmt::format(
      "{{topic: {}, partition: {}, offset: {}, timestamp: {}, key: {}, value: {}, headers: "
      "{{{}}}}}",
      Quoted(topic), partition, offset, time, Quoted(key), Quoted(value), pairs);
}

}  // namespace eventlog::inline v1
