// Serialization of keys, values, events and snapshots. Numbers and strings are encoded as by
// Kafka's own Serdes, so Java applications can read the same topics. All functions are thread-safe
// and do not block. Deserialize returns InvalidArgument for malformed bytes.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/internal/standard_serdes.h"

namespace eventlog::inline v1 {

// Specialize this for your own types if MembersSerde does not fit:
//   static void Serialize(const T& value, std::string* out);  // appends to `out`
//   static absl::StatusOr<T> Deserialize(std::string_view bytes);
// It is defined for std::string, bool, int32_t, int64_t, float, double and protobuf messages.
// A specialization overrides the default encoding of any type but the first six. Define it in the
// header that declares T, so that every source file uses the same encoding.
template <typename T>
struct Serde;

// The Serde that the library uses for T: Serde<T> if that is defined, and otherwise T::Serde or a
// default. There are defaults for integers, enums, the times and durations of Abseil and
// std::chrono, and for optionals, variants, pairs, tuples, arrays, sequences, sets and maps of
// serializable types. The encodings are:
// - std::string, and a sequence or set of char, uint8_t or std::byte: the bytes.
// - Integers, enums, bool, float and double: big-endian, with the size of the type.
// - Protobuf messages: the wire format.
// - absl::Duration, and absl::Time since 1970: seconds as int64_t, then whole nanoseconds of the
//   same sign as int32_t. The minimum and maximum of int64_t represent infinite values.
// - std::chrono::duration and std::chrono::sys_time: the tick count.
// - std::optional: the byte 0, or the byte 1 and the value.
// - std::variant: the index as one byte, then the value. std::monostate is empty.
// - MembersSerde, std::pair, std::tuple, std::array, other sequences and sets: each element,
//   preceded by its size as int32_t.
// - Maps: a sequence of pairs.
//
// The elements of an unordered container are sorted by their encodings, so equal containers have
// equal bytes.
template <typename T>
using SerdeFor = serde_internal::Chosen<T>;

// A type that has a Serde.
template <typename T>
concept Serializable = serde_internal::HasSerde<T>;

// Serializes a value, for example to append it to an application's input topic.
template <Serializable T>
[[nodiscard]] std::string ToBytes(const T& value) {
  std::string bytes;
  SerdeFor<T>::Serialize(value, &bytes);
  return bytes;
}

template <>
struct Serde<std::string> {
  static void Serialize(const std::string& value, std::string* out) { out->append(value); }
  static absl::StatusOr<std::string> Deserialize(std::string_view bytes) {
    return std::string(bytes);
  }
};

// Numbers are big-endian and fixed-width.
template <typename T>
  requires std::same_as<T, bool> || std::same_as<T, int32_t> || std::same_as<T, int64_t> ||
           std::same_as<T, float> || std::same_as<T, double>
struct Serde<T> : serde_internal::Number<T> {};

// Protobuf messages.
template <typename T>
  requires requires(const T& message, T* parsed, std::string* out) {
    message.AppendToString(out);
    parsed->ParseFromArray(out->data(), 0);
  }
struct Serde<T> {
  static void Serialize(const T& value, std::string* out) { value.AppendToString(out); }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    T message;
    if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      return absl::InvalidArgumentError(
          "cannot parse the bytes as a protobuf message of the expected type");
    }
    return message;
  }
};

// Defines the Serde of a struct from its members, in one line:
//   template <>
//   struct eventlog::Serde<Order> : eventlog::MembersSerde<&Order::customer, &Order::cents> {};
// or inside the struct, after its members:
//   using Serde = eventlog::MembersSerde<&Order::customer, &Order::cents>;
// Add new members at the end. In records that lack them they keep their default values, and
// applications that do not know them skip them, so both versions can use the same topic.
// If the struct is an aggregate, code that serializes it does not compile while a member is
// missing.
template <auto kFirst, auto... kRest>
struct MembersSerde
    : serde_internal::MemberwiseSerde<serde_internal::MemberList<kFirst, kRest...>> {
  // Declares the members that are not stored, and so are read with their default values:
  //   using Serde = eventlog::MembersSerde<&Order::cents>::Omitting<&Order::cached_total>;
  template <auto... kOmitted>
  using Omitting =
      serde_internal::MemberwiseSerde<serde_internal::MemberList<kFirst, kRest...>, kOmitted...>;
};

}  // namespace eventlog::inline v1
