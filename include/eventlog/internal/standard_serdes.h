// The encodings of standard types. They are not specializations of Serde, because applications may
// have their own for the same types, or may define the primary template.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/internal/struct_members.h"

namespace eventlog::inline v1 {

template <typename T>
struct Serde;

namespace serde_internal {

template <typename T>
struct Standard {};

template <typename T>
concept IsDefined = requires { sizeof(Serde<T>); };
template <typename T>
using Chosen = std::conditional_t<IsDefined<T>, Serde<T>, Standard<T>>;

template <typename T>
concept HasSerde = requires(const T& value, std::string* out, std::string_view bytes) {
  { Chosen<T>::Serialize(value, out) } -> std::same_as<void>;
  { Chosen<T>::Deserialize(bytes) } -> std::same_as<absl::StatusOr<T>>;
};

// The most derived of the classes of these member pointers.
template <typename... Pointers>
struct ClassOf;
template <typename C, typename M>
struct ClassOf<M C::*> : std::type_identity<C> {};
template <typename C, typename M, typename D, typename N, typename... Rest>
struct ClassOf<M C::*, N D::*, Rest...>
    : ClassOf<std::conditional_t<std::is_convertible_v<D*, C*>, N D::*, M C::*>, Rest...> {};

absl::Status NumberError(std::size_t expected, std::size_t found);
absl::Status Malformed(std::string_view what, std::string_view why);
// Appends the bytes, preceded by their length.
void AppendMember(std::string_view bytes, std::string* out);
// Consumes the next member from `bytes`. Returns nullopt if there are no more.
absl::StatusOr<std::optional<std::string_view>> TakeMember(std::string_view* bytes);

template <typename T>
void AppendValue(const T& value, std::string* out) {
  std::string member;
  Chosen<T>::Serialize(value, &member);
  AppendMember(member, out);
}

// Consumes the next member, which must exist.
template <typename T>
absl::Status TakeValue(std::string_view* bytes, T* value) {
  auto member = TakeMember(bytes);
  if (!member.ok()) return std::move(member).status();
  if (!member->has_value()) return Malformed("a tuple", "an element is missing");
  auto parsed = Chosen<T>::Deserialize(**member);
  if (!parsed.ok()) return std::move(parsed).status();
  *value = *std::move(parsed);
  return absl::OkStatus();
}

// Deserializes a From, and returns the T that `convert` makes of it.
template <typename T, typename From, typename Convert>
absl::StatusOr<T> DeserializeAs(std::string_view bytes, Convert convert) {
  absl::StatusOr<From> from = Chosen<From>::Deserialize(bytes);
  if (!from.ok()) return std::move(from).status();
  absl::StatusOr<T> converted;  // no in_place tag suits every supported version of Abseil
  converted.emplace(convert(*std::move(from)));
  return converted;
}

template <typename T>
struct Number {
  using Bits = std::tuple_element_t<std::countr_zero(sizeof(T)),
                                    std::tuple<uint8_t, uint16_t, uint32_t, uint64_t>>;

  static void Serialize(const T& value, std::string* out) {
    const auto bits = std::bit_cast<Bits>(value);
    char bytes[sizeof(T)];
    for (std::size_t i = 0; i < sizeof(T); ++i) {
      bytes[i] = static_cast<char>(bits >> (8 * (sizeof(T) - 1 - i)));
    }
    out->append(bytes, sizeof(T));
  }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    if (bytes.size() != sizeof(T)) return NumberError(sizeof(T), bytes.size());
    Bits bits = 0;
    for (const char byte : bytes) {
      bits = static_cast<Bits>(uint64_t{bits} << 8 | static_cast<unsigned char>(byte));
    }
    if constexpr (std::same_as<T, bool>) {
      return bits != 0;
    } else {
      return std::bit_cast<T>(bits);
    }
  }
};

template <auto... kPointers>
struct MemberList {};

// Implements MembersSerde.
template <typename Stored, auto... kOmitted>
struct MemberwiseSerde;
template <auto... kStored, auto... kOmitted>
struct MemberwiseSerde<MemberList<kStored...>, kOmitted...> {
  using Members = MemberList<kStored...>;
  using T = typename ClassOf<decltype(kStored)..., decltype(kOmitted)...>::type;

  static void Serialize(const T& value, std::string* out) {
    // Not at class scope, where T may be incomplete.
    static_assert(
        kListsAllMembers<kStored..., kOmitted...>,
        "MembersSerde lacks a member, which would not be stored: add it at the end of the "
        "list, or declare it with MembersSerde<...>::Omitting<&T::member>");
    (AppendValue(value.*kStored, out), ...);
  }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    T value{};
    absl::Status status;
    const auto take = [&](auto* field) {
      if (status.ok() && !bytes.empty()) status = TakeValue(&bytes, field);
    };
    (take(&(value.*kStored)), ...);
    if (!status.ok()) return status;
    return value;
  }
};

template <typename T>
concept NamesSerde = requires {
  // The result has another type if the Serde is inherited from a base class.
  requires std::same_as<decltype(T::Serde::Deserialize(std::string_view())), absl::StatusOr<T>>;
};
template <NamesSerde T>
struct Standard<T> : T::Serde {};

template <typename T>
concept Integer = sizeof(T) <= sizeof(uint64_t) && (std::is_integral_v<T> || std::is_enum_v<T>);
template <Integer T>
struct Standard<T> : Number<T> {};

template <>
struct Standard<absl::Duration> {
  static void Serialize(const absl::Duration& value, std::string* out);
  static absl::StatusOr<absl::Duration> Deserialize(std::string_view bytes);
};

template <>
struct Standard<absl::Time> {
  static void Serialize(const absl::Time& value, std::string* out);
  static absl::StatusOr<absl::Time> Deserialize(std::string_view bytes);
};

template <HasSerde Rep, typename Period>
struct Standard<std::chrono::duration<Rep, Period>> {
  using T = std::chrono::duration<Rep, Period>;
  static void Serialize(const T& value, std::string* out) {
    Chosen<Rep>::Serialize(value.count(), out);
  }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    return DeserializeAs<T, Rep>(bytes, [](Rep count) { return T(count); });
  }
};

template <HasSerde Duration>
struct Standard<std::chrono::sys_time<Duration>> {
  using T = std::chrono::sys_time<Duration>;
  static void Serialize(const T& value, std::string* out) {
    Chosen<Duration>::Serialize(value.time_since_epoch(), out);
  }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    return DeserializeAs<T, Duration>(bytes, [](Duration since_epoch) { return T(since_epoch); });
  }
};

template <HasSerde V>
struct Standard<std::optional<V>> {
  using T = std::optional<V>;
  static void Serialize(const T& value, std::string* out) {
    out->push_back(value.has_value() ? '\1' : '\0');
    if (value.has_value()) Chosen<V>::Serialize(*value, out);
  }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    if (bytes.size() == 1 && bytes[0] == '\0') return T();
    if (!bytes.starts_with('\1')) return Malformed("an optional", "its flag is invalid");
    return DeserializeAs<T, V>(bytes.substr(1), [](V v) { return T(std::in_place, std::move(v)); });
  }
};

template <>
struct Standard<std::monostate> {
  static void Serialize(const std::monostate& /*value*/, std::string* /*out*/) {}
  static absl::StatusOr<std::monostate> Deserialize(std::string_view /*bytes*/) {
    return std::monostate();
  }
};

template <HasSerde... Vs>
struct Standard<std::variant<Vs...>> {
  static_assert(sizeof...(Vs) <= 256);
  using T = std::variant<Vs...>;
  static void Serialize(const T& value, std::string* out) {
    out->push_back(static_cast<char>(value.index()));
    std::visit([out]<typename V>(const V& held) { Chosen<V>::Serialize(held, out); }, value);
  }
  template <std::size_t kIndex = 0>
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    if constexpr (kIndex == sizeof...(Vs)) {
      return Malformed("a variant", "its index is unknown");
    } else {
      if (!bytes.starts_with(static_cast<char>(kIndex))) return Deserialize<kIndex + 1>(bytes);
      return DeserializeAs<T, std::variant_alternative_t<kIndex, T>>(
          bytes.substr(1), [](auto v) { return T(std::in_place_index<kIndex>, std::move(v)); });
    }
  }
};

template <typename T>
struct Tuple {
  static void Serialize(const T& value, std::string* out) {
    std::apply([out](const auto&... elements) { (AppendValue(elements, out), ...); }, value);
  }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    T value{};
    absl::Status status;
    std::apply([&](auto&... elements) { (status.Update(TakeValue(&bytes, &elements)), ...); },
               value);
    if (!status.ok()) return status;
    if (!bytes.empty()) return Malformed("a tuple", "it has too many elements");
    return value;
  }
};
template <HasSerde A, HasSerde B>
struct Standard<std::pair<A, B>> : Tuple<std::pair<A, B>> {};
template <HasSerde... Vs>
struct Standard<std::tuple<Vs...>> : Tuple<std::tuple<Vs...>> {};
template <HasSerde V, std::size_t kSize>
struct Standard<std::array<V, kSize>> : Tuple<std::array<V, kSize>> {};

template <typename V>
struct Mutable : std::type_identity<V> {};
template <typename K, typename V>
struct Mutable<std::pair<const K, V>> : std::type_identity<std::pair<K, V>> {};

template <typename T>
concept Container = !NamesSerde<T> && requires(T container, typename T::value_type element) {
  requires !std::same_as<typename T::value_type, T>;  // such as a JSON value
  container.insert(container.end(), std::move(element));
  requires HasSerde<typename Mutable<typename T::value_type>::type>;
};
template <Container T>
struct Standard<T> {
  using Element = typename Mutable<typename T::value_type>::type;
  static constexpr bool kHasBytes = std::same_as<Element, char> || std::same_as<Element, uint8_t> ||
                                    std::same_as<Element, std::byte>;

  static void AppendElement(const Element& element, std::string* out) {
    if constexpr (kHasBytes) {
      out->push_back(static_cast<char>(element));
    } else {
      AppendValue(element, out);
    }
  }
  static void Serialize(const T& value, std::string* out) {
    if constexpr (requires { typename T::hasher; }) {  // equal keys must have equal bytes
      std::vector<std::string> sorted;
      for (const auto& element : value) AppendElement(element, &sorted.emplace_back());
      std::sort(sorted.begin(), sorted.end());
      for (const std::string& bytes : sorted) out->append(bytes);
    } else {
      for (const auto& element : value) AppendElement(element, out);
    }
  }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    T value;
    while (!bytes.empty()) {
      Element element{};
      if constexpr (kHasBytes) {
        element = static_cast<Element>(bytes.front());
        bytes.remove_prefix(1);
      } else if (absl::Status taken = TakeValue(&bytes, &element); !taken.ok()) {
        return taken;
      }
      value.insert(value.end(), std::move(element));
    }
    return value;
  }
};

}  // namespace serde_internal
}  // namespace eventlog::inline v1
