// A Serde that stores values as JSON, which the CLI, the console and Python can read. Optional: it
// needs nlohmann json 3.9 or later (link nlohmann_json::nlohmann_json), and exceptions.
//
//   struct Deposited {
//     static constexpr std::string_view kType = "Deposited";
//     int64_t cents = 0;
//     NLOHMANN_DEFINE_TYPE_INTRUSIVE(Deposited, cents)
//     using Serde = eventlog::JsonSerde<Deposited>;
//   };
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1 {
namespace serde_internal {

// Whether the number `stored` has survived its conversion to `read`. Floating point may round.
inline bool NumberFits(const nlohmann::json& stored, const nlohmann::json& read) {
  constexpr double kMaxExactInteger = 9007199254740992.0;  // 2^53
  const double value = stored.get<double>();
  if (read.is_number_float()) return std::isfinite(read.get<double>());
  if (value != read.get<double>()) return false;
  return stored.is_number_float() ? std::abs(value) <= kMaxExactInteger
                                  : stored.get<uint64_t>() == read.get<uint64_t>();
}

// Returns the path of a number in `stored` that has another value in `read`.
inline std::optional<std::string> FindUnfitNumber(const nlohmann::json& stored,
                                                  const nlohmann::json& read) {
  if (stored.is_number() && read.is_number() && !NumberFits(stored, read)) return "";
  if (stored.is_object() && read.is_object()) {
    for (auto member = stored.begin(); member != stored.end(); ++member) {
      const auto other = read.find(member.key());
      if (other == read.end()) continue;
      if (const auto path = FindUnfitNumber(*member, *other)) return "/" + member.key() + *path;
    }
  }
  if (!stored.is_array() || !read.is_array() || read.empty()) return std::nullopt;
  std::set<std::string> texts;
  for (std::size_t i = 0; i < stored.size(); ++i) {
    const auto path = FindUnfitNumber(stored[i], read[(std::min)(i, read.size() - 1)]);
    if (!path.has_value()) continue;
    // A set reorders its elements.
    if (texts.empty()) {
      for (const nlohmann::json& each : read) texts.insert(each.dump());
    }
    const auto fits = [&](const nlohmann::json& each) {
      return each.is_number() == stored[i].is_number() && !FindUnfitNumber(stored[i], each);
    };
    if (!texts.contains(stored[i].dump()) && std::none_of(read.begin(), read.end(), fits)) {
      return "/" + std::to_string(i) + *path;
    }
  }
  return std::nullopt;
}

}  // namespace serde_internal

// The Serde of a type that has to_json and from_json. Thread-safe. Does not block.
template <typename T>
struct JsonSerde {
  // As in Serde. Throws nlohmann::json::type_error if a string is not UTF-8.
  static void Serialize(const T& value, std::string* out) {
    out->append(nlohmann::json(value).dump());
  }
  // As in Serde. InvalidArgument: the text is malformed or does not fit T, for example because a
  // number is outside the range of its member, or has a fraction that the member cannot hold.
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    try {
      const nlohmann::json stored = nlohmann::json::parse(bytes);
      T value = stored.template get<T>();
      // nlohmann json converts numbers without a check, so compare them with the result.
      if constexpr (std::is_constructible_v<nlohmann::json, const T&>) {
        if (const auto path = serde_internal::FindUnfitNumber(stored, nlohmann::json(value))) {
          return absl::InvalidArgumentError("cannot deserialize JSON: the number at \"" + *path +
                                            "\" does not fit its member; widen the member's type");
        }
      }
      return value;
    } catch (const nlohmann::json::exception& error) {
      return absl::InvalidArgumentError(error.what());
    }
  }
};

}  // namespace eventlog::inline v1
