#include "streams/changelog_key.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace eventlog::inline v1::streams_internal {
namespace {

constexpr std::size_t kNumber = sizeof(int64_t);
// Size of the sequence number that Kafka Streams appends to window store keys. eventlog always
// writes the number 0.
constexpr std::size_t kSequence = sizeof(int32_t);

// Returns `key` prefixed with the length of the record key that it contains. The record key is all
// of `key` except its last `suffix` bytes.
std::optional<std::string> WithSize(std::string_view key, std::size_t suffix) {
  if (key.size() < suffix) return std::nullopt;
  return Ordered(static_cast<int64_t>(key.size() - suffix)) + std::string(key);
}

// Converts a key with the layout (record key, timestamp, `suffix` more bytes) to the layout
// (timestamp, record key).
std::optional<std::string> TimeFirst(std::string_view key, std::size_t suffix) {
  if (key.size() < kNumber + suffix) return std::nullopt;
  const std::size_t size = key.size() - suffix - kNumber;
  return std::string(key.substr(size, kNumber)) + std::string(key.substr(0, size));
}

// Returns whether `key` ends with valid session end and start times. They must not be negative,
// because the store sorts them as bytes and needs that order to match their time order.
bool HasSessionTimes(std::string_view key) {
  if (key.size() < 2 * kNumber) return false;
  const int64_t end = FromOrdered(key.substr(key.size() - 2 * kNumber));
  const int64_t start = FromOrdered(key.substr(key.size() - kNumber));
  return 0 <= start && start <= end && end <= kLatestTime;
}

std::string TimeLast(std::string_view key) {
  return std::string(key.substr(kNumber)) + std::string(key.substr(0, kNumber));
}

}  // namespace

SessionKey ToSessionKey(std::string_view store_key) {
  const std::size_t end = store_key.size() - 2 * kNumber;
  return {.key = store_key.substr(kNumber, end - kNumber),
          .start = FromOrdered(store_key.substr(end + kNumber)),
          .end = FromOrdered(store_key.substr(end))};
}

SortKey KeyOrder::SortKeyOf(std::string_view key) const {
  if (order == KeyRange::Order::kBytes) return {key, {}};
  if (kind == StoreKind::kSession) key.remove_prefix(kNumber);
  const std::size_t size = key.size() - std::min(key.size(), window_bytes);
  SortKey place = {key.substr(0, size), key.substr(size)};
  if (kind == StoreKind::kWindow) place = {key.substr(kNumber), key.substr(0, kNumber)};
  return order == KeyRange::Order::kKeyThenTime ? place : SortKey(place.second, place.first);
}

std::string ToChangelogKey(StoreKind kind, std::string_view key) {
  switch (kind) {
    case StoreKind::kTable:
    case StoreKind::kKeyValue:
    case StoreKind::kHeldKeys:
    case StoreKind::kHeldRecords:
      break;
    case StoreKind::kWindow:
      return TimeLast(key) + std::string(kSequence, '\0');
    case StoreKind::kSession:
    case StoreKind::kJoin:
      return std::string(key.substr(kNumber));
  }
  return std::string(key);
}

std::optional<std::string> FromChangelogKey(StoreKind kind, std::string_view key) {
  switch (kind) {
    case StoreKind::kTable:
    case StoreKind::kKeyValue:
    case StoreKind::kHeldKeys:
      break;
    case StoreKind::kHeldRecords:
      if (key.size() < kSequence) return std::nullopt;
      break;
    case StoreKind::kWindow:
      return TimeFirst(key, kSequence);
    case StoreKind::kSession:
      return HasSessionTimes(key) ? WithSize(key, 2 * kNumber) : std::nullopt;
    case StoreKind::kJoin:
      return WithSize(key, kNumber + kSequence);
  }
  return std::string(key);
}

std::string ToTableKey(StoreKind kind, std::string_view key) {
  return kind == StoreKind::kWindow ? TimeLast(key) : ToChangelogKey(kind, key);
}

std::optional<std::string> FromTableKey(StoreKind kind, std::string_view key) {
  return kind == StoreKind::kWindow ? TimeFirst(key, 0) : FromChangelogKey(kind, key);
}

}  // namespace eventlog::inline v1::streams_internal
