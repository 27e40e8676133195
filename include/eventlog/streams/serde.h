// Serialization of keys and values. Numbers and strings are encoded as by Kafka's own Serdes, so
// Java applications can read the same topics.
#pragma once

#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace eventlog::inline v1 {

// Specialize this for your own types if MembersSerde does not fit:
//   static void Serialize(const T& value, std::string* out);  // appends to `out`
//   static absl::StatusOr<T> Deserialize(std::string_view bytes);
// Serdes are provided for std::string, bool, int32_t, int64_t, float, double, and protobuf
// messages.
template <typename T>
struct Serde;

// A type that has a Serde.
template <typename T>
concept Serializable = requires(const T& value, std::string* out, std::string_view bytes) {
  { Serde<T>::Serialize(value, out) } -> std::same_as<void>;
  { Serde<T>::Deserialize(bytes) } -> std::same_as<absl::StatusOr<T>>;
};

// Serializes a value, for example to append it to an application's input topic.
template <Serializable T>
[[nodiscard]] std::string ToBytes(const T& value) {
  std::string bytes;
  Serde<T>::Serialize(value, &bytes);
  return bytes;
}

template <>
struct Serde<std::string> {
  static void Serialize(const std::string& value, std::string* out) { out->append(value); }
  static absl::StatusOr<std::string> Deserialize(std::string_view bytes) {
    return std::string(bytes);
  }
};

namespace streams_internal {

absl::Status NumberError(std::size_t expected, std::size_t found);

template <std::size_t kSize>
struct UnsignedType;
template <>
struct UnsignedType<1> {
  using type = uint8_t;
};
template <>
struct UnsignedType<4> {
  using type = uint32_t;
};
template <>
struct UnsignedType<8> {
  using type = uint64_t;
};

}  // namespace streams_internal

// Numbers are big-endian and fixed-width.
template <typename T>
requires std::same_as<T, bool> || std::same_as<T, int32_t> || std::same_as<T, int64_t> ||
    std::same_as<T, float> || std::same_as<T, double>
struct Serde<T> {
  using Bits = typename streams_internal::UnsignedType<sizeof(T)>::type;

  static void Serialize(const T& value, std::string* out) {
    const auto bits = std::bit_cast<Bits>(value);
    char bytes[sizeof(T)];
    for (std::size_t i = 0; i < sizeof(T); ++i) {
      bytes[i] = static_cast<char>(bits >> (8 * (sizeof(T) - 1 - i)));
    }
    out->append(bytes, sizeof(T));
  }
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    if (bytes.size() != sizeof(T)) return streams_internal::NumberError(sizeof(T), bytes.size());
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

namespace streams_internal {

template <typename T>
struct MemberPointer;
template <typename C, typename M>
struct MemberPointer<M C::*> {
  using Class = C;
  using Member = M;
};

void AppendMember(std::string_view bytes, std::string* out);
// Consumes the next member from `bytes`. Returns nullopt if there are no more.
absl::StatusOr<std::optional<std::string_view>> TakeMember(std::string_view* bytes);

}  // namespace streams_internal

// Defines the Serde of a struct from its members, in one line:
//   template <>
//   struct eventlog::Serde<Order> : eventlog::MembersSerde<&Order::customer, &Order::cents> {};
// Add new members at the end. In records that lack them they keep their default values, and
// applications that do not know them skip them, so both versions can use the same topic.
template <auto kFirst, auto... kRest>
struct MembersSerde {
  using T = typename streams_internal::MemberPointer<decltype(kFirst)>::Class;  // the struct

  // As in Serde.
  static void Serialize(const T& value, std::string* out) {
    std::string member;
    const auto append = [&](const auto& field) {
      member.clear();
      Serde<std::remove_cvref_t<decltype(field)>>::Serialize(field, &member);
      streams_internal::AppendMember(member, out);
    };
    append(value.*kFirst);
    (append(value.*kRest), ...);
  }
  // As in Serde.
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    T value{};
    absl::Status status;
    const auto take = [&](auto* field) {
      if (!status.ok()) return;
      auto member = streams_internal::TakeMember(&bytes);
      if (!member.ok()) {
        status = std::move(member).status();
      } else if (member->has_value()) {
        auto parsed = Serde<std::remove_cvref_t<decltype(*field)>>::Deserialize(**member);
        if (parsed.ok()) {
          *field = *std::move(parsed);
        } else {
          status = std::move(parsed).status();
        }
      }
    };
    take(&(value.*kFirst));
    (take(&(value.*kRest)), ...);
    if (!status.ok()) return status;
    return value;
  }
};

}  // namespace eventlog::inline v1
