// Operators.java has the same topologies.
#include <optional>
#include <utility>

#include "components/streams/judge/topologies.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::streams_judge {
namespace {

using Value = std::optional<Text>;

Text LeftPair(const Text& one, const Value& other) { return Pair(one, other.value_or("null")); }
Text OuterPair(const Value& one, const Value& other) {
  return LeftPair(one.value_or("null"), other);
}
// Derives a table key from the value, or nullopt for some values.
Value KeyIn(const Text& value) {
  if (value[1] >= '8') return std::nullopt;
  return Text(1, static_cast<char>('a' + (value[1] - '0') % 5));
}
std::pair<Text, Text> ByValue(const Text& key, const Text& value) {
  return {value.substr(0, 2), key};
}
Text Without(const Text& value, const Text& so_far) { return Append("~" + value, so_far); }
Value AppendOrForget(const Text& value, const Text& so_far) {
  return value.starts_with("v0") ? Value() : Append(value, so_far);
}

void UseGlobalTable(const Inputs& in) {
  const auto global = in.builder->GlobalTable<Text, Text>("global");
  in.left.Join(global, KeyIn, Pair).To("global-join");
  in.left.LeftJoin(global, KeyIn, LeftPair).To("global-left-join");
}

void UseTopics(const Inputs& in) {
  const auto time = [](const Text& value) {
    return absl::FromUnixMillis(std::stoll(value.substr(value.find('@') + 1)));
  };
  const auto timed = in.builder->Stream<Text, Text>("timed", time);
  timed.To("own-time");
  timed.GroupByKey()
      .WindowedBy(TimeWindows{.size = Seconds(10), .grace = Seconds(3)})
      .Count("own-time-windows")
      .ToStream()
      .To("own-time-windows");
  const auto many = in.builder->Stream<Text, Text>("many.*");
  many.GroupByKey().Reduce("pattern", Append).ToStream().To("pattern");
  many.To([](const Value& value) { return value >= "v5" ? "chosen-large" : "chosen-small"; });
  // The Kafka Streams test driver has a single task, so every topic advances the stream time of
  // punctuations. Merge the topics to match that.
  timed.Merge(many).Merge(in.right).To("one-task");
}

void JoinStreamsOuter(const Inputs& in) {
  // The grace period covers all late records, because Kafka Streams treats later ones
  // unpredictably.
  const JoinWindows windows = {.before = Seconds(1), .after = Seconds(3), .grace = Seconds(15)};
  in.left.LeftJoin(in.right, windows, "left-pairs", LeftPair).To("unjoined-left");
  in.left.OuterJoin(in.right, windows, "outer-pairs", OuterPair).To("unjoined-outer");
  in.right.OuterJoin(in.left, {Seconds(4), Seconds(0), Seconds(15)}, "turned-pairs", OuterPair)
      .To("unjoined-turned");
}

void JoinTablesOuter(const Inputs& in) {
  const auto left = in.table1.LeftJoin(in.table2, LeftPair);
  const auto outer = in.table1.Filter(IsLarge).OuterJoin(in.table2, OuterPair);
  left.ToStream().To("tables-left");
  outer.ToStream().To("tables-outer");
  in.left.LeftJoin(outer, LeftPair).To("join-tables-outer");
  outer.GroupBy(ByValue).Count("outer-groups").ToStream().To("tables-outer-groups");
  const auto own = in.table1.Join(in.table1.MapValues(Mark), Pair);
  own.GroupBy(ByValue).Count("self-groups").ToStream().To("tables-self-groups");
  const auto foreign = in.table1.Join(in.table2, "own-foreign", KeyIn, Pair);
  foreign.ToStream().To("foreign-key");
  foreign.GroupBy(ByValue).Count("foreign-groups").ToStream().To("foreign-key-groups");
  in.table1.LeftJoin(in.table2.Filter(IsLarge), "own-foreign-left", KeyIn, LeftPair)
      .ToStream()
      .To("foreign-key-left");
}

void GroupTables(const Inputs& in) {
  const auto groups = in.table1.GroupBy(ByValue);
  groups.Count("groups").ToStream().To("groups");
  groups.Reduce("groups-reduce", Append, Without).ToStream().To("groups-reduce");
  in.table2.GroupBy([](const Text& key, const Text& value) { return std::pair(key, value); })
      .Aggregate("groups-aggregate", Text("<"), AppendOrForget, Without)
      .ToStream()
      .To("groups-aggregate");
  const auto grouped = in.left.GroupByKey();
  grouped.Aggregate("forget", Text("<"), AppendOrForget).ToStream().To("forget");
  grouped.WindowedBy(TimeWindows{.size = Seconds(30), .grace = Seconds(3)})
      .Aggregate("forget-windows", Text("<"), AppendOrForget)
      .ToStream()
      .To("forget-windows");
}

void UseSlidingWindows(const Inputs& in) {
  const auto grouped = in.left.GroupByKey();
  SlidingWindows windows = {.time_difference = Seconds(10), .grace = Seconds(3)};
  grouped.WindowedBy(windows).Aggregate("sliding", Text("<"), Append).ToStream().To("sliding");
  in.left.GroupBy(IsLarge)
      .WindowedBy(SlidingWindows{.time_difference = Seconds(2), .grace = Seconds(20)})
      .Reduce("sliding-reduce", Append)
      .ToStream()
      .To("sliding-reduce");
  windows.emit = EmitStrategy::kOnWindowClose;
  grouped.WindowedBy(windows).Count("final-sliding").ToStream().To("final-sliding");
  grouped.WindowedBy(TimeWindows{.size = Seconds(10), .grace = Seconds(3), .offset = Seconds(4)})
      .Count("offset")
      .ToStream()
      .To("offset");
}

void HoldBack(const Inputs& in) {
  const auto held = in.table1.Suppress("own-held", {.time_limit = Seconds(20)});
  held.ToStream().To("suppress");
  in.left.LeftJoin(held, LeftPair).To("join-suppressed");
  in.left.GroupByKey()
      .Count("to-hold")
      .Suppress("own-few", {.time_limit = Seconds(8), .max_records = 3})
      .ToStream()
      .To("suppress-few");
}

void UseVersions(const Inputs& in) {
  const auto table = in.builder->Table<Text, Text>("versioned", "own-versions",
                                                   {.history_retention = Seconds(10)});
  table.ToStream().To("versions");
  table.Filter(IsLarge).ToStream().To("versions-filter");
  in.left.LeftJoin(table, LeftPair).To("versions-join");
  in.left.Join(table.MapValues(Mark), Pair).To("versions-join-map-values");
  in.right.LeftJoin(table, Seconds(4), "own-waiting", LeftPair).To("versions-grace");
  table.OuterJoin(in.table2, OuterPair).ToStream().To("versions-tables");
  table.GroupBy(ByValue).Count("version-groups").ToStream().To("versions-groups");
}

void Cogroup(const Inputs& in) {
  const auto add_length = [](int64_t length, const Text& so_far) {
    return Append(std::to_string(length), so_far);
  };
  const auto lengths =
      in.right.MapValues([](const Text& value) { return static_cast<int64_t>(value[1]); });
  const auto both =
      in.left.GroupByKey().Cogroup<Text>(Append).Cogroup(lengths.GroupByKey(), add_length);
  both.Aggregate("cogroup", "<").ToStream().To("cogroup");
  // Kafka Streams tracks stream time per cogrouped stream, so use a grace period that makes no
  // record late.
  both.Aggregate("cogroup-windows", "<", TimeWindows{.size = Seconds(10), .grace = Seconds(15)})
      .ToStream()
      .To("cogroup-windows");
  both.Aggregate("cogroup-sliding", "<",
                 SlidingWindows{.time_difference = Seconds(5), .grace = Seconds(15)})
      .ToStream()
      .To("cogroup-sliding");
  both.Aggregate("cogroup-sessions", "<", {.gap = Seconds(5), .grace = Seconds(15)}, Pair)
      .ToStream()
      .To("sessions-cogroup");
}

// Stores each value under key + value, and emits the results of scans.
void ScanKeys(const Inputs& in) {
  using Store = KeyValueStore<Text, Text>;
  const auto scan = [](FixedKeyProcessorContext<Text>& context, const Text& key, const Text& value,
                       Store& store) -> absl::Status {
    IsLarge(value) ? store.Put(key + value, value) : store.Delete(key + "v" + char(value[1] + 5));
    Text found;
    const auto note = [&](const Text& stored, const Text&, absl::Time) {
      found += stored + ",";
      return found.size() < 40;
    };
    EVENTLOG_RETURN_IF_ERROR(store.PrefixScan(key, note));
    found += "|";
    EVENTLOG_RETURN_IF_ERROR(store.Range(key + value, "cv7", note));
    return context.Forward(found);
  };
  const auto scanned =
      in.right.ProcessValues<Text>(scan, in.builder->AddStateStore<Text, Text>("scanned"));
  scanned.To("scans");
  scanned.GroupByKey().Count("scans").ToStream().To("scans-count");
}

// Stores each value in a one-second window. Sets the timestamp and headers of its results.
void ScanWindows(const Inputs& in) {
  using Context = ProcessorContext<Text, Text>;
  using Store = WindowStore<Text, Text>;
  const auto scan = [](Context& context, const Text& key, const Text& value,
                       Store& store) -> absl::Status {
    const absl::Time second = absl::FromUnixSeconds(absl::ToUnixSeconds(context.timestamp()));
    store.Put(key, second, value);
    Text found;
    EVENTLOG_RETURN_IF_ERROR(store.Fetch(key, second - Seconds(30), second + Seconds(2),
                                         [&](const Text&, absl::Time start, const Text& kept) {
                                           found += fmt::format("{}{},", kept,
                                                                (second - start) / Seconds(1));
                                           return true;
                                         }));
    const std::vector<Header> headers = {{"trace", value}};
    return context.Forward(key, found, {.timestamp = second, .headers = headers});
  };
  const auto count = [](const char* name, absl::Duration back) {
    return [=](Context& context, Store& store) -> absl::Status {
      int windows = 0;
      EVENTLOG_RETURN_IF_ERROR(
          store.FetchAll(context.timestamp() - back, context.timestamp(),
                         [&](const Text&, absl::Time, const Text&) { return ++windows > 0; }));
      return context.Forward(name, std::to_string(windows));
    };
  };
  const auto [often, rarely, scans] =
      in.right
          .Process<Text, Text>(scan, {.interval = Seconds(7)}, count("often", Seconds(7)),
                               Punctuation{.interval = Seconds(60)}, count("rarely", Seconds(60)),
                               in.builder->AddWindowStore<Text, Text>("seconds"))
          .Branch([](const Text& key, const Text&) { return key == "often"; },
                  [](const Text& key, const Text&) { return key == "rarely"; });
  often.To("window-scans-often");
  rarely.To("window-scans-rarely");
  scans.To("window-scans");
}

}  // namespace

void AddMoreTopologies(const Inputs& in) {
  for (const auto add :
       {UseGlobalTable, UseTopics, JoinStreamsOuter, JoinTablesOuter, GroupTables,
        UseSlidingWindows, HoldBack, UseVersions, Cogroup, ScanKeys, ScanWindows}) {
    add(in);
  }
}

}  // namespace eventlog::streams_judge
