// Counts and visits the members of an aggregate type, to find one that a Serde omits.
#pragma once

#include <cstddef>
#include <tuple>
#include <type_traits>
#include <utility>

namespace eventlog::inline v1::serde_internal {

// Initializes any element of an aggregate: a base class, a member, or an element of an array.
template <std::size_t>
struct AnyElement {
  template <typename U>
  operator U() const;  // NOLINT(google-explicit-constructor)
};

template <typename U, typename T, typename... Known>
concept IsKnownBase = std::is_base_of_v<U, T> && !std::is_same_v<U, T> &&
                      (std::is_empty_v<U> || !std::is_aggregate_v<U> ||
                       ((std::is_base_of_v<Known, U> && !std::is_same_v<Known, T>) || ...));

// Initializes a base class of T that has no visible members, or is or derives from one of Known.
template <std::size_t, typename T, typename... Known>
struct KnownBase {
  template <typename U>
    requires IsKnownBase<U, T, Known...>
  operator U() const;  // NOLINT(google-explicit-constructor)
};

template <std::size_t, typename T>
struct AnyBase {
  template <typename U>
    requires std::is_base_of_v<U, T> && (!std::is_same_v<U, T>)
  operator U() const;  // NOLINT(google-explicit-constructor)
};

template <typename T, std::size_t... kIndex>
constexpr std::size_t CountElements(std::index_sequence<kIndex...> /*counted*/) {
  constexpr std::size_t kCount = sizeof...(kIndex);
  constexpr std::size_t kLimit = 256;  // of the recursion, which a large array would exhaust
  if constexpr (kCount < kLimit && requires { T{AnyElement<kIndex>()..., AnyElement<kCount>()}; }) {
    return CountElements<T>(std::make_index_sequence<kCount + 1>());
  } else {
    return kCount;
  }
}

template <typename T, typename... Known, std::size_t... kIndex>
constexpr std::size_t CountKnownBases(std::index_sequence<kIndex...> /*counted*/) {
  if constexpr (requires { T{KnownBase<kIndex, T, Known...>()..., KnownBase<0, T, Known...>()}; }) {
    return CountKnownBases<T, Known...>(std::make_index_sequence<sizeof...(kIndex) + 1>());
  } else {
    return sizeof...(kIndex);
  }
}

template <auto kPointer>
struct MemberOf;
template <typename C, typename M, M C::* kPointer>
struct MemberOf<kPointer> {
  using Class = C;
  // NOLINTNEXTLINE(bugprone-sizeof-expression): 1 unless the member is an array
  static constexpr std::size_t kElements = sizeof(M) / sizeof(std::remove_all_extents_t<M>);
};

// Returns how many elements of C the pointers name. A repeated pointer counts once.
template <typename C, auto kFirst, auto... kRest>
constexpr std::size_t CountListed() {
  constexpr bool kCounts = std::is_same_v<typename MemberOf<kFirst>::Class, C> &&
                           !(std::is_same_v<MemberOf<kFirst>, MemberOf<kRest>> || ...);
  std::size_t count = kCounts ? MemberOf<kFirst>::kElements : 0;
  if constexpr (sizeof...(kRest) > 0) count += CountListed<C, kRest...>();
  return count;
}

template <typename C, auto... kPointers>
constexpr bool ListsMembersOf() {
  if constexpr (std::is_aggregate_v<C>) {
    constexpr std::index_sequence<> kNone;
    return CountElements<C>(kNone) <=
           CountKnownBases<C, typename MemberOf<kPointers>::Class...>(kNone) +
               CountListed<C, kPointers...>();
  } else {
    return true;
  }
}

// Whether the pointers name every member of their classes, as far as those are aggregates.
template <auto... kPointers>
inline constexpr bool kListsAllMembers =
    // NOLINTNEXTLINE(misc-redundant-expression): members may have the same class
    (ListsMembersOf<typename MemberOf<kPointers>::Class, kPointers...>() && ...);

// Whether T accepts `{}` between these elements. Unlike an AnyElement, `{}` is a whole array.
template <typename T, std::size_t... kBefore, std::size_t... kAfter>
constexpr bool AcceptsBraces(std::index_sequence<kBefore...> /*before*/,
                             std::index_sequence<kAfter...> /*after*/) {
  return requires { T{AnyElement<kBefore>()..., {}, AnyElement<kAfter>()...}; };
}

template <typename T, std::size_t... kIndex>
constexpr bool HasExactly(std::index_sequence<kIndex...> members) {
  return !AcceptsBraces<T>(members, std::index_sequence<>()) &&
         (AcceptsBraces<T>(std::make_index_sequence<kIndex>(),
                           std::make_index_sequence<sizeof...(kIndex) - kIndex - 1>()) &&
          ...);
}

// Returns the size of a structured binding of T, or 0 if T is not a plain struct.
template <typename T>
constexpr std::size_t CountBindings() {
  if constexpr (std::is_class_v<T> && std::is_aggregate_v<T> &&
                std::is_default_constructible_v<T> && !requires { std::tuple_size<T>::value; }) {
    if constexpr (!requires { T{AnyBase<0, T>()}; }) {
      constexpr std::size_t kCount = CountElements<T>(std::index_sequence<>());
      return HasExactly<T>(std::make_index_sequence<kCount>()) ? kCount : 0;
    }
  }
  return 0;
}

// Calls `visit` with the members of a plain struct of up to 20 members, and otherwise with none.
template <typename T, typename Visit>
auto VisitMembers([[maybe_unused]] const T& value, Visit visit) {
  constexpr std::size_t kCount = CountBindings<T>();
#define EVENTLOG_VISIT_MEMBERS(count, ...) \
  if constexpr (kCount == (count)) {       \
    const auto& [__VA_ARGS__] = value;     \
    return visit(__VA_ARGS__);             \
  }
  EVENTLOG_VISIT_MEMBERS(1, a)
  EVENTLOG_VISIT_MEMBERS(2, a, b)
  EVENTLOG_VISIT_MEMBERS(3, a, b, c)
  EVENTLOG_VISIT_MEMBERS(4, a, b, c, d)
  EVENTLOG_VISIT_MEMBERS(5, a, b, c, d, e)
  EVENTLOG_VISIT_MEMBERS(6, a, b, c, d, e, f)
  EVENTLOG_VISIT_MEMBERS(7, a, b, c, d, e, f, g)
  EVENTLOG_VISIT_MEMBERS(8, a, b, c, d, e, f, g, h)
  EVENTLOG_VISIT_MEMBERS(9, a, b, c, d, e, f, g, h, i)
  EVENTLOG_VISIT_MEMBERS(10, a, b, c, d, e, f, g, h, i, j)
  EVENTLOG_VISIT_MEMBERS(11, a, b, c, d, e, f, g, h, i, j, k)
  EVENTLOG_VISIT_MEMBERS(12, a, b, c, d, e, f, g, h, i, j, k, l)
  EVENTLOG_VISIT_MEMBERS(13, a, b, c, d, e, f, g, h, i, j, k, l, m)
  EVENTLOG_VISIT_MEMBERS(14, a, b, c, d, e, f, g, h, i, j, k, l, m, n)
  EVENTLOG_VISIT_MEMBERS(15, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o)
  EVENTLOG_VISIT_MEMBERS(16, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
  EVENTLOG_VISIT_MEMBERS(17, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q)
  EVENTLOG_VISIT_MEMBERS(18, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r)
  EVENTLOG_VISIT_MEMBERS(19, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s)
  EVENTLOG_VISIT_MEMBERS(20, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q, r, s, t)
#undef EVENTLOG_VISIT_MEMBERS
  if constexpr (kCount == 0 || kCount > 20) return visit();
}

}  // namespace eventlog::inline v1::serde_internal
