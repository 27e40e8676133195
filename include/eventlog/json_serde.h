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

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "eventlog/serde.h"

namespace eventlog::inline v1 {

// The Serde of a type that has to_json and from_json. Thread-safe. Does not block.
template <typename T>
struct JsonSerde {
  // As in Serde. Throws nlohmann::json::type_error if a string is not UTF-8.
  static void Serialize(const T& value, std::string* out) {
    out->append(nlohmann::json(value).dump());
  }
  // As in Serde. InvalidArgument: the text is malformed, or does not fit T.
  static absl::StatusOr<T> Deserialize(std::string_view bytes) {
    try {
      return nlohmann::json::parse(bytes).template get<T>();
    } catch (const nlohmann::json::exception& error) {
      return absl::InvalidArgumentError(error.what());
    }
  }
};

}  // namespace eventlog::inline v1
