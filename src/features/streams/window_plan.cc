#include "eventlog/streams/internal/window_plan.h"

#include <algorithm>
#include <utility>

#include "absl/time/civil_time.h"
#include "fmt/format.h"

namespace eventlog::inline v1::streams_internal {
namespace {

constexpr absl::Duration kDay = absl::Hours(24);
// All windows of a record are updated in memory before any of them is written.
constexpr int64_t kMaxWindowsPerRecord = 1'000'000;

bool IsWindowSize(absl::Duration size) {
  return size >= absl::Milliseconds(1) && size <= 365 * 100 * kDay;
}

// Returns the highest multiple of `step` that is at most `number`.
int64_t FloorTo(int64_t number, int64_t step) { return number - (number % step + step) % step; }

// Converts a UTC timestamp to the local time of `zone` by adding the zone's UTC offset. Both are in
// milliseconds.
int64_t ToLocal(const absl::TimeZone& zone, int64_t time) {
  return time + int64_t{1000} * zone.At(absl::FromUnixMillis(time)).offset;
}

// Converts the local time `local` to a UTC timestamp. Returns the first instant at which the local
// time in `zone` is `local` or later, because a clock change can skip or repeat a local time.
int64_t FromLocal(const absl::TimeZone& zone, int64_t local) {
  const int64_t second = FloorTo(local, 1000);
  const absl::TimeZone::TimeInfo found = zone.At(absl::CivilSecond(1970) + second / 1000);
  if (found.kind == absl::TimeZone::TimeInfo::SKIPPED) return absl::ToUnixMillis(found.trans);
  return absl::ToUnixMillis(found.pre) + local - second;
}

// Returns the start time of the latest window that starts at or before `time`.
int64_t GridBelow(const WindowPlan& plan, int64_t time) {
  return FloorTo(time - plan.offset, plan.advance) + plan.offset;
}

// Performs the setup common to all window kinds: adds the operator's event-time clock, its state
// store and its topic for late records to the topology.
template <typename Windows>
WindowPlan Complete(Topology& topology, WindowPlan plan, const Windows& windows,
                    int64_t told_before, StoreSpec store) {
  plan.is_final = windows.emit == EmitStrategy::kOnWindowClose;
  plan.clock =
      topology.AddClock({store.name, plan.is_final ? std::optional(told_before) : std::nullopt});
  store.clock = plan.clock;
  store.retention =
      std::max(store.retention, absl::Milliseconds(ToMilliseconds(windows.retention)));
  plan.store = topology.AddStore(std::move(store));
  if (!windows.late_topic.empty()) plan.late_topic = topology.AddTopic(windows.late_topic);
  return plan;
}

std::string OriginOf(const WindowPlan& plan) {
  std::string origin;
  if (plan.offset != 0) origin = " at " + absl::FormatDuration(absl::Milliseconds(plan.offset));
  if (plan.zone.has_value()) origin += " in " + plan.zone->name();
  return origin;
}

}  // namespace

int64_t WindowPlan::First(int64_t time) const {
  time = std::max<int64_t>(time, -1);
  if (!zone.has_value()) return std::max(GridBelow(*this, time - size) + advance, offset);
  // Start the search one window earlier, because the time zone may have set its clocks back, for
  // example at the end of daylight saving time.
  int64_t local = GridBelow(*this, std::max(ToLocal(*zone, time) - size, -advance)) - advance;
  while (FromLocal(*zone, local + size) <= time || FromLocal(*zone, local) < 0) local += advance;
  return FromLocal(*zone, local);
}

int64_t WindowPlan::After(int64_t start) const {
  if (!zone.has_value()) return start + advance;
  return FromLocal(*zone, GridBelow(*this, ToLocal(*zone, start)) + advance);
}

int64_t WindowPlan::EndOf(int64_t start) const {
  if (!zone.has_value()) return start + size;
  return FromLocal(*zone, GridBelow(*this, ToLocal(*zone, start)) + size);
}

WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const TimeWindows& windows) {
  const absl::Duration advance =
      windows.advance == absl::ZeroDuration() ? windows.size : windows.advance;
  const bool valid = IsWindowSize(windows.size) && advance >= absl::Milliseconds(1) &&
                     advance <= windows.size && windows.grace >= absl::ZeroDuration();
  topology.Require(
      valid,
      fmt::format("TimeWindows of \"{}\": 'size' must be between 1 ms and 100 years, 'advance' "
                  "must be between 1 ms and 'size', and 'grace' must not be negative",
                  name));
  const bool has_zone = windows.time_zone.has_value();
  topology.Require(
      !has_zone ||
          (windows.size % kDay == absl::ZeroDuration() && advance % kDay == absl::ZeroDuration()),
      fmt::format(
          "TimeWindows of \"{}\": if 'time_zone' is set, 'size' and 'advance' must be whole days",
          name));
  WindowPlan plan = {.size = valid ? ToMilliseconds(windows.size) : 1,
                     .advance = valid ? ToMilliseconds(advance) : 1,
                     .zone = windows.time_zone,
                     .grace = ToMilliseconds(windows.grace)};
  const int64_t per_record = (plan.size + plan.advance - 1) / plan.advance;
  topology.Require(
      per_record <= kMaxWindowsPerRecord,
      fmt::format(
          "TimeWindows of \"{}\": a record would belong to {} windows, but the limit is {}; "
          "increase 'advance', or use SlidingWindows",
          name, per_record, kMaxWindowsPerRecord));
  plan.offset = ToMilliseconds(windows.offset);
  plan.offset -= FloorTo(plan.offset, plan.advance);
  // With a time zone, a window can last up to one day longer than its size, because time zones have
  // historically set their clocks back by up to a day.
  const absl::Duration longest = windows.size + (has_zone ? kDay : absl::ZeroDuration());
  return Complete(topology, plan, windows, plan.grace,
                  {.name = name,
                   .types = types,
                   .kind = StoreKind::kWindow,
                   .retention = longest + windows.grace,
                   .size = windows.size,
                   .advance = advance,
                   .origin = OriginOf(plan)});
}

WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const SlidingWindows& windows) {
  topology.Require(IsWindowSize(windows.time_difference) && windows.grace >= absl::ZeroDuration(),
                   fmt::format("SlidingWindows of \"{}\": 'time_difference' must be between 1 ms "
                               "and 100 years, and 'grace' must not be negative",
                               name));
  const int64_t grace = ToMilliseconds(windows.grace);
  // The retention is three times time_difference, plus grace. A record may be late by
  // time_difference plus grace, and processing it reads windows that start up to twice
  // time_difference before it.
  return Complete(topology, {.size = ToMilliseconds(windows.time_difference), .grace = grace + 1},
                  windows, grace,
                  {.name = name,
                   .types = types,
                   .kind = StoreKind::kWindow,
                   .retention = 3 * windows.time_difference + windows.grace,
                   .size = windows.time_difference});
}

WindowPlan PlanWindows(Topology& topology, const std::string& name, const EntryTypes& types,
                       const SessionWindows& windows) {
  topology.Require(IsWindowSize(windows.gap) && windows.grace >= absl::ZeroDuration(),
                   fmt::format("SessionWindows of \"{}\": 'gap' must be between 1 ms and 100 "
                               "years, and 'grace' must not be negative",
                               name));
  const WindowPlan plan = {.size = ToMilliseconds(windows.gap),
                           .grace = ToMilliseconds(windows.grace)};
  // Retain sessions for one more gap after they close, because a late record may still merge a
  // closed session with an open one.
  return Complete(topology, plan, windows, plan.grace + plan.size,
                  {.name = name,
                   .types = types,
                   .kind = StoreKind::kSession,
                   .retention = 2 * windows.gap + windows.grace,
                   .size = windows.gap});
}

int AddWindows(Topology& topology, std::string_view name, int parent, const WindowPlan& plan,
               Step step, Punctuate close) {
  const int node = topology.AddStep(name, parent, std::move(step), {plan.store});
  topology.nodes.back().sink = plan.late_topic;
  if (plan.is_final) topology.nodes.back().timers = {{std::move(close)}};
  return node;
}

}  // namespace eventlog::inline v1::streams_internal
