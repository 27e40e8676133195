// Judge.java has the same topologies.
#include <optional>
#include <utility>

#include "components/streams/judge/topologies.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::streams_judge {
namespace {

void UseStreams(const Inputs& in) {
  in.left.Filter(IsLarge).To("filter");
  in.left.MapValues(Mark).To("map-values");
  in.left.Merge(in.left.MapValues(Mark)).To("merge-twice");
  in.left.Merge(in.right).To("merge");
  const auto [large, three, rest] =
      in.left.Branch(IsLarge, [](const Text& value) { return value.starts_with("v3"); });
  large.To("branch-large");
  three.To("branch-three");
  rest.To("branch-rest");
  in.left.FlatMapValues(Words).To("flat-map-values");
  in.left.SelectKey([](const Text& value) { return value; }).To("select-key");
  in.left.Map([](const Text& value) { return std::pair(ToNumber(value), value); }).To("map");
  in.left
      .FlatMap([](const Text& value) {
        return std::vector<std::pair<Text, Text>>{{value, "whole"}, {value.substr(1), "end"}};
      })
      .To("flat-map");
}

// Functions that also receive tombstones.
void UseDeletions(const Inputs& in) {
  using Value = std::optional<Text>;
  const auto name = [](const Value& value) { return value.value_or("gone"); };
  const auto turn = [](const Value& value) { return value.has_value() ? Value() : Value("new"); };
  in.left.Filter([](const Value& value) { return value < "v5"; }).To("filter-all");
  in.left.MapValues(turn).To("map-values-all");
  in.left.SelectKey(name).To("select-key-all");
  in.left.Map([=](const Value& value) { return std::pair(name(value), turn(value)); })
      .To("map-all");
  in.left
      .FlatMap([=](const Value& value) {
        return std::vector<std::pair<Text, Value>>{{name(value), value}, {"every", turn(value)}};
      })
      .To("flat-map-all");
  in.left.FlatMapValues([=](const Value& value) { return std::vector<Value>{value, turn(value)}; })
      .To("flat-map-values-all");
  const auto [gone, rest] = in.left.Branch([](const Value& value) { return !value.has_value(); });
  gone.To("branch-gone");
  rest.To("branch-values");
  in.right
      .Process<Text, Text>(
          [=](ProcessorContext<Text, Text>& context, const Text& key, const Value& value) {
            if (!value.has_value()) return context.Forward(key + "!", std::nullopt);
            return context.Forward(key + "!", *value);
          })
      .To("process-all");
}

void Aggregate(const Inputs& in) {
  const auto grouped = in.left.GroupByKey();
  in.left.FlatMapValues(Words)
      .GroupBy([](const Text& word) { return word; })
      .Count("words")
      .ToStream()
      .To("count");
  grouped.Reduce("reduce", Append).ToStream().To("reduce");
  grouped
      .Aggregate("aggregate", int64_t{100},
                 [](const Text& value, int64_t sum) { return sum + ToNumber(value); })
      .ToStream()
      .To("aggregate");
  in.left.GroupBy(ToNumber).Count("numbers").ToStream().To("numbers");
  in.left.GroupBy(ToDecimal).Reduce("decimals", Append).ToStream().To("decimals");
}

void UseWindows(const Inputs& in) {
  const auto grouped = in.left.GroupByKey();
  const auto counts =
      grouped
          .WindowedBy(TimeWindows{.size = Seconds(10), .advance = Seconds(5), .grace = Seconds(3)})
          .Count("hopping");
  counts.ToStream().To("hopping");
  counts.Filter(IsNoThird).ToStream().To("hopping-filter");
  counts.MapValues([](int64_t count) { return "n" + std::to_string(count); })
      .ToStream()
      .To("hopping-map-values");
  grouped.WindowedBy(TimeWindows{.size = Seconds(10), .advance = Seconds(3)})
      .Reduce("uneven", Append)
      .ToStream()
      .To("uneven");
  in.left.GroupBy(ToNumber)
      .WindowedBy(TimeWindows{.size = Seconds(7), .grace = Seconds(60)})
      .Aggregate("number-windows", Text(), Append)
      .ToStream()
      .To("number-windows");
}

void UseFinalWindows(const Inputs& in) {
  const auto grouped = in.left.GroupByKey();
  constexpr EmitStrategy kOnce = EmitStrategy::kOnWindowClose;
  const TimeWindows tumbling = {.size = Seconds(10), .grace = Seconds(3), .emit = kOnce};
  grouped.WindowedBy(tumbling).Count("final").ToStream().To("final");
  grouped
      .WindowedBy(TimeWindows{
          .size = Seconds(10), .advance = Seconds(3), .grace = Seconds(1), .emit = kOnce})
      .Reduce("final-uneven", Append)
      .ToStream()
      .To("final-uneven");
  in.left.GroupBy(ToNumber)
      .WindowedBy(tumbling)
      .Count("final-numbers")
      .ToStream()
      .To("final-numbers");
  in.left.GroupBy(ToDecimal)
      .WindowedBy(TimeWindows{.size = Seconds(4), .emit = kOnce})
      .Count("final-decimals")
      .ToStream()
      .To("final-decimals");
}

// Joins tables that are keyed by windows or sessions.
void JoinWindowTables(const Inputs& in) {
  const auto share = [](int64_t one, int64_t other) { return fmt::format("{}/{}", one, other); };
  const auto share_if_any = [](int64_t one, const std::optional<int64_t>& other) {
    return fmt::format("{}/{}", one, other.value_or(0));
  };
  TimeWindows windows = {.size = Seconds(10), .grace = Seconds(3), .retention = absl::Hours(5)};
  const auto left = in.left.GroupByKey().WindowedBy(windows).Count("left-windows");
  const auto right = in.right.GroupByKey().WindowedBy(windows).Count("right-windows");
  left.Join(right, share).ToStream().To("windows");
  left.ToStream().LeftJoin(right, share_if_any).To("windows-left-join");
  left.ToStream().Join(right.Filter(IsNoThird), share).To("windows-join-filter");
  windows.emit = EmitStrategy::kOnWindowClose;
  in.left.GroupByKey()
      .WindowedBy(windows)
      .Count("final-left-windows")
      .ToStream()
      .LeftJoin(right, share_if_any)
      .To("final-windows-left-join");
  const SessionWindows gap = {.gap = Seconds(9), .grace = Seconds(3), .retention = absl::Hours(5)};
  const auto left_sessions = in.left.GroupByKey().WindowedBy(gap).Count("left-sessions");
  const auto right_sessions = in.right.GroupByKey().WindowedBy(gap).Count("right-sessions");
  left_sessions.Join(left_sessions.MapValues([](int64_t count) { return 2 * count; }), share)
      .ToStream()
      .To("sessions-own-join");
  left_sessions.ToStream().LeftJoin(right_sessions, share_if_any).To("sessions-left-join");
}

void UseSessions(const Inputs& in) {
  const auto grouped = in.left.GroupByKey();
  const SessionWindows gap = {.gap = Seconds(2), .grace = Seconds(3)};
  const auto counts = grouped.WindowedBy(gap).Count("sessions");
  counts.ToStream().To("sessions");
  counts.Filter(IsNoThird).ToStream().To("sessions-filter");
  grouped.WindowedBy(gap).Reduce("sessions-reduce", Append).ToStream().To("sessions-reduce");
  in.left.GroupBy(ToDecimal)
      .WindowedBy(SessionWindows{.gap = Seconds(1)})
      .Aggregate("sessions-decimals", Text("<"), Append,
                 [](const Text& one, const Text& other) { return Append(other, one); })
      .ToStream()
      .To("sessions-decimals");
  SessionWindows once = gap;
  once.emit = EmitStrategy::kOnWindowClose;
  grouped.WindowedBy(once).Count("final-sessions").ToStream().To("final-sessions");
  once.gap = Seconds(4);
  once.grace = Seconds(0.5);
  in.left.GroupBy(ToNumber)
      .WindowedBy(once)
      .Reduce("final-sessions-numbers", Append)
      .ToStream()
      .To("final-sessions-numbers");
}

void UseTables(const Inputs& in) {
  in.table1.ToStream().To("table");
  in.table1.Filter(IsLarge).ToStream().To("table-filter");
  in.table1.MapValues(Mark).ToStream().To("table-map-values");
  in.table1.MapValues(Mark).Filter(IsLarge).ToStream().To("table-map-filter");
  in.left.ToTable("left-table").ToStream().To("to-table");
  in.right.SelectKey([](const Text& value) { return value; })
      .ToTable("right-table")
      .ToStream()
      .To("to-table-by-value");
}

void JoinTables(const Inputs& in) {
  const auto pair = [](const Text& one, const std::optional<Text>& other) {
    return Pair(one, other.value_or("null"));
  };
  const auto large = in.table1.Filter(IsLarge);
  const auto marked = in.table2.MapValues(Mark);
  const auto joined = in.table1.Join(in.table2, Pair);
  joined.ToStream().To("tables");
  large.Join(marked, Pair).ToStream().To("tables-computed");
  joined.Filter(IsLarge).ToStream().To("tables-filter");
  joined.Join(large, Pair).ToStream().To("tables-thrice");
  in.left.Join(in.table1, Pair).To("join");
  in.left.LeftJoin(in.table1, pair).To("left-join");
  in.left.Join(large, Pair).To("join-filter");
  in.left.LeftJoin(marked, pair).To("left-join-map-values");
  in.left.Repartition("again").LeftJoin(in.table1, pair).To("left-join-again");
  in.left.Join(joined, Pair).To("join-tables");
  const auto last = in.left.GroupByKey().Reduce("last", Append);
  in.left.Join(last, Pair).To("join-own-table");
  last.Join(in.table1, Pair).ToStream().To("tables-aggregate");
}

void JoinStreams(const Inputs& in) {
  const JoinWindows windows = {.before = Seconds(1), .after = Seconds(3), .grace = Seconds(2)};
  const auto value = [](const Text& text) { return text; };
  in.left.Join(in.right, windows, "pairs", Pair).To("pairs");
  in.left.Join(in.left, {.before = Seconds(0.5), .after = Seconds(0.5)}, "own-pairs", Pair)
      .To("own-pairs");
  in.left.SelectKey(value)
      .Join(in.right.SelectKey(value), windows, "value-pairs", Pair)
      .To("value-pairs");
}

// Stores values, and emits and deletes all of them every ten seconds.
void Process(const Inputs& in) {
  using Context = ProcessorContext<Text, Text>;
  using Memory = KeyValueStore<Text, Text>;
  const auto remember = [](Context& context, const Text& key, const Text& value,
                           Memory& memory) -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(const auto before, memory.Get(key));
    const Text now = Append(value, before.value_or(""));
    memory.Put(key, now);
    return context.Forward(key, Pair(value, now));
  };
  const auto emit_all = [](Context& context, Memory& memory) -> absl::Status {
    absl::Status told;
    EVENTLOG_RETURN_IF_ERROR(memory.All([&](const Text& key, const Text& value, absl::Time) {
      told = context.Forward(key, value);
      memory.Delete(key);
      return told.ok();
    }));
    return told;
  };
  in.right
      .Process<Text, Text>(remember, Punctuation{.interval = Seconds(10)}, emit_all,
                           in.builder->AddStateStore<Text, Text>("memory"))
      .To("process");
}

}  // namespace

void AddBasicTopologies(const Inputs& in) {
  for (const auto add :
       {UseStreams, UseDeletions, Aggregate, UseWindows, UseFinalWindows, JoinWindowTables,
        UseSessions, UseTables, JoinTables, JoinStreams, Process}) {
    add(in);
  }
}

}  // namespace eventlog::streams_judge
