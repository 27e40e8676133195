// The eventlog version of the topology in Handover.java, with commands for its input and output:
//   handover append LOG FROM TO   appends the records numbered FROM to TO - 1
//   handover run LOG              processes all available input
//   handover print LOG RECORDS    prints the results of the first RECORDS records
#include <algorithm>
#include <cstdint>
#include <iostream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"
#include "eventlog/streams.h"
#include "fmt/format.h"

namespace eventlog::streams_handover {
namespace {

using Text = std::string;

constexpr const char* kResults[] = {"counts",         "windows",       "final-windows", "sessions",
                                    "final-sessions", "joined",        "pairs",         "groups",
                                    "sliding",        "final-sliding", "cogroup",       "tables",
                                    "left-pairs",     "outer-pairs",   "recent"};

// Timestamps are unique, and no record is late enough to be dropped.
absl::Time TimeOf(int i) {
  const int delay = i % 7 == 0 ? 1000 : 0;
  return absl::FromUnixMillis(1'700'000'000'000 + int64_t{i} * 40 + i % 40 - delay);
}

// Appends the records numbered `from` to `to` - 1. Their contents are deterministic.
absl::Status Append(Log* log, int from, int to) {
  for (int i = from; i < to; ++i) {
    EVENTLOG_ASSIGN_OR_RETURN(const Topic topic, log->OpenTopic(i % 4 == 3 ? "right" : "left"));
    EVENTLOG_RETURN_IF_ERROR(topic.Append({.key = fmt::format("k{}", i * 31 % 11),
                                           .value = fmt::format("v{}-v{}", i, i % 13),
                                           .timestamp = TimeOf(i)}));
  }
  return absl::OkStatus();
}

void AddCounts(const KStream<Text, Text>& left) {
  constexpr EmitStrategy kOnce = EmitStrategy::kOnWindowClose;
  const auto grouped = left.GroupByKey();
  TimeWindows windows = {.size = absl::Seconds(10), .grace = absl::Seconds(2)};
  grouped.WindowedBy(windows).Count("windows").ToStream().To("windows");
  windows.emit = kOnce;
  grouped.WindowedBy(windows).Count("final-windows").ToStream().To("final-windows");
  SessionWindows sessions = {.gap = absl::Seconds(1), .grace = absl::Seconds(2)};
  grouped.WindowedBy(sessions).Count("sessions").ToStream().To("sessions");
  sessions.emit = kOnce;
  grouped.WindowedBy(sessions).Count("final-sessions").ToStream().To("final-sessions");
}

Text Outer(const std::optional<Text>& one, const std::optional<Text>& other) {
  return one.value_or("null") + "+" + other.value_or("null");
}

void AddGroups(const KStream<Text, Text>& left, const KStream<Text, Text>& right,
               const KTable<Text, Text>& latest) {
  const auto grouped = left.GroupByKey();
  SlidingWindows windows = {.time_difference = absl::Seconds(2), .grace = absl::Seconds(2)};
  grouped.WindowedBy(windows).Count("sliding").ToStream().To("sliding");
  windows.emit = EmitStrategy::kOnWindowClose;
  grouped.WindowedBy(windows).Count("final-sliding").ToStream().To("final-sliding");
  const auto add = [](const Text& value, int64_t sum) { return sum + std::ssize(value); };
  const auto sums =
      grouped.Cogroup<int64_t>(add).Cogroup(right.GroupByKey(), add).Aggregate("cogroup", 0);
  sums.ToStream().To("cogroup");
  latest.OuterJoin(left.ToTable("latest-left"), Outer).ToStream().To("tables");
  // Group by a function of the key, so that the order within a group does not depend on thread
  // timing.
  latest.GroupBy([](const Text& key, const Text& value) { return std::pair(key + "!", value); })
      .Aggregate("groups", int64_t{0}, add, [](const Text&, int64_t sum) { return sum - 1; })
      .ToStream()
      .To("groups");
}

// Counts the key's values in the last two seconds.
void AddRecentCounts(StreamsBuilder* builder, const KStream<Text, Text>& left) {
  const auto count = [](FixedKeyProcessorContext<int64_t>& context, const Text& key,
                        const Text& value, WindowStore<Text, Text>& store) -> absl::Status {
    const absl::Time now = context.timestamp();
    store.Put(key, now, value);
    int64_t found = 0;
    EVENTLOG_RETURN_IF_ERROR(
        store.Fetch(key, now - absl::Seconds(2), now,
                    [&](const Text&, absl::Time, const Text&) { return ++found > 0; }));
    return context.Forward(found);
  };
  left.ProcessValues<int64_t>(count, builder->AddWindowStore<Text, Text>("recent")).To("recent");
}

absl::Status Process(Log* log) {
  StreamsBuilder builder;
  const auto left = builder.Stream<Text, Text>("left");
  left.FlatMapValues([](const Text& value) { return absl::StrSplit(value, '-'); })
      .GroupBy([](const Text& word) { return word; })
      .Count("counts")
      .ToStream()
      .To("counts");
  AddCounts(left);
  const auto right = builder.Stream<Text, Text>("right");
  const auto pair = [](const Text& one, const Text& other) { return one + "+" + other; };
  const auto latest = right.ToTable("latest");
  left.Join(latest, pair).To("joined");
  AddGroups(left, right, latest);
  AddRecentCounts(&builder, left);
  const JoinWindows near = {absl::Milliseconds(500), absl::Milliseconds(500), absl::Seconds(2)};
  left.LeftJoin(right, near, "left-pairs", Outer).To("left-pairs");
  left.OuterJoin(right, near, "outer-pairs", Outer).To("outer-pairs");
  left.Join(right,
            {.before = absl::Seconds(1), .after = absl::Seconds(1), .grace = absl::Seconds(2)},
            "pairs", pair)
      .To("pairs");
  EVENTLOG_ASSIGN_OR_RETURN(auto streams,
                            Streams::Start(*log, builder, {.application_id = "handover"}));
  EVENTLOG_RETURN_IF_ERROR(streams.CatchUp());
  return streams.Close();
}

absl::StatusOr<std::vector<Text>> ReadResults(Log* log, const Text& topic, int32_t partition,
                                              absl::Time settled) {
  // The interleaving of records in a repartition topic depends on thread timing.
  const bool is_mixed = topic == "counts";
  // Kafka Streams emits an unmatched record only some time after its join window has closed.
  const bool is_delayed = topic.ends_with("-pairs");
  EVENTLOG_ASSIGN_OR_RETURN(auto consumer,
                            log->NewConsumer({.assignment = {{topic, partition}},
                                              .isolation_level = IsolationLevel::kReadCommitted}));
  std::vector<Text> results;
  ConsumerRecords records;
  do {
    EVENTLOG_RETURN_IF_ERROR(consumer.Poll(absl::ZeroDuration(), &records));
    for (const RecordView& record : records) {
      if (is_delayed && record.timestamp() > settled) continue;
      results.push_back(
          fmt::format("{}-{} {} {} {}\n", topic, partition, absl::CHexEscape(Text(record.key())),
                      record.is_tombstone() ? "null" : absl::CHexEscape(Text(record.value())),
                      is_mixed ? 0 : absl::ToUnixMillis(record.timestamp())));
    }
  } while (!records.caught_up());
  if (is_mixed || is_delayed || topic == "groups") std::sort(results.begin(), results.end());
  return results;
}

absl::Status Print(Log* log, int records) {
  const absl::Time settled = TimeOf(records) - absl::Seconds(10);
  for (const char* topic : kResults) {
    for (int32_t partition = 0; partition < 3; ++partition) {
      EVENTLOG_ASSIGN_OR_RETURN(const auto results, ReadResults(log, topic, partition, settled));
      for (const Text& result : results) std::cout << result;
    }
  }
  return absl::OkStatus();
}

absl::Status Main(const std::vector<Text>& arguments) {
  EVENTLOG_ASSIGN_OR_RETURN(Log log, Log::Open({.directory = arguments[2]}));
  for (const char* input : {"left", "right"}) {
    EVENTLOG_RETURN_IF_ERROR(log.OpenTopic(input, {.partitions = 3}));
  }
  for (const char* result : kResults) {
    EVENTLOG_RETURN_IF_ERROR(log.OpenTopic(result, {.partitions = 3}));
  }
  if (arguments[1] == "run") return Process(&log);
  if (arguments[1] == "print") return Print(&log, std::stoi(arguments[3]));
  return Append(&log, std::stoi(arguments[3]), std::stoi(arguments[4]));
}

}  // namespace
}  // namespace eventlog::streams_handover

int main(int argc, char** argv) {
  const absl::Status status = eventlog::streams_handover::Main({argv, argv + argc});
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
