// How operators call the application's functions.
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "eventlog/serde.h"
#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1::streams_internal {

// The owning type in which a stream keeps a result: text is copied. In some builds of Abseil,
// absl::string_view is a distinct type.
template <typename T>
struct OwnedType {
  using type = std::remove_cvref_t<T>;
};
template <typename T>
  requires(std::convertible_to<T, std::string_view> || std::same_as<T, absl::string_view>) &&
          (!std::same_as<std::remove_cvref_t<T>, std::string>)
struct OwnedType<T> {
  using type = std::string;
};
template <typename T>
struct OwnedType<absl::StatusOr<T>> : OwnedType<T> {};
template <typename T>
using Owned = typename OwnedType<std::remove_cvref_t<T>>::type;

// The result type with any StatusOr removed.
template <typename T>
struct PlainType {
  using type = std::remove_cvref_t<T>;
};
template <typename T>
struct PlainType<absl::StatusOr<T>> : PlainType<T> {};
template <typename T>
using Plain = typename PlainType<std::remove_cvref_t<T>>::type;

// The parameter types of a function. Empty if it is a template or is overloaded.
template <typename F>
struct ParametersOf {
  using type = std::tuple<>;
};
template <typename F>
  requires requires { typename std::type_identity<decltype(&F::operator())>; }
struct ParametersOf<F> : ParametersOf<decltype(&F::operator())> {};
template <typename R, typename... P>
struct ParametersOf<R (*)(P...)> {
  using type = std::tuple<std::remove_cvref_t<P>...>;
};
template <typename R, typename... P>
struct ParametersOf<R (*)(P...) noexcept> : ParametersOf<R (*)(P...)> {};
template <typename C, typename R, typename... P>
struct ParametersOf<R (C::*)(P...) const> : ParametersOf<R (*)(P...)> {};
template <typename C, typename R, typename... P>
struct ParametersOf<R (C::*)(P...) const noexcept> : ParametersOf<R (*)(P...)> {};

// Converts to T and to no other type.
template <typename T>
struct ConvertsOnlyTo {
  template <std::same_as<T> Target>
  operator Target() const;  // NOLINT(google-explicit-constructor)
};

// Finds out by overload resolution how a function declares the record's value. `Before` and `After`
// are tuples of the types of the other arguments.
template <typename F, typename Before, typename After>
struct ValueParameter;
template <typename F, typename... Before, typename... After>
struct ValueParameter<F, std::tuple<Before...>, std::tuple<After...>> {
  // An `auto` parameter cannot be deduced from braces, so this never instantiates the body of a
  // generic lambda with T, which could be a compile error.
  template <typename T>
  static constexpr bool kAcceptsBraced = requires(const F& f, Before... before, After... after) {
    f(before..., {std::declval<T>()}, after...);
  };
  // Operators derive their types from a call with a V, so both calls must have one result type.
  template <typename V>
  static constexpr bool kAcceptsOptional =
      requires(const F& f, const std::optional<V>& value, Before... before, After... after) {
        {
          f(before..., value, after...)
        } -> std::same_as<std::invoke_result_t<const F&, Before..., const V&, After...>>;
      };

  template <typename V>
  static constexpr bool IsOptional() {
    struct Unrelated {};
    using Parameters = typename ParametersOf<F>::type;
    if constexpr (sizeof...(Before) < std::tuple_size_v<Parameters>) {
      return std::same_as<std::tuple_element_t<sizeof...(Before), Parameters>, std::optional<V>>;
    } else if constexpr (kAcceptsBraced<std::nullopt_t> && kAcceptsBraced<ConvertsOnlyTo<V>> &&
                         !kAcceptsBraced<Unrelated>) {
      return kAcceptsOptional<V>;
    } else {
      return false;
    }
  }
};

// Whether a function takes the record's value as a std::optional. If so, it is also called for
// tombstones.
template <typename F, typename V, typename Before, typename After = std::tuple<>>
inline constexpr bool kTakesDeletionsBetween =
    ValueParameter<F, Before, After>::template IsOptional<V>();

template <typename F, typename K, typename V>
concept TakesValue = std::invocable<const F&, const V&>;

// Most functions take the value, or the key and the value.
template <typename F, typename K, typename V>
inline constexpr bool kTakesDeletions = kTakesDeletionsBetween<
    F, V, std::conditional_t<TakesValue<F, K, V>, std::tuple<>, std::tuple<const K&>>>;

// Whether a nullopt that such a function returns is a tombstone. The std::optional that a generic
// lambda returns is an ordinary value, and applications depend on that type of the output stream.
template <typename F, typename K, typename V>
inline constexpr bool kReturnsDeletions =
    (std::tuple_size_v<typename ParametersOf<F>::type> != 0 && kTakesDeletions<F, K, V>);

// Whether the item is a tombstone that `F` is not called for.
template <typename F, typename K, typename V>
bool IsNotFor(const Item& item) {
  return item.value == nullptr && !kTakesDeletions<F, K, V>;
}

// Returns the item's value in the form that the function takes.
template <bool kIsOptional, typename V>
decltype(auto) ValueOf(const Item& item) {
  const V* const value = static_cast<const V*>(item.value);
  if constexpr (kIsOptional) {
    return value == nullptr ? std::optional<V>() : std::optional<V>(*value);
  } else {
    return (*value);
  }
}

// The value in a result of type T. With `kHasDeletions`, nullopt is a tombstone.
template <typename T, bool kHasDeletions>
struct ResultValue {
  using Type = Owned<T>;  // the value type of the output stream
  using Kept = Type;
  static const void* Pointer(const Kept& kept) { return &kept; }
};
template <typename T>
struct ResultValue<std::optional<T>, true> {
  using Type = Owned<T>;
  using Kept = std::optional<Type>;
  static const void* Pointer(const Kept& kept) { return kept.has_value() ? &*kept : nullptr; }
};

template <typename F, typename K, typename V>
concept TakesKeyAndValue = std::invocable<const F&, const K&, const V&>;
template <typename F, typename K, typename V>
concept StreamFunction = TakesValue<F, K, V> || TakesKeyAndValue<F, K, V>;

// Rejects a function with any other signature, with one compile error instead of many.
template <typename F, typename K, typename V>
constexpr bool CheckFunction() {
  static_assert(StreamFunction<F, K, V>,
                "this function must take (const V&) or (const K&, const V&) of its stream, and be "
                "callable when const: it runs on several threads, so keep state in a store");
  return StreamFunction<F, K, V>;
}

template <typename F, typename K, typename V>
struct ResultOf {
  using type = void;
};
template <typename F, typename K, typename V>
  requires TakesValue<F, K, V>
struct ResultOf<F, K, V> {
  using type = std::invoke_result_t<const F&, const V&>;
};
template <typename F, typename K, typename V>
  requires(!TakesValue<F, K, V>) && TakesKeyAndValue<F, K, V>
struct ResultOf<F, K, V> {
  using type = std::invoke_result_t<const F&, const K&, const V&>;
};

absl::Status NoKeyError();
// Returns an error that attributes unparsable bytes to the global table instead of the record.
absl::Status GlobalValueError(const absl::Status& why);

template <typename T, typename R>
absl::StatusOr<T> AsOwned(R&& result) {
  return absl::StatusOr<T>(T(std::forward<R>(result)));
}
template <typename T, typename R>
absl::StatusOr<T> AsOwned(absl::StatusOr<R>&& result) {
  if (!result.ok()) return std::move(result).status();
  return absl::StatusOr<T>(T(*std::move(result)));
}

// Calls `f` with the value, or with the key and the value, and returns its result as a T, which may
// point into `value`.
template <typename T, typename K, typename V, typename F, typename Value>
absl::StatusOr<T> CallOn(const F& f, const Item& item, const Value& value) {
  if constexpr (TakesValue<F, K, V>) {
    return AsOwned<T>(f(value));
  } else {
    if (item.key == nullptr) return NoKeyError();
    return AsOwned<T>(f(*static_cast<const K*>(item.key), value));
  }
}
template <typename T, typename K, typename V, typename F>
absl::StatusOr<T> Call(const F& f, const Item& item) {
  return CallOn<T, K, V>(f, item, ValueOf<kTakesDeletions<F, K, V>, V>(item));
}

// For functions with one more argument: the aggregate so far, or the other side of a join.
template <typename F, typename K, typename V, typename Other>
concept TakesOther = std::invocable<const F&, const V&, Other> ||
                     std::invocable<const F&, const K&, const V&, Other>;

template <typename F, typename K, typename V, typename Other>
struct ResultWith {
  using type = void;
};
template <typename F, typename K, typename V, typename Other>
  requires std::invocable<const F&, const V&, Other>
struct ResultWith<F, K, V, Other> {
  using type = std::invoke_result_t<const F&, const V&, Other>;
};
template <typename F, typename K, typename V, typename Other>
  requires(!std::invocable<const F&, const V&, Other>) &&
          std::invocable<const F&, const K&, const V&, Other>
struct ResultWith<F, K, V, Other> {
  using type = std::invoke_result_t<const F&, const K&, const V&, Other>;
};

template <typename T, typename K, typename V, typename F, typename Other>
absl::StatusOr<T> CallWith(const F& f, const Item& item, Other&& other) {
  const V& value = *static_cast<const V*>(item.value);
  if constexpr (std::invocable<const F&, const V&, Other&&>) {
    return AsOwned<T>(f(value, std::forward<Other>(other)));
  } else {
    if (item.key == nullptr) return NoKeyError();
    return AsOwned<T>(f(*static_cast<const K*>(item.key), value, std::forward<Other>(other)));
  }
}

}  // namespace eventlog::inline v1::streams_internal
