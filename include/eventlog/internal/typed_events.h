// The implementation of aggregates.h.
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "eventlog/event_store.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1::event_store_internal {

template <typename E>
constexpr int32_t SchemaVersionOf() {
  if constexpr (requires { E::kVersion; }) {
    return E::kVersion;
  } else {
    return 1;
  }
}

template <typename E>
concept HasPrevious = requires {
  typename E::Previous;
};

// Returns how many of E and its previous versions have this type and version.
template <typename E>
constexpr int CountSchema(std::string_view type, int32_t version) {
  const int own = type == E::kType && version == SchemaVersionOf<E>() ? 1 : 0;
  if constexpr (HasPrevious<E>) {
    return own + CountSchema<typename E::Previous>(type, version);
  } else {
    return own;
  }
}

template <typename E, typename... All>
constexpr bool HasUniqueSchemas() {
  if constexpr (HasPrevious<E>) {
    if (!HasUniqueSchemas<typename E::Previous, All...>()) return false;
  }
  return (CountSchema<All>(E::kType, SchemaVersionOf<E>()) + ...) == 1;
}

// Requires that CountSchema<E>(type, version) is 1.
template <typename E>
absl::StatusOr<E> DecodeSchema(std::string_view type, int32_t version, std::string_view data) {
  if constexpr (HasPrevious<E>) {
    if (type != E::kType || version != SchemaVersionOf<E>()) {
      auto previous = DecodeSchema<typename E::Previous>(type, version, data);
      if (!previous.ok()) return std::move(previous).status();
      return E::Upcast(*std::move(previous));
    }
  }
  if constexpr (Serializable<E>) {
    return SerdeFor<E>::Deserialize(data);
  } else {
    static_assert(std::is_empty_v<E>, "the event has no Serde");
    return E();
  }
}

// Returns the error of DecodeEvent. An OK `why` means that the type or its version is unknown.
absl::Status DecodeError(const EventView& event, const absl::Status& why);

template <typename E>
struct Decoder {
  static absl::StatusOr<E> Decode(const EventView& event) {
    auto decoded = Decoder<std::variant<E>>::Decode(event);
    if (!decoded.ok()) return std::move(decoded).status();
    return std::get<0>(*std::move(decoded));
  }
};

template <typename... Es>
struct Decoder<std::variant<Es...>> {
  static_assert((HasUniqueSchemas<Es, Es...>() && ...),
                "two events have the same kType and kVersion");

  static absl::StatusOr<std::variant<Es...>> Decode(const EventView& event) {
    return DecodeAny<Es...>(event, event.type(), event.schema_version());
  }

  template <typename E, typename... Rest>
  static absl::StatusOr<std::variant<Es...>> DecodeAny(const EventView& event,
                                                       std::string_view type, int32_t version) {
    if (CountSchema<E>(type, version) > 0) {
      absl::StatusOr<E> decoded = DecodeSchema<E>(type, version, event.data());
      if (!decoded.ok()) return DecodeError(event, decoded.status());
      return std::variant<Es...>(std::in_place_type<E>, *std::move(decoded));
    }
    if constexpr (sizeof...(Rest) > 0) {
      return DecodeAny<Rest...>(event, type, version);
    } else {
      return DecodeError(event, absl::OkStatus());
    }
  }
};

template <typename E>
constexpr bool HasType(std::string_view type) {
  if constexpr (HasPrevious<E>) {
    if (HasType<typename E::Previous>(type)) return true;
  }
  return type == E::kType;
}

// Whether an alternative of the variant, or one of its previous versions, has this type.
template <typename... Es>
constexpr bool KnowsType(const std::variant<Es...>* /*variant*/, std::string_view type) {
  return (HasType<Es>(type) || ...);
}

absl::Status VerificationError(std::string_view type, bool is_comparable);

// Implements AggregateOptions::verify_events.
template <typename... Es>
absl::Status Verify(const std::variant<Es...>& event, const NewEvent& encoded) {
  const auto verify = [&encoded]<typename E>(const E& original) {
    if constexpr (std::equality_comparable<E> && Serializable<E>) {
      const absl::StatusOr<E> decoded = SerdeFor<E>::Deserialize(encoded.data);
      if (decoded.ok() && *decoded == original) return absl::OkStatus();
    }
    return std::is_empty_v<E> ? absl::OkStatus()
                              : VerificationError(E::kType, std::equality_comparable<E>);
  };
  return std::visit(verify, event);
}

// Fails with Aborted (kConflict) unless `expected` is `version` or kAnyVersion.
absl::Status CheckStreamVersion(std::string_view stream, int64_t version, int64_t expected);

}  // namespace eventlog::inline v1::event_store_internal
