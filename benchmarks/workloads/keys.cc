// Key lookups, conditional appends and compaction.
#include <filesystem>
#include <functional>
#include <memory>
#include <random>
#include <utility>
#include <vector>

#include "baselines/files.h"
#include "harness/child.h"
#include "harness/measure.h"
#include "peers/lmdb_store.h"
#include "peers/sqlite_events.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr int64_t kLookups = 5000;
constexpr int64_t kHotKeys = 100;
constexpr int64_t kCachedKeys = 20;  // their batches fit into the cache
constexpr int64_t kWorkingSetKeys = 100'000;
constexpr int64_t kLargeCacheBytes = 256 << 20;  // for the records of these keys
constexpr char kLag[] = "min.compaction.lag.ms";

// A topic that indexes its keys, and LMDB, each with the same records. Made once for all
// repetitions.
class KeyedStores {
 public:
  explicit KeyedStores(const Settings& settings)
      : parent_(settings.directory), count_(settings.Amount(10'000'000)) {}

  // Median microseconds of a lookup among all keys, or among a few that are looked up often.
  Measurement Lookup(int64_t keys) const {
    Open(LogTuning().cache_bytes);
    return MedianMicros(keys, kLookups);
  }
  Measurement LookupAll() const { return Lookup(count_); }
  // Like Lookup, when both sides have a large working set in the memory of the process.
  Measurement LookupWorkingSet() const {
    Open(kLargeCacheBytes);
    for (int64_t i = 0; i < kWorkingSetKeys; ++i) {
      LookUpOurs(i * (count_ / kWorkingSetKeys));
      LookUpTheirs(i * (count_ / kWorkingSetKeys));
    }
    return MedianMicros(kWorkingSetKeys, kWorkingSetKeys);
  }

 private:
  void LookUpOurs(int64_t key) const {
    Check(Value(opened_->topic.Latest(KeyOf(key))).offset == key,
          "the lookup returned the wrong record");
  }
  void LookUpTheirs(int64_t key) const {
    Check(lmdb_->Get(static_cast<std::size_t>(key)).size() == kValueBytes,
          "LMDB returned the wrong value");
  }
  Measurement MedianMicros(int64_t keys, int64_t lookups) const {
    std::mt19937_64 rng(1);
    const auto median = [&](const std::function<void(int64_t)>& look_up) {
      std::vector<double> seconds;
      for (int64_t i = 0; i < lookups; ++i) {
        const auto key =
            static_cast<int64_t>(rng() % static_cast<uint64_t>(keys)) * (count_ / keys);
        seconds.push_back(SecondsOf([&] { look_up(key); }));
      }
      return Median(seconds) * 1e6;
    };
    return {median([&](int64_t key) { LookUpOurs(key); }),
            median([&](int64_t key) { LookUpTheirs(key); })};
  }
  // Reopens the log if its cache has another size.
  void Open(int64_t cache_bytes) const {
    Make();
    LogOptions options = opened_->log.options();
    if (std::exchange(options.tuning.cache_bytes, cache_bytes) == cache_bytes) return;
    Check(opened_->log.Close());
    opened_ = std::make_unique<OpenedTopic>(options, TopicOptions{});
    Check(opened_->log.RunMaintenance());  // builds the key indexes
  }
  void Make() const {
    if (scratch_ != nullptr) return;
    scratch_ = std::make_unique<Scratch>(parent_);
    opened_ = std::make_unique<OpenedTopic>(
        LogOptions{.directory = *scratch_ / "eventlog"},
        TopicOptions{.durability = Durability::kProcess, .key_index = true});
    AppendTogether(opened_->topic, count_, 100);
    lmdb_scratch_ = std::make_unique<Scratch>(parent_);
    lmdb_ = std::make_unique<LmdbStore>(lmdb_scratch_->path(), Commits::kProcess);
    lmdb_->Append(count_, kValue);
  }

  const std::string parent_;
  const int64_t count_;
  mutable std::unique_ptr<Scratch> scratch_;
  mutable std::unique_ptr<OpenedTopic> opened_;
  mutable std::unique_ptr<Scratch> lmdb_scratch_;
  mutable std::unique_ptr<LmdbStore> lmdb_;
};

// A topic and a clustered SQLite table, each with the interleaved events of 1,000 aggregates. Made
// once for all repetitions.
class Aggregates {
 public:
  explicit Aggregates(const Settings& settings) : parent_(settings.directory) {}

  // Median microseconds of History, and of reading the topic to find the same events.
  Measurement VersusScan() {
    Make();
    return {History(), MedianMicros(5, [&](int64_t key) {
              Consumer consumer = Value(opened_->log.NewConsumer({.topics = {kTopic}}));
              ConsumerRecords records;
              int64_t found = 0;
              do {
                Check(consumer.Poll(absl::ZeroDuration(), &records));
                for (const RecordView& record : records)
                  found += record.key() == KeyOf(key) ? 1 : 0;
              } while (!records.caught_up());
              return found;
            })};
  }
  Measurement VersusSqlite() {
    Make();
    return {History(), MedianMicros(kHistories, [&](int64_t key) {
              return std::ssize(sqlite_->History(key));
            })};
  }

 private:
  static constexpr int64_t kAggregates = 1000;
  static constexpr int64_t kEventsEach = 1000;
  static constexpr int kHistories = 100;

  // `load` returns the number of events of an aggregate.
  double MedianMicros(int runs, const std::function<int64_t(int64_t key)>& load) {
    std::vector<double> seconds;
    for (int i = 0; i < runs; ++i) {
      const auto key = static_cast<int64_t>(rng_() % kAggregates);
      seconds.push_back(SecondsOf([&] { Check(load(key) == kEventsEach, "events are missing"); }));
    }
    return Median(seconds) * 1e6;
  }
  double History() {
    ConsumerRecords records;
    return MedianMicros(kHistories, [&](int64_t key) {
      Check(opened_->topic.History(KeyOf(key), 0, &records));
      return std::ssize(records);
    });
  }
  void Make() {
    if (scratch_ != nullptr) return;
    scratch_ = std::make_unique<Scratch>(parent_);
    opened_ = std::make_unique<OpenedTopic>(
        LogOptions{.directory = *scratch_ / "eventlog"},
        TopicOptions{.durability = Durability::kProcess, .key_index = true});
    for (int64_t i = 0; i < kEventsEach; ++i) AppendSingly(opened_->topic, kAggregates);
    Check(opened_->log.RunMaintenance());  // builds the key indexes
    sqlite_ = std::make_unique<SqliteEvents>(scratch_->path(), kEventsEach * kAggregates,
                                             kAggregates, kValue);
  }

  const std::string parent_;
  std::mt19937_64 rng_{1};
  std::unique_ptr<Scratch> scratch_;
  std::unique_ptr<OpenedTopic> opened_;
  std::unique_ptr<SqliteEvents> sqlite_;
};

// Median microseconds of an append that expects its key to be new, in a topic with `keys` keys and
// in one with a tenth as many.
Measurement NewKeys(const std::string& parent, int64_t keys) {
  const Scratch scratch(parent);
  OpenedTopic opened({.directory = scratch.path()},
                     {.durability = Durability::kProcess, .key_index = true});
  int64_t next = 0;
  const auto append = [&](int64_t version) {
    Check(opened.topic.Append({.key = KeyOf(next), .value = "", .expected_version = version})
              .status());
    ++next;
  };
  const auto median_at = [&](int64_t size) {
    while (next < size) append(kAnyOffset);
    Check(opened.log.RunMaintenance());  // builds the key indexes and summaries
    std::vector<double> seconds;
    for (int64_t i = 0; i < kLookups; ++i) seconds.push_back(SecondsOf([&] { append(kNoValue); }));
    return Median(seconds) * 1e6;
  };
  const double few = median_at(keys / 10);
  return {median_at(keys), few};
}

// Returns millions of appends per second, with and without expected_offset.
Measurement ExpectedOffsets(const std::string& parent, int64_t count) {
  const auto rate = [&](bool expects) {
    const Scratch scratch(parent);
    const OpenedTopic opened(scratch.path(), Durability::kProcess);
    AppendSingly(opened.topic, 1000);
    return Millions(count, SecondsOf([&] {
                      for (int64_t i = 1000; i < 1000 + count; ++i) {
                        Check(opened.topic
                                  .Append({.key = KeyOf(i),
                                           .value = kValue,
                                           .expected_offset = expects ? i : kAnyOffset})
                                  .status());
                      }
                    }));
  };
  return {rate(true), rate(false)};
}

// Median microseconds of an append that expects the version of one of a hundred keys, and of the
// lookup alone.
Measurement ExpectedVersions(const std::string& parent, int64_t count) {
  const Scratch scratch(parent);
  const OpenedTopic opened({.directory = scratch.path()},
                           {.durability = Durability::kProcess, .key_index = true});
  AppendSingly(opened.topic, kHotKeys);
  std::vector<double> appends;
  std::vector<double> lookups;
  for (int64_t i = 0; i < count; ++i) {
    const int64_t key = i % kHotKeys;
    int64_t version = 0;
    lookups.push_back(SecondsOf([&] { version = Value(opened.topic.Latest(KeyOf(key))).offset; }));
    appends.push_back(SecondsOf([&] {
      Check(opened.topic.Append({.key = KeyOf(key), .value = kValue, .expected_version = version})
                .status());
    }));
  }
  return {Median(appends) * 1e6, Median(lookups) * 1e6};
}

// A closed log whose topic has nine records of each key, in random order, and was never compacted.
// Made once; each repetition compacts a copy.
class UncompactedLog {
 public:
  explicit UncompactedLog(const Settings& settings)
      : parent_(settings.directory), keys_(settings.Amount(10'000'000, 10)) {}

  // Megabytes per second of Topic::Compact, and of copying the files before that.
  Measurement Speed() const {
    const Scratch scratch(parent_);
    const double copying = SecondsOf([&] { CopyTo(scratch / "log"); });
    const double compacting = InChild([&] {
      const OpenedTopic opened = Open(scratch / "log");
      return SecondsOf([&] { Check(opened.topic.Compact()); });
    });
    return {megabytes_ / compacting, megabytes_ / copying};
  }
  double PeakBytes() const {
    const Scratch scratch(parent_);
    CopyTo(scratch / "log");
    return InChild([&] {
      const OpenedTopic opened = Open(scratch / "log");
      Check(opened.topic.Compact());
      return static_cast<double>(PeakResidentBytes());
    });
  }
  // Returns the p99 latency of durable appends in microseconds, during compaction and without it.
  Measurement Appends() const {
    const Scratch scratch(parent_);
    CopyTo(scratch / "log");
    const double alone = InChild([&] {
      OpenedTopic opened = Open(scratch / "log");
      const double p99 = AppendP99(opened, [](int64_t done) { return done < kAppends; });
      Check(opened.log.AlterTopic(kTopic, {.configs = {{kLag, "0"}}}));
      Check(opened.log.Close());
      return p99;
    });
    const double during = InChild([&] {  // compaction starts at Open
      OpenedTopic opened = Open(scratch / "log");
      return AppendP99(opened, [&](int64_t) {
        const TopicDescription topic = Value(opened.log.DescribeTopic(kTopic));
        return topic.partitions[0].compaction.ended == absl::InfinitePast();
      });
    });
    return {during, alone};
  }

 private:
  static constexpr int64_t kRecordsOfKey = 9;
  static constexpr int64_t kAppends = 10'000;

  static OpenedTopic Open(const std::string& directory) {
    return OpenedTopic({.directory = directory}, {});
  }
  static double AppendP99(const OpenedTopic& opened,
                          const std::function<bool(int64_t done)>& keep_going) {
    std::vector<double> seconds;
    while (keep_going(std::ssize(seconds))) {
      for (int i = 0; i < 100; ++i) {
        seconds.push_back(SecondsOf([&] { AppendSingly(opened.topic, 1, std::ssize(seconds)); }));
      }
    }
    return Percentile(seconds, 0.99) * 1e6;
  }
  void Make() const {
    if (scratch_ != nullptr) return;
    scratch_ = std::make_unique<Scratch>(parent_);
    OpenedTopic opened(
        {.directory = *scratch_ / "log"},
        {.configs = {{kLag, "86400000"}}, .cleanup_policy = CleanupPolicy::kCompact});
    std::mt19937_64 rng(1);
    std::vector<int64_t> keys(1000);
    std::vector<ProducerRecord> records(keys.size());
    for (int64_t done = 0; done < keys_ * kRecordsOfKey; done += std::ssize(keys)) {
      for (std::size_t i = 0; i < keys.size(); ++i) {
        keys[i] = static_cast<int64_t>(rng() % static_cast<uint64_t>(keys_));
        records[i] = {.key = KeyOf(keys[i]), .value = kValue};
      }
      Check(opened.topic.AppendAll(records));
    }
    Check(opened.log.RunMaintenance());  // builds the key indexes
    Check(opened.log.Close());
    for (const std::string& file : SegmentFiles(scratch_->path())) {
      megabytes_ += static_cast<double>(std::filesystem::file_size(file)) / 1e6;
    }
  }
  // Copies the log, and evicts both the original and the copy from the page cache.
  void CopyTo(const std::string& directory) const {
    Make();
    std::filesystem::copy(*scratch_ / "log", directory, std::filesystem::copy_options::recursive);
    for (const std::string& file : SegmentFiles(scratch_->path())) Evict(file);
    for (const std::string& file : SegmentFiles(directory)) Evict(file);
  }

  const std::string parent_;
  const int64_t keys_;
  mutable std::unique_ptr<Scratch> scratch_;
  mutable double megabytes_ = 0;
};

Benchmarks LookupBenchmarks(const Settings& settings) {
  const auto stores = std::make_shared<KeyedStores>(settings);
  return {
      {.name = "latest_cached_us",
       .unit = "microseconds",
       .bar = AtMost(5, 2.5),
       .measure = [=] { return Measurement{stores->Lookup(kCachedKeys).ours}; },
       .remark = "one of 20 keys, which the batch cache has"},
      {.name = "latest_us",
       .unit = "microseconds",
       .bar = AtMost(40, 20),
       .measure = [=] { return Measurement{stores->LookupAll().ours}; },
       .remark = "one of 10 million keys, from the page cache"},
      {.name = "latest_vs_lmdb",
       .unit = "microseconds",
       .versus = "LMDB, a lookup of the same keys",
       .ratio = Ratio::kTheirsByOurs,
       .measure = [=] { return stores->LookupAll(); },
       .remark = "LMDB reads in place and has no checksums"},
      {.name = "latest_working_set_vs_lmdb",
       .unit = "microseconds",
       .versus = "LMDB, a lookup of the same keys",
       .ratio = Ratio::kTheirsByOurs,
       .measure = [=] { return stores->LookupWorkingSet(); },
       .remark = "one of 100,000 hot keys; cache_bytes is 256 MiB, and LMDB maps its whole file"},
  };
}

Benchmarks EventSourcingBenchmarks(const Settings& settings) {
  const auto aggregates = std::make_shared<Aggregates>(settings);
  const std::string parent = settings.directory;
  const int64_t many_keys = settings.Amount(40'000'000, 10);
  return {
      {.name = "append_new_key_many_vs_few_keys",
       .unit = "microseconds",
       .versus = "the same with a tenth of the keys",
       .bar = AtMost(3, 2),
       .measure = [=] { return NewKeys(parent, many_keys); },
       .remark = "expects no value; 40 million keys, process durability, from the page cache"},
      {.name = "history_vs_scan",
       .unit = "microseconds",
       .versus = "a consumer that reads the whole topic",
       .bar = AtMost(0.05, 0.03),
       .measure = [=] { return aggregates->VersusScan(); },
       .remark = "one of 1,000 aggregates with 1,000 events each, from the page cache"},
      {.name = "history_vs_sqlite",
       .unit = "microseconds",
       .versus = "SQLite, a WITHOUT ROWID table clustered by the key",
       .ratio = Ratio::kTheirsByOurs,
       .bar = AtLeast(1 / 1.2, 1),  // at most 1.2 times SQLite's time
       .measure = [=] { return aggregates->VersusSqlite(); },
       .remark = "the same events; SQLite reads mapped pages, without checksums"},
  };
}

}  // namespace

Benchmarks KeyBenchmarks(const Settings& settings) {
  const auto uncompacted = std::make_shared<UncompactedLog>(settings);
  const std::string parent = settings.directory;
  const int64_t count = settings.Amount(1'000'000);
  Benchmarks benchmarks = {
      {.name = "append_expected_offset_vs_append",
       .unit = "million records/s",
       .versus = "appends that expect nothing",
       .bar = AtLeast(0.9, 1.0),
       .measure = [=] { return ExpectedOffsets(parent, count); },
       .remark = "process durability"},
      {.name = "append_expected_version_us",
       .unit = "microseconds",
       .versus = "Topic::Latest alone",
       .measure = [=] { return ExpectedVersions(parent, count / 10); },
       .remark = "process durability; one of 100 keys"},
      {.name = "compact_vs_copy",
       .unit = "MB/s",
       .versus = "copying and syncing the same files",
       .bar = AtLeast(0.5, 1.0),
       .measure = [=] { return uncompacted->Speed(); },
       .remark = "90 million records of 10 million keys, 10 GiB, from the disk"},
      {.name = "compact_peak_rss_bytes",
       .unit = "bytes",
       .bar = AtMost(256 << 20, 128 << 20),
       .measure = [=] { return Measurement{uncompacted->PeakBytes()}; },
       .remark = "the same; the whole process"},
      {.name = "append_disk_p99_beside_compaction_vs_alone",
       .unit = "microseconds, p99",
       .versus = "the same topic before",
       .bar = AtMost(2.5, 1.5),
       .measure = [=] { return uncompacted->Appends(); },
       .remark = "one writer; the log compacts in the background"},
  };
  for (const auto some : {LookupBenchmarks, EventSourcingBenchmarks}) {
    for (Benchmark& more : some(settings)) benchmarks.push_back(std::move(more));
  }
  return benchmarks;
}

}  // namespace eventlog::bench
