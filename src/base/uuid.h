// 128 random bits that identify a log or a topic. Used to detect stored data that belongs to a
// different log or topic.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "eventlog/random.h"

namespace eventlog::inline v1::internal {

struct Uuid {
  std::array<char, 16> bytes = {};

  static Uuid Generate(Random* random);
  std::string_view view() const { return {bytes.data(), bytes.size()}; }
  std::string ToString() const;  // 8-4-4-4-12 hexadecimal digits
  std::string ToBase64() const;  // 22 URL-safe characters, Kafka's format for IDs
  friend bool operator==(const Uuid&, const Uuid&) = default;
};

}  // namespace eventlog::inline v1::internal
