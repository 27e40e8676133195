// Runs a streams application in a test: in memory, on the calling thread, and without waiting. It
// uses the same code as production. Link eventlog::streams.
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
  absl::Time timestamp = {};    // of the newest record that contributed to it

  friend bool operator==(const TestRecord&, const TestRecord&) = default;
};

// Owns a memory log with one partition per topic, and a clock that stays at 2000-01-01T00:00:00Z
// until the test or a record's time advances it. Not thread-safe.
class TopologyTestDriver {
 public:
  // Creates the topics that the topology names, and starts the application. Topics that are chosen
  // per record must be created through log(). Same errors as Streams::Start.
  [[nodiscard]] static absl::StatusOr<TopologyTestDriver> Start(const StreamsBuilder& program,
                                                                const StreamsOptions& options = {
                                                                    .application_id = "test"});

  ~TopologyTestDriver();
  TopologyTestDriver(TopologyTestDriver&&) noexcept;
  TopologyTestDriver& operator=(TopologyTestDriver&&) noexcept;

  // Appends a record to an input topic and processes it through the whole topology. Its timestamp
  // defaults to the clock's time; a later timestamp advances the clock. The key may be nullopt, and
  // so may the value, for a tombstone. A topic that matches a pattern of the topology is created.
  // NotFound (kUnknownTopic: the topology has no such topic); errors of Topic::Append and
  // Streams::CatchUp.
  template <typename K, typename V>
  [[nodiscard]] absl::Status PipeInput(std::string_view topic, const K& key, const V& value,
                                       std::optional<absl::Time> timestamp = {},
                                       HeadersView headers = {}) {
    return Pipe(topic, BytesOf(key), BytesOf(value), timestamp, headers);
  }
  // Returns the records of an output topic that no earlier call has returned. NotFound
  // (kUnknownTopic); InvalidArgument: the bytes cannot be deserialized as K and V.
  template <typename K, typename V>
  [[nodiscard]] absl::StatusOr<std::vector<TestRecord<K, V>>> ReadRecords(std::string_view topic) {
    const auto records = ReadRecords(topic);
    if (!records.ok()) return records.status();
    std::vector<TestRecord<K, V>> parsed;
    for (const Record& record : *records) {
      auto key = SerdeFor<K>::Deserialize(record.key.value_or(""));
      if (!key.ok()) return std::move(key).status();
      TestRecord<K, V> result{*std::move(key), std::nullopt, record.timestamp};
      if (record.value.has_value()) {
        auto value = SerdeFor<V>::Deserialize(*record.value);
        if (!value.ok()) return std::move(value).status();
        result.value = *std::move(value);
      }
      parsed.push_back(std::move(result));
    }
    return parsed;
  }
  // Like the above, but returns raw records, which include headers and may have no key.
  [[nodiscard]] absl::StatusOr<std::vector<Record>> ReadRecords(std::string_view topic);
  // Advances the clock, and calls the punctuations that become due. Same errors as
  // Streams::CatchUp.
  [[nodiscard]] absl::Status AdvanceWallClockTime(absl::Duration by);
  // Returns the application, for Store and Describe. Valid as long as this object.
  Streams& streams();
  // Returns the underlying log. Valid as long as this object.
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
