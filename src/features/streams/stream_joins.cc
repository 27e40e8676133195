#include "eventlog/streams/internal/stream_joins.h"

#include "base/error.h"
#include "fmt/format.h"
#include "streams/operator_state.h"

namespace eventlog::inline v1::streams_internal {
namespace {

// Byte position of the join side (left or right) in the store key of an unmatched record. The store
// key consists of the timestamp, the join side and the record key.
constexpr std::size_t kSideAt = sizeof(int64_t);

// The unmatched records with one key and timestamp share one entry, a list, as in Kafka Streams.
// Each new record rewrites the list, so it grows only to this size, or to the size limit of a store
// entry if that is lower. Every further record is stored in an overflow entry of its own. These are
// numbered from 0 without gaps, and sort after the list. The value of an overflow entry is a list
// with that one record. Its key is the timestamp, the side, the record key, and its number in 8
// big-endian bytes. Kafka Streams cannot read these entries.
constexpr std::size_t kMaxListBytes = std::size_t{64} * 1024;
// The bytes that a list needs for each record apart from its value: the size and the side.
constexpr std::size_t kListItemBytes = sizeof(int32_t) + 1;
// The side byte of an overflow entry. That of a list is 0 for right and 1 for left.
constexpr char kRightOverflow = 2;
constexpr char kLeftOverflow = 3;

std::string UnjoinedKey(const JoinStores::Record& record) {
  return Ordered(record.timestamp).append(ToBytes(record.is_left)).append(record.key);
}

std::string OverflowKey(const JoinStores::Record& record, int64_t number) {
  return Ordered(record.timestamp)
      .append(1, record.is_left ? kLeftOverflow : kRightOverflow)
      .append(record.key)
      .append(Ordered(number));
}

// Returns the first unused overflow number for the record's key and timestamp, by exponential
// search.
int64_t NextOverflowNumber(StateStore& store, const JoinStores::Record& record) {
  const auto is_used = [&](int64_t number) {
    return store.Get(OverflowKey(record, number)) != nullptr;
  };
  int64_t used = -1;
  int64_t unused = 0;
  for (; is_used(unused); unused = 2 * unused + 1) used = unused;
  while (unused - used > 1) {
    const int64_t middle = used + (unused - used) / 2;
    (is_used(middle) ? used : unused) = middle;
  }
  return unused;
}

bool IsLeftKey(std::string_view key) {
  return key.size() <= kSideAt || (key[kSideAt] != 0 && key[kSideAt] != kRightOverflow);
}

absl::Status EmitEach(std::string_view key, const StoredValue& stored,
                      absl::FunctionRef<absl::Status(const JoinStores::Record&)> tell) {
  const bool is_overflow =
      key.size() > kSideAt && (key[kSideAt] == kLeftOverflow || key[kSideAt] == kRightOverflow);
  const std::size_t number_bytes = is_overflow ? sizeof(int64_t) : 0;
  if (key.size() <= kSideAt + number_bytes) {
    return absl::InvalidArgumentError(
        "cannot decode the unmatched records in the state store of a join: the key is too short");
  }
  key.remove_suffix(number_bytes);
  EVENTLOG_ASSIGN_OR_RETURN(const auto values, DecodeUnjoined(stored.bytes));
  for (const std::string_view value : values) {
    EVENTLOG_RETURN_IF_ERROR(
        tell({IsLeftKey(key), key.substr(kSideAt + 1), value, stored.timestamp}));
  }
  return absl::OkStatus();
}

}  // namespace

JoinStores::JoinStores(Topology& topology, const std::string& name, const JoinWindows& windows,
                       JoinKind kind, const EntryTypes& left, const EntryTypes& right)
    : grace_(ToMilliseconds(windows.grace)), is_outer_(kind == JoinKind::kOuter) {
  topology.Require(
      std::min({windows.before, windows.after, windows.grace}) >= absl::ZeroDuration(),
      fmt::format(
          "JoinWindows of \"{}\": the fields 'before', 'after' and 'grace' must not be negative",
          name));
  const auto add_side = [&](const char* clock_name, const char* store_name, const EntryTypes& types,
                            absl::Duration reach) -> Side {
    const int clock = topology.AddClock({name + clock_name});
    const int store =
        topology.AddStore({.name = name + store_name,
                           .types = types,
                           .kind = StoreKind::kJoin,
                           .retention = windows.before + windows.after + windows.grace,
                           .clock = clock});
    return {store, clock, ToMilliseconds(reach)};
  };
  const bool is_inner = kind == JoinKind::kInner;
  left_ = add_side("-left", is_outer_ ? "-outer-this-join-store" : "-this-join-store", left,
                   windows.after);
  right_ = add_side("-right", is_inner ? "-other-join-store" : "-outer-other-join-store", right,
                    windows.before);
  if (is_inner) return;
  clock_ = topology.AddClock({name + "-shared"});
  unjoined_ = topology.AddStore(
      {.name = name + (is_outer_ ? "-outer-shared-join-store" : "-left-shared-join-store"),
       .kind = StoreKind::kHeldKeys});
}

std::vector<int> JoinStores::numbers() const {
  if (unjoined_ < 0) return {left_.store, right_.store};
  return {left_.store, right_.store, unjoined_};
}

std::vector<StoredValue> JoinStores::Add(StreamTask& task, const Record& record) const {
  const Side& own = SideOf(record.is_left);
  const Side& other = SideOf(!record.is_left);
  const int64_t retention = own.reach + other.reach + grace_;
  // Later partners cannot find a record that has already expired on its own side, and earlier
  // partners are only guaranteed to be retained until the end of the window plus grace.
  const bool is_expired =
      task.Time(own.clock) - record.timestamp >= std::max<int64_t>(retention, 1);
  if (is_expired || record.timestamp + own.reach + grace_ < task.Time(other.clock)) task.DropLate();
  task.Observe(own.clock, record.timestamp);
  const std::string prefix = SizedKey(record.key);
  StateStore& store = task.store(own.store);
  store.Put(prefix + Ordered(record.timestamp) + ToBytes(store.NextNumber()),
            std::string(record.value), record.timestamp);
  // Even a late record is joined with the records that the other side of the join still retains.
  // That side's own event time determines which of its records have expired.
  const int64_t oldest = std::max<int64_t>(
      {0, record.timestamp - other.reach, task.Time(other.clock) - retention + 1});
  std::vector<StoredValue> partners;
  task.store(other.store)
      .Scan({.from = {prefix + Ordered(oldest), ""},
             .until = {{prefix + Ordered(record.timestamp + own.reach + 1), ""}}},
            [&](std::string_view, const StoredValue& value) {
              partners.push_back(value);
              return true;
            });
  return partners;
}

absl::StatusOr<bool> JoinStores::LetWait(StreamTask& task, const Record& record) const {
  if (record.timestamp + SideOf(record.is_left).reach < task.Time(clock_)) return false;
  StateStore& store = task.store(unjoined_);
  const std::string key = UnjoinedKey(record);
  std::vector<std::string_view> values;
  if (const StoredValue* const stored = store.Get(key)) {
    const std::size_t bytes = stored->bytes.size() + kListItemBytes + record.value.size();
    const int64_t number = NextOverflowNumber(store, record);
    if (number > 0 || bytes > kMaxListBytes || key.size() + bytes > task.MaxEntryBytes()) {
      store.Put(OverflowKey(record, number), EncodeUnjoined(record.is_left, {record.value}),
                record.timestamp);
      return true;
    }
    EVENTLOG_ASSIGN_OR_RETURN(values, DecodeUnjoined(stored->bytes));
  }
  values.push_back(record.value);
  store.Put(key, EncodeUnjoined(record.is_left, values), record.timestamp);
  return true;
}

void JoinStores::EndWait(StreamTask& task, const Record& record) const {
  StateStore& store = task.store(unjoined_);
  std::string key = UnjoinedKey(record);
  for (int64_t number = 0; store.Get(key) != nullptr; key = OverflowKey(record, number++)) {
    store.Put(key, std::nullopt, record.timestamp);
  }
}

absl::Status JoinStores::TellUnjoined(StreamTask& task, int64_t time,
                                      absl::FunctionRef<absl::Status(const Record&)> tell) const {
  const int64_t before = task.Time(clock_);
  if (time <= before) return absl::OkStatus();
  // Returns a timestamp limit for one side of the join. At event time `now`, that side's unmatched
  // records below the limit can no longer find a partner, and must be emitted.
  const auto limit = [&](bool is_left, int64_t now) {
    return now - grace_ - SideOf(is_left).reach;
  };
  StateStore& store = task.store(unjoined_);
  absl::Status status;
  const auto visit = [&](std::string_view key, const StoredValue& stored) {
    if (stored.timestamp >= limit(IsLeftKey(key), time)) return true;
    store.Put(key, std::nullopt, stored.timestamp);
    status = task.OfHeldResults(unjoined_, EmitEach(key, stored, tell));
    return status.ok();
  };
  const bool left_waits_longer = !is_outer_ || left_.reach >= right_.reach;
  const int64_t both = limit(left_waits_longer, time);
  store.ScanTimes(0, both - 1, visit);
  if (status.ok() && is_outer_) {
    // One side of the join has a shorter window, so emit its unmatched records too. Scan only the
    // timestamps that became due since the last call. Starting earlier would repeatedly visit the
    // other side's records, which remain in the store much longer.
    store.ScanTimes(std::max(both, limit(!left_waits_longer, before)),
                    limit(!left_waits_longer, time) - 1, visit);
  }
  task.Observe(clock_, time);
  return status;
}

}  // namespace eventlog::inline v1::streams_internal
