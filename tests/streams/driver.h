// A program in a test: what goes in and what comes out, as text.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/errors.h"
#include "eventlog/testing/topology_test_driver.h"
#include "support/catch.h"

namespace eventlog::test {

inline TopologyTestDriver StartDriver(const StreamsBuilder& program,
                                      const StreamsOptions& options = {.application_id = "test"}) {
  auto driver = TopologyTestDriver::Start(program, options);
  INFO(driver.status());
  REQUIRE(driver.ok());
  return *std::move(driver);
}

inline void Pipe(TopologyTestDriver* driver, std::string_view topic, const std::string& key,
                 const std::string& value, std::optional<absl::Time> time = {}) {
  const absl::Status piped = driver->PipeInput(topic, key, value, time);
  INFO(piped);
  REQUIRE(piped.ok());
}

inline absl::Time At(int64_t second) { return absl::FromUnixSeconds(second); }

inline void Delete(TopologyTestDriver* driver, std::string_view topic, const std::string& key,
                   std::optional<absl::Time> time = {}) {
  REQUIRE(driver->PipeInput(topic, key, std::nullopt, time) == absl::OkStatus());
}

using Lines = std::vector<std::string>;

// "key=value@second" for each new record, then its headers. What it has not is "null".
inline Lines ReadTimed(TopologyTestDriver* driver, std::string_view topic) {
  const auto records = driver->ReadRecords(topic);
  REQUIRE(records.status() == absl::OkStatus());
  Lines lines;
  for (const Record& record : *records) {
    std::string& line =
        lines.emplace_back(record.key.value_or("null") + "=" + record.value.value_or("null") + "@" +
                           std::to_string(absl::ToUnixSeconds(record.timestamp)));
    for (const Header& header : record.headers.view()) {
      line.append(" ").append(header.key).append(":").append(header.value.view());
    }
  }
  return lines;
}

// Functions for joins, of which the second may lack one value, and the third either.
inline std::string Both(const std::string& one, const std::string& other) {
  return one + "+" + other;
}
inline std::string LeftBoth(const std::string& one, const std::optional<std::string>& other) {
  return Both(one, other.value_or("none"));
}
inline std::string OuterBoth(const std::optional<std::string>& one,
                             const std::optional<std::string>& other) {
  return LeftBoth(one.value_or("none"), other);
}

// The message with which Start refuses the program.
inline std::string MistakesOf(const StreamsBuilder& program) {
  const absl::Status status = TopologyTestDriver::Start(program).status();
  CHECK(ReasonOf(status) == ErrorReason::kInvalidOption);
  return std::string(status.message());
}

template <typename T>
std::string TextOf(const T& value) {
  if constexpr (std::is_same_v<T, std::string>) {
    return value;
  } else {
    return std::to_string(value);
  }
}

// "key=value" for each new record; a tombstone has no value.
template <typename V = std::string>
std::vector<std::string> ReadLines(TopologyTestDriver* driver, std::string_view topic) {
  const auto records = driver->ReadRecords<std::string, V>(topic);
  INFO(records.status());
  REQUIRE(records.ok());
  std::vector<std::string> lines;
  for (const auto& record : *records) {
    lines.push_back(record.key + "=" + (record.value.has_value() ? TextOf(*record.value) : ""));
  }
  return lines;
}

}  // namespace eventlog::test
