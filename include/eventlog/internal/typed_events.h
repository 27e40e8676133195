// The implementation of aggregates.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "eventlog/event_store.h"
#include "eventlog/internal/round_trip.h"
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
concept HasPrevious = requires { typename E::Previous; };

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

// These return the error of a decoder. An OK `why` means that the type or its version is unknown.
absl::Status DecodeError(const EventView& event, const absl::Status& why);
absl::Status DecodeError(const NewEvent& event, const absl::Status& why);

struct EventData {
  std::string_view type;
  int32_t schema_version;
  std::string_view data;
};
inline EventData DataIn(const EventView& event) {
  return {event.type(), event.schema_version(), event.data()};
}
inline EventData DataIn(const NewEvent& event) {
  return {event.type, event.schema_version, event.data};
}

// A Source is an EventView or a NewEvent.
template <typename E>
struct Decoder {
  template <typename Source>
  static absl::StatusOr<E> Decode(const Source& event) {
    auto decoded = Decoder<std::variant<E>>::Decode(event);
    if (!decoded.ok()) return std::move(decoded).status();
    return std::get<0>(*std::move(decoded));
  }
};

template <typename... Es>
struct Decoder<std::variant<Es...>> {
  static_assert((HasUniqueSchemas<Es, Es...>() && ...),
                "two events have the same kType and kVersion");

  template <typename Source>
  static absl::StatusOr<std::variant<Es...>> Decode(const Source& event) {
    return DecodeAny<Source, Es...>(event, DataIn(event));
  }

  template <typename Source, typename E, typename... Rest>
  static absl::StatusOr<std::variant<Es...>> DecodeAny(const Source& event, const EventData& in) {
    if (CountSchema<E>(in.type, in.schema_version) > 0) {
      absl::StatusOr<E> decoded = DecodeSchema<E>(in.type, in.schema_version, in.data);
      if (!decoded.ok()) return DecodeError(event, decoded.status());
      return std::variant<Es...>(std::in_place_type<E>, *std::move(decoded));
    }
    if constexpr (sizeof...(Rest) > 0) {
      return DecodeAny<Source, Rest...>(event, in);
    } else {
      return DecodeError(event, absl::OkStatus());
    }
  }
};

template <typename Source, typename State>
absl::Status DecodeAndApply(const Source& event, State* state) {
  auto decoded = Decoder<typename State::Event>::Decode(event);
  if (!decoded.ok()) return std::move(decoded).status();
  std::visit([state](auto& held) { state->Apply(std::move(held)); }, *decoded);
  return absl::OkStatus();
}

template <typename E>
void AddFormerTypes(std::vector<std::string>* types) {
  if constexpr (HasPrevious<E>) {
    if (std::string_view(E::Previous::kType) != E::kType) types->emplace_back(E::Previous::kType);
    AddFormerTypes<typename E::Previous>(types);
  }
}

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

absl::Status DifferenceError(const NewEvent& event);

// Returns the NewEvent::encoding_error of an event.
template <Serializable E>
absl::Status Verify(const E& original, const NewEvent& encoded) {
  const absl::StatusOr<E> decoded = SerdeFor<E>::Deserialize(encoded.data);
  if (!decoded.ok()) return DecodeError(encoded, decoded.status());
  return serde_internal::IsReadAsWritten(original, *decoded) ? absl::OkStatus()
                                                             : DifferenceError(encoded);
}

// Fails with Aborted (kConflict) unless `expected` is `version` or kAnyVersion.
absl::Status CheckStreamVersion(std::string_view stream, int64_t version, int64_t expected);

}  // namespace eventlog::inline v1::event_store_internal
