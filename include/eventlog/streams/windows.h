// Windows in stream time (record timestamps), not wall-clock time. All keys of a partition share
// one stream time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "eventlog/serde.h"

// Qt defines `emit` as an empty macro.
#pragma push_macro("emit")
#undef emit

namespace eventlog::inline v1 {

// When a windowed aggregation emits its result.
enum class EmitStrategy {
  kOnWindowUpdate,  // after each record that changes it
  kOnWindowClose,   // once, when the window closes and the result is final
};

// Fixed-size, aligned windows: tumbling, or hopping if `advance` is set. A window closes when a
// record arrives whose time is `grace` after its end. Records for a closed window are late.
// A record belongs to `size` / `advance` windows; Streams::Start rejects more than 1,000,000.
struct TimeWindows {
  absl::Duration size = {};     // 1 ms or more
  absl::Duration advance = {};  // distance between window starts; at most `size`. Zero: `size`
  absl::Duration grace = {};    // how long a window waits for out-of-order records
  EmitStrategy emit = EmitStrategy::kOnWindowUpdate;  // when results are emitted
  // Late records are copied to this topic. Empty: they are only counted (StreamsDescription).
  std::string late_topic = {};
  // How long after its start the table keeps a window, for joins and Streams::Store. A window is
  // kept at least until it closes, which is the default.
  absl::Duration retention = {};
  // Windows start this long after the multiples of `advance` since 1970-01-01, a Thursday. For
  // weeks that start on Monday, use 4 days.
  absl::Duration offset = {};
  // Windows start and end in the local time of this zone, so a day may have 23 or 25 hours. `size`
  // and `advance` must then be whole days. Default: UTC.
  std::optional<absl::TimeZone> time_zone = {};
};

// One window for each set of records of a key that lie within `time_difference` of each other: one
// window ends at each record, and another starts 1 ms after it if it would contain a record. Both
// ends are inclusive. A window closes when a record arrives whose time is more than `grace` after
// its end. The table keeps it for another twice `time_difference`, because new windows are derived
// from old ones. Each record updates every window that contains it, so the work is quadratic in the
// number of distinct timestamps that a key has within `time_difference`, as in Kafka Streams:
// 10,000 cause 50 million updates. For such keys, use hopping windows or coarser timestamps.
struct SlidingWindows {
  absl::Duration time_difference = {};                // 1 ms or more
  absl::Duration grace = {};                          // this and the rest are as in TimeWindows
  EmitStrategy emit = EmitStrategy::kOnWindowUpdate;  // when results are emitted
  std::string late_topic = {};                        // for late records
  absl::Duration retention = {};                      // after the start of a window
};

// Windows that extend as long as the records of a key are at most `gap` apart. A session closes
// when a record arrives whose time is more than `gap` plus `grace` after its last record.
struct SessionWindows {
  absl::Duration gap = {};                            // 1 ms or more
  absl::Duration grace = {};                          // this and the rest are as in TimeWindows
  EmitStrategy emit = EmitStrategy::kOnWindowUpdate;  // when results are emitted
  std::string late_topic = {};                        // for late records
  absl::Duration retention = {};                      // after the last record of a session
};

// Returns `windows` with this value in the field `emit`. For applications that use Qt, whose macro
// keeps them from naming the field.
template <typename Windows>
[[nodiscard]] Windows WithEmitStrategy(Windows windows, EmitStrategy strategy) {
  windows.emit = strategy;
  return windows;
}

// How far apart the times of two records may be for them to join: the other record is at most
// `before` older or `after` newer. No field may be negative.
struct JoinWindows {
  absl::Duration before = {};  // how much older the other record may be
  absl::Duration after = {};   // how much newer
  absl::Duration grace = {};   // how much longer a record is kept for out-of-order records
};

// A key in one window: the key of a windowed table.
template <typename K>
struct Windowed {
  K key = {};
  absl::Time start = {};  // inclusive
  // Exclusive, except for SlidingWindows. Not stored: infinite in a key from a topic or a store.
  absl::Time end = {};

  friend bool operator==(const Windowed&, const Windowed&) = default;
};

// A key in one session.
template <typename K>
struct Session {
  K key = {};
  absl::Time start = {};  // of the first record
  absl::Time end = {};    // of the last record

  friend bool operator==(const Session&, const Session&) = default;
};

namespace streams_internal {

// Consumes the last number of a serialized key, a time in milliseconds since 1970.
absl::StatusOr<absl::Time> TakeTime(std::string_view* bytes);

// The number of trailing bytes of a serialized key that encode its window.
template <typename K>
inline constexpr std::size_t kWindowBytes = 0;
template <typename K>
inline constexpr std::size_t kWindowBytes<Windowed<K>> = 8;
template <typename K>
inline constexpr std::size_t kWindowBytes<Session<K>> = 16;

}  // namespace streams_internal

// As Kafka's TimeWindowedSerde: the key, then the start in milliseconds.
template <Serializable K>
struct Serde<Windowed<K>> {
  static void Serialize(const Windowed<K>& value, std::string* out) {
    SerdeFor<K>::Serialize(value.key, out);
    Serde<int64_t>::Serialize(absl::ToUnixMillis(value.start), out);
  }
  static absl::StatusOr<Windowed<K>> Deserialize(std::string_view bytes) {
    const auto start = streams_internal::TakeTime(&bytes);
    if (!start.ok()) return start.status();
    auto key = SerdeFor<K>::Deserialize(bytes);
    if (!key.ok()) return std::move(key).status();
    return Windowed<K>{*std::move(key), *start, absl::InfiniteFuture()};
  }
};

// As Kafka's SessionWindowedSerde: the key, the end, the start.
template <Serializable K>
struct Serde<Session<K>> {
  static void Serialize(const Session<K>& value, std::string* out) {
    SerdeFor<K>::Serialize(value.key, out);
    Serde<int64_t>::Serialize(absl::ToUnixMillis(value.end), out);
    Serde<int64_t>::Serialize(absl::ToUnixMillis(value.start), out);
  }
  static absl::StatusOr<Session<K>> Deserialize(std::string_view bytes) {
    const auto start = streams_internal::TakeTime(&bytes);
    if (!start.ok()) return start.status();
    const auto end = streams_internal::TakeTime(&bytes);
    if (!end.ok()) return end.status();
    auto key = SerdeFor<K>::Deserialize(bytes);
    if (!key.ok()) return std::move(key).status();
    return Session<K>{*std::move(key), *start, *end};
  }
};

}  // namespace eventlog::inline v1

#pragma pop_macro("emit")
