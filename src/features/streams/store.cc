#include "eventlog/streams/internal/store.h"

#include <algorithm>
#include <limits>

#include "eventlog/serde.h"

namespace eventlog::inline v1::streams_internal {

KeyRange KeysBetween(std::optional<std::string> from, std::optional<std::string> to) {
  KeyRange range = {.from = {std::move(from).value_or(""), ""}};
  if (to.has_value()) range.until = {*std::move(to) + '\0', ""};
  return range;
}

KeyRange KeysWithPrefix(std::string_view prefix) {
  KeyRange range = {.from = {std::string(prefix), ""}};
  std::string upper_bound(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
  if (upper_bound.empty()) return range;
  upper_bound.back() = static_cast<char>(static_cast<unsigned char>(upper_bound.back()) + 1);
  range.until = {std::move(upper_bound), ""};
  return range;
}

KeyRange WindowsBetween(std::optional<std::string> key, absl::Time from, absl::Time to,
                        std::size_t window_bytes) {
  constexpr int64_t kLast = std::numeric_limits<int64_t>::max() - 1;
  const std::string first = Ordered(std::max<int64_t>(absl::ToUnixMillis(from), 0));
  const std::string upper_bound =
      Ordered(std::clamp<int64_t>(absl::ToUnixMillis(to), -1, kLast) + 1);
  if (!key.has_value()) {
    return {KeyRange::Order::kTimeThenKey, window_bytes, {first, ""}, {{upper_bound, ""}}};
  }
  return {KeyRange::Order::kKeyThenTime, window_bytes, {*key, first}, {{*key, upper_bound}}};
}

std::string Ordered(int64_t value) { return ToBytes(value); }

int64_t FromOrdered(std::string_view bytes) {
  return *Serde<int64_t>::Deserialize(bytes.substr(0, sizeof(int64_t)));
}

std::string SizedKey(std::string_view key) {
  return Ordered(static_cast<int64_t>(key.size())).append(key);
}

}  // namespace eventlog::inline v1::streams_internal
