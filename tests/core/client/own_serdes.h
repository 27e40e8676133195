// A Serde for a standard type, as an application may define it.
#pragma once

#include <deque>
#include <string>

#include "eventlog/serde.h"

template <typename T>
struct eventlog::Serde<std::deque<T>> {
  static void Serialize(const std::deque<T>& value, std::string* out) {
    out->append(std::to_string(value.size()));
  }
  static absl::StatusOr<std::deque<T>> Deserialize(std::string_view bytes) {
    return std::deque<T>(std::stoul(std::string(bytes)));
  }
};
