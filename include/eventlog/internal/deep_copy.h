// Recognizes types whose copies share nothing. std::is_copy_constructible is no help: it holds for
// a vector of unique_ptr, whose copy does not compile, and for a shared_ptr.
#pragma once

#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "eventlog/internal/round_trip.h"
#include "eventlog/internal/struct_members.h"

namespace eventlog::inline v1::serde_internal {

template <typename... Ts>
struct TypeList {};

struct ListTypes {
  template <typename... Ts>
  TypeList<Ts...> operator()(const Ts&... /*members*/) const {
    return {};
  }
};

// The types that a T consists of. None: they are unknown.
template <typename T>
struct PartsOf {
  using type = decltype(VisitMembers(std::declval<const T&>(), ListTypes()));
};
template <typename T>
struct PartsOf<std::optional<T>> : std::type_identity<TypeList<T>> {};
template <typename A, typename B>
struct PartsOf<std::pair<A, B>> : std::type_identity<TypeList<std::remove_const_t<A>, B>> {};
template <typename... Ts>
struct PartsOf<std::variant<Ts...>> : std::type_identity<TypeList<Ts...>> {};
template <template <typename...> typename C, typename... Arguments>
  requires requires {
    typename C<Arguments...>::allocator_type;
    typename C<Arguments...>::value_type;
  }
struct PartsOf<C<Arguments...>>
    : std::type_identity<TypeList<typename C<Arguments...>::value_type>> {};

// Holds for numbers and times, and for plain structs and containers of such types. The depth ends
// the recursion in a type that contains itself.
template <typename T, int kDepth = 8>
constexpr bool HasDeepCopy() {
  if constexpr (IsQuantity<T> || std::is_empty_v<T>) {
    return std::is_trivially_copy_constructible_v<T>;
  } else if constexpr (kDepth == 0) {
    return false;
  } else {
    return []<typename... Parts>(TypeList<Parts...> /*parts*/) {
      return sizeof...(Parts) > 0 && (HasDeepCopy<Parts, kDepth - 1>() && ...);
    }(typename PartsOf<T>::type());
  }
}

}  // namespace eventlog::inline v1::serde_internal
