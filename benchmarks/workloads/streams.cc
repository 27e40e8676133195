// The throughput of streams applications, on one thread and in memory. kafka_streams/ has the same
// benchmarks for Kafka Streams.
#include "eventlog/streams.h"

#include <optional>
#include <string>
#include <vector>

#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

using Text = std::string;

constexpr int64_t kKeys = 10'000;
constexpr char kResults[] = "results";
constexpr char kTable[] = "table";  // contains every key

// Creates a topic with `count` records and `keys` distinct keys. With `spaced`, their timestamps
// are 1 ms apart instead of the append time.
OpenedTopic Filled(int64_t count, int64_t keys, bool spaced = false) {
  OpenedTopic opened({.memory = true}, {.partitions = 1});
  Check(opened.log.OpenTopic(kResults).status());
  std::vector<ProducerRecord> records(1000);
  std::vector<Text> names(records.size());
  for (int64_t i = 0; i < count;) {
    for (std::size_t j = 0; j < records.size(); ++j, ++i) {
      names[j] = std::to_string(i * 7919 % keys);  // a prime, so that adjacent keys differ
      records[j] = {.key = names[j], .value = kValue};
      if (spaced) records[j].timestamp = absl::FromUnixMillis(i);
    }
    Check(opened.topic.AppendAll(records));
  }
  return opened;
}

Streams Start(Log* log, const StreamsBuilder& program) {
  return Value(Streams::Start(*log, program, {.application_id = "bench", .num_stream_threads = 0}));
}

double Rate(const StreamsBuilder& program, int64_t count, bool spaced) {
  OpenedTopic opened = Filled(count, kKeys, spaced);
  const Topic table = Value(opened.log.OpenTopic(kTable));
  for (int64_t key = 0; key < kKeys; ++key) {
    Check(table.Append({.key = std::to_string(key), .value = kValue}).status());
  }
  Streams streams = Start(&opened.log, program);
  return Millions(count, SecondsOf([&] { Check(streams.CatchUp()); }));
}

StreamsBuilder FilterAndMap() {
  StreamsBuilder builder;
  builder.Stream<Text, Text>(kTopic)
      .Filter([](const Text& value) { return !value.empty(); })
      .MapValues([](const Text& value) { return value.substr(0, 50); })
      .To(kResults);
  return builder;
}

StreamsBuilder Count(bool moves) {
  StreamsBuilder builder;
  const auto records = builder.Stream<Text, Text>(kTopic);
  const auto key = [](const Text& old_key, const Text&) { return old_key; };
  (moves ? records.SelectKey(key) : records).GroupByKey().Count("counts");
  return builder;
}

// Half of the records have a match, and the others wait for one.
StreamsBuilder LeftJoin() {
  StreamsBuilder builder;
  const auto records = builder.Stream<Text, Text>(kTopic);
  const auto even = [](const Text& key, const Text&) { return key.back() % 2 == 0; };
  records
      .LeftJoin(
          records.Filter(even), {absl::Seconds(1), absl::Seconds(1)}, "join",
          [](const Text& value, const std::optional<Text>& other) { return other.value_or(value); })
      .To(kResults);
  return builder;
}

StreamsBuilder GlobalJoin() {
  StreamsBuilder builder;
  builder.Stream<Text, Text>(kTopic)
      .Join(
          builder.GlobalTable<Text, Text>(kTable), [](const Text& key, const Text&) { return key; },
          [](const Text&, const Text& found) { return found; })
      .To(kResults);
  return builder;
}

StreamsBuilder PutAndScan() {
  StreamsBuilder builder;
  const auto scan = [](FixedKeyProcessorContext<int64_t>& context, const Text& key,
                       const Text& value, KeyValueStore<Text, Text>& store) {
    const Text padded = Text(4 - key.size(), '0') + key;
    store.Put(padded, value);
    int64_t found = 0;
    Check(store.PrefixScan(padded.substr(0, 3),
                           [&](const Text&, const Text&, absl::Time) { return ++found > 0; }));
    return context.Forward(found);
  };
  builder.Stream<Text, Text>(kTopic)
      .ProcessValues<int64_t>(scan, builder.AddStateStore<Text, Text>("store"))
      .To(kResults);
  return builder;
}

double RestoreMilliseconds(int64_t keys) {
  OpenedTopic opened = Filled(keys, keys);
  Check(Start(&opened.log, Count(false)).CatchUp());
  return 1e3 * SecondsOf([&] { Start(&opened.log, Count(false)); });
}

}  // namespace

Benchmarks StreamBenchmarks(const Settings& settings) {
  const int64_t count = settings.Amount(3'000'000);
  const auto rate = [=](const char* name, StreamsBuilder (*program)(), double bar,
                        const char* remark, bool spaced = false) {
    return Benchmark{.name = name,
                     .unit = "million records/s",
                     .bar = AtLeast(bar, 2 * bar),
                     .measure = [=] { return Measurement{Rate(program(), count, spaced)}; },
                     .remark = remark};
  };
  return {
      rate("streams_filter_and_map", FilterAndMap, 2, "each record is read and written once"),
      rate(
          "streams_count", [] { return Count(false); }, 1, "10,000 keys"),
      rate(
          "streams_count_repartitioned", [] { return Count(true); }, 0.4,
          "each record goes through one more topic"),
      rate("streams_left_join", LeftJoin, 0.1, "of two streams; half of the records find none",
           /*spaced=*/true),
      rate("streams_global_join", GlobalJoin, 1, "10,000 keys"),
      rate("streams_put_and_scan", PutAndScan, 0.3, "each scan finds ten of 10,000 keys"),
      {.name = "streams_restore_million_keys_ms",
       .unit = "milliseconds",
       .bar = AtMost(1000, 500),
       .measure = [] { return Measurement{RestoreMilliseconds(1'000'000)}; },
       .remark = "until a program with a store of a million counts goes on"},
  };
}

}  // namespace eventlog::bench
