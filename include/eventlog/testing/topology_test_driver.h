// Runs a program of streams in a test: in memory, on this thread, and as fast as it can. It is the
// code that runs in production. Link eventlog::streams.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/streams.h"

namespace eventlog::inline v1 {

// A record of an output topic.
template <typename K, typename V>
struct TestRecord {
  K key = {};
  std::optional<V> value = {};  // nullopt: a tombstone
  absl::Time timestamp = {};    // that of the newest record that it comes from

  friend bool operator==(const TestRecord&, const TestRecord&) = default;
};

// Owns a log in memory, with one partition for each topic, and a clock that stands at
// 2000-01-01T00:00:00Z until the test or the time of a record moves it. Not thread-safe.
class TopologyTestDriver {
 public:
  // Creates the topics that the program names, and starts it. Create those that records choose in
  // log(). Errors of Streams::Start.
  [[nodiscard]] static absl::StatusOr<TopologyTestDriver> Start(const StreamsBuilder& program,
                                                                const StreamsOptions& options = {
                                                                    .application_id = "test"});

  ~TopologyTestDriver();
  TopologyTestDriver(TopologyTestDriver&&) noexcept;
  TopologyTestDriver& operator=(TopologyTestDriver&&) noexcept;

  // Appends a record to an input topic and processes it, with all that follows from it. Its time is
  // that of the clock unless it is given; where that is later, the clock is set to it. The key may
  // be nullopt, and so may the value: a tombstone. A topic that a pattern of the program matches is
  // created. NotFound (kUnknownTopic: the program has no such topic); errors of Topic::Append and
  // Streams::CatchUp.
  template <typename K, typename V>
  [[nodiscard]] absl::Status PipeInput(std::string_view topic, const K& key, const V& value,
                                       std::optional<absl::Time> timestamp = {},
                                       HeadersView headers = {}) {
    return Pipe(topic, BytesOf(key), BytesOf(value), timestamp, headers);
  }
  // The records of an output topic that no call has returned yet. NotFound (kUnknownTopic);
  // InvalidArgument: the bytes are none of K and V.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<std::vector<TestRecord<K, V>>> ReadRecords(std::string_view topic) {
    const auto records = ReadRecords(topic);
    if (!records.ok()) return records.status();
    std::vector<TestRecord<K, V>> parsed;
    for (const Record& record : *records) {
      auto key = Serde<K>::Deserialize(record.key.value_or(""));
      if (!key.ok()) return std::move(key).status();
      TestRecord<K, V> result{*std::move(key), std::nullopt, record.timestamp};
      if (record.value.has_value()) {
        auto value = Serde<V>::Deserialize(*record.value);
        if (!value.ok()) return std::move(value).status();
        result.value = *std::move(value);
      }
      parsed.push_back(std::move(result));
    }
    return parsed;
  }
  // As that, without types: these have their headers, and may have no key.
  [[nodiscard]] absl::StatusOr<std::vector<Record>> ReadRecords(std::string_view topic);
  // Moves the clock, and calls the functions that wait for it. Errors of Streams::CatchUp.
  [[nodiscard]] absl::Status AdvanceWallClockTime(absl::Duration by);
  // The program, for Store and Describe. Valid as long as this object.
  Streams& streams();
  // The log, for whatever else a test needs. Valid as long as this object.
  Log& log();

 private:
  struct State;
  explicit TopologyTestDriver(std::unique_ptr<State> state);
  template <typename T>
  static std::optional<std::string> BytesOf(const T& value) {
    if constexpr (std::is_same_v<T, std::nullopt_t>) {
      return std::nullopt;
    } else {
      return ToBytes(streams_internal::Owned<T>(value));
    }
  }
  absl::Status Pipe(std::string_view topic, const std::optional<std::string>& key,
                    const std::optional<std::string>& value, std::optional<absl::Time> timestamp,
                    HeadersView headers);
  std::unique_ptr<State> state_;
};

}  // namespace eventlog::inline v1
