// Helpers around TopologyTestDriver that represent input and output records as text.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "eventlog/errors.h"
#include "eventlog/testing/topology_test_driver.h"
#include "support/catch.h"
#include "support/must.h"

namespace eventlog::test {

inline TopologyTestDriver StartDriver(const StreamsBuilder& program,
                                      const StreamsOptions& options = {.application_id = "test"}) {
  return Must(TopologyTestDriver::Start(program, options));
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

// Returns "key=value@second" and the headers for each new record. A missing key or value is "null".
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

// Value joiners for inner, left and outer joins.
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

// Returns the validation error message with which Start rejects the topology.
inline std::string ValidationErrorsOf(const StreamsBuilder& program) {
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

// Returns "key=value" for each new record, or "key=" for a tombstone.
template <typename V = std::string>
std::vector<std::string> ReadLines(TopologyTestDriver* driver, std::string_view topic) {
  const auto records = Must(driver->ReadRecords<std::string, V>(topic));
  std::vector<std::string> lines;
  for (const auto& record : records) {
    lines.push_back(record.key + "=" + (record.value.has_value() ? TextOf(*record.value) : ""));
  }
  return lines;
}

}  // namespace eventlog::test
