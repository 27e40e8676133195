// Checks that a value was decoded as it was encoded.
#pragma once

#include <concepts>
#include <ranges>
#include <type_traits>
#include <variant>

#include "absl/time/time.h"
#include "eventlog/internal/struct_members.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1::serde_internal {

template <typename T>
concept IsQuantity = std::is_arithmetic_v<T> || std::is_enum_v<T> || std::same_as<T, absl::Time> ||
                     std::same_as<T, absl::Duration> || requires {
                       typename T::period;  // of std::chrono
                     };

// The compiler has checked its list of members.
template <typename T>
concept HasMembersSerde = requires { typename SerdeFor<T>::Members; };

// Whether a part of `written` that differs from `blank` was read as blank. Other differences do not
// count, because a Serde may round on purpose. It avoids the operator== of containers, which exists
// even if it does not compile.
template <typename T>
bool LosesPart(const T& written, const T& read, const T& blank) {
  if constexpr (IsQuantity<T>) {
    return read == blank && written != blank;
  } else if constexpr (requires { written.has_value(); }) {
    return written.has_value() && !read.has_value();
  } else if constexpr (requires { written.index(), std::variant_size<T>::value; }) {
    return written.index() != read.index();
  } else if constexpr (std::ranges::sized_range<const T>) {
    const auto size = std::ranges::size(read);
    if (size != std::ranges::size(written)) return size == std::ranges::size(blank);
    using Element = std::ranges::range_value_t<const T>;
    if constexpr (std::ranges::random_access_range<const T> && CountBindings<Element>() > 0) {
      auto other = std::ranges::begin(read);
      for (const Element& each : written) {
        if (LosesPart<Element>(each, *other++, Element{})) return true;
      }
    }
    return false;
  } else if constexpr (HasMembersSerde<T>) {
    return false;
  } else {
    return VisitMembers(written, [&](const auto&... of_written) {
      return VisitMembers(read, [&](const auto&... of_read) {
        return VisitMembers(blank, [&](const auto&... of_blank) {
          return (LosesPart(of_written, of_read, of_blank) || ...);
        });
      });
    });
  }
}

// Compares with operator== if T has one, and otherwise looks for a member that was lost.
template <typename T>
bool IsReadAsWritten(const T& written, const T& read) {
  if constexpr (std::equality_comparable<T>) {
    if (written == read) return true;
    // With a NaN, a value does not even equal itself.
    if (const T& same = written; written == same) return false;
  }
  if constexpr (CountBindings<T>() > 0) {
    return !LosesPart(written, read, T{});
  } else {
    return true;
  }
}

}  // namespace eventlog::inline v1::serde_internal
