// How joins call the application's function.
#pragma once

#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/streams/internal/functions.h"
#include "eventlog/streams/internal/topology.h"

namespace eventlog::inline v1::streams_internal {

enum class JoinKind { kInner, kLeft, kOuter };

// `F` joins a `Left` and a `Right`. It takes a side that may be missing as a std::optional.
template <JoinKind kJoinKind, typename K, typename Left, typename Right, typename F>
struct Joiner {
  static constexpr JoinKind kKind = kJoinKind;
  static constexpr bool kNeedsLeft = kKind != JoinKind::kOuter;
  static constexpr bool kNeedsRight = kKind == JoinKind::kInner;
  using First = std::conditional_t<kNeedsLeft, Left, std::optional<Left>>;
  using Second = std::conditional_t<kNeedsRight, Right, std::optional<Right>>;
  static_assert(TakesOther<F, K, First, const Second&>,
                "this function must take both values by const reference, or the key before them: "
                "in a LeftJoin the second as a std::optional, in an OuterJoin both");
  using Result = Owned<typename ResultWith<F, K, First, const Second&>::type>;

  // Returns nullopt if a required value is null, or if both are.
  absl::StatusOr<std::optional<Result>> operator()(const void* key, const void* left,
                                                   const void* right) const {
    const bool has_values = left != nullptr ? right != nullptr || !kNeedsRight  //
                                            : right != nullptr && !kNeedsLeft;
    if (!has_values) return std::optional<Result>();
    const First& first = ValueOf<!kNeedsLeft, Left>({.value = left});
    const Second& second = ValueOf<!kNeedsRight, Right>({.value = right});
    auto result = CallWith<Result, K, First>(f, {.key = key, .value = &first}, second);
    if (!result.ok()) return std::move(result).status();
    return std::optional<Result>(*std::move(result));
  }

  // Emits the result of joining two stream values, if there is one.
  absl::Status Tell(const void* key, const void* left, const void* right, int64_t timestamp,
                    Next next) const {
    const auto result = (*this)(key, left, right);
    if (!result.ok() || !result->has_value()) return result.status();
    return next({.key = key, .value = &**result, .timestamp = timestamp});
  }

  F f;
};

template <JoinKind kKind, typename K, typename Left, typename Right, typename F>
Joiner<kKind, K, Left, Right, F> JoinerOf(F f) {
  return {std::move(f)};
}

}  // namespace eventlog::inline v1::streams_internal
