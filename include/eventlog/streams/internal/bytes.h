// Converts optional values between the application's types and bytes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "eventlog/serde.h"
#include "eventlog/streams/internal/store.h"

namespace eventlog::inline v1::streams_internal {

template <typename T>
const T* PointerTo(const std::optional<T>& value) {
  return value.has_value() ? &*value : nullptr;
}

// Serializes the key or a value of an Item.
template <typename T>
std::optional<std::string> BytesOf(const void* value) {
  if (value == nullptr) return std::nullopt;
  return ToBytes(*static_cast<const T*>(value));
}

template <typename T>
absl::StatusOr<std::optional<T>> Parse(std::optional<std::string_view> bytes) {
  if (!bytes.has_value()) return std::optional<T>();
  auto value = SerdeFor<T>::Deserialize(*bytes);
  if (!value.ok()) return std::move(value).status();
  return std::optional<T>(*std::move(value));
}

// A value loaded from a store, with its timestamp. Empty if the store has no such entry.
template <typename V>
struct Loaded {
  std::optional<V> value = {};
  int64_t timestamp = -1;
  const V* pointer() const { return PointerTo(value); }
};

template <typename V>
absl::StatusOr<Loaded<V>> Load(const StoredValue* stored) {
  if (stored == nullptr) return Loaded<V>();
  auto value = SerdeFor<V>::Deserialize(stored->bytes);
  if (!value.ok()) return std::move(value).status();
  return Loaded<V>{*std::move(value), stored->timestamp};
}

// Like Load, without the timestamp.
template <typename V>
absl::StatusOr<std::optional<V>> LoadValue(const StoredValue* stored) {
  return stored == nullptr ? std::optional<V>() : Parse<V>(stored->bytes);
}

}  // namespace eventlog::inline v1::streams_internal
