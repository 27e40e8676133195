// Bulk appends, compared with write(2) of the same bytes and with LZ4 of the same blocks. Also the
// cost of a record by the size of its batch, and the latency of the append that rolls a segment.
#include <lz4.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <deque>
#include <random>
#include <vector>

#include "absl/strings/str_cat.h"
#include "baselines/files.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

constexpr std::size_t kLargeValueBytes = 1024;
constexpr std::size_t kTogether = 1000;
constexpr std::size_t kChunkBytes = 256 << 10;  // size of a bulk write, and of each write(2)

// Returns random data larger than any CPU cache, so that both sides read it from RAM.
std::string ColdSource(int64_t bytes) {
  std::string source(static_cast<std::size_t>(bytes), '\0');
  std::mt19937_64 rng(1);
  for (std::size_t i = 0; i + 8 <= source.size(); i += 8) {
    const uint64_t random = rng();
    std::memcpy(&source[i], &random, 8);
  }
  return source;
}

double Megabytes(std::size_t bytes, double seconds) {
  return static_cast<double>(bytes) / seconds / 1e6;
}

Measurement BulkVersusWrite(const std::string& parent, const std::string& source) {
  const Scratch ours(parent);
  const Scratch theirs(parent);
  const OpenedTopic opened(ours.path(), Durability::kProcess);
  const auto append = [&] {
    std::vector<ProducerRecord> records(kTogether);
    for (std::size_t at = 0; at + kTogether * kLargeValueBytes <= source.size();) {
      for (ProducerRecord& record : records) {
        record.value = std::string_view(source).substr(at, kLargeValueBytes);
        at += kLargeValueBytes;
      }
      Check(opened.topic.AppendAll(records));
    }
  };
  const GrowingFile file(theirs / "file");
  const auto write = [&] {
    for (std::size_t at = 0; at < source.size(); at += kChunkBytes) {
      file.Write(std::string_view(source).substr(at, kChunkBytes));
    }
  };
  return {Megabytes(source.size(), SecondsOf(append)), Megabytes(source.size(), SecondsOf(write))};
}

// Returns the nanoseconds per record of AppendAll at its slowest batch size, and of Append. Each
// size has its own log, and they alternate in short rounds. A maximum would select any size that
// was interrupted, so each size counts with the lower quartile of its rounds.
Measurement WorstBatchVersusSingle(const std::string& parent, int64_t per_round) {
  constexpr int64_t kSizes[] = {10, 30, 100, 170, 300, 450, 600};
  constexpr int64_t kRounds = 9;
  const Scratch scratch(parent);
  std::deque<OpenedTopic> logs;
  const auto new_topic = [&] {
    return logs.emplace_back(scratch / std::to_string(logs.size()), Durability::kProcess).topic;
  };
  std::vector<Work> works;
  for (const int64_t size : kSizes) {
    works.push_back([=, topic = new_topic()] { AppendTogether(topic, per_round, size); });
  }
  works.push_back([=, topic = new_topic()] { AppendSingly(topic, per_round); });
  std::vector<double> nanoseconds;
  for (const std::vector<double>& seconds : SecondsInTurn(kRounds, works)) {
    nanoseconds.push_back(1e9 * Percentile(seconds, 0.25) / static_cast<double>(per_round));
  }
  const auto worst = std::max_element(nanoseconds.begin(), nanoseconds.end() - 1);
  std::string detail =
      absl::StrCat("worst: ", kSizes[worst - nanoseconds.begin()], " records; by size");
  for (std::size_t i = 0; i < std::size(kSizes); ++i) {
    absl::StrAppend(&detail, ", ", kSizes[i], ": ", std::lround(nanoseconds[i]), " ns");
  }
  return {.ours = *worst, .theirs = nanoseconds.back(), .detail = detail};
}

// Generated lines of a web server's log.
std::vector<std::string> Lines(int64_t count) {
  constexpr const char* kPaths[] = {"/", "/cart", "/checkout", "/product/", "/search?q="};
  std::mt19937 rng(7);
  std::vector<std::string> lines;
  for (int64_t i = 0; i < count; ++i) {
    lines.push_back(absl::StrCat(R"({"at":")", 1'700'000'000 + i / 40, R"(","client":"10.0.)",
                                 rng() % 256, ".", rng() % 256, R"(","method":"GET","path":")",
                                 kPaths[rng() % std::size(kPaths)], rng() % 5000, R"(","status":)",
                                 rng() % 20 == 0 ? 404 : 200, R"(,"bytes":)", rng() % 60'000,
                                 R"(,"agent":"curl/7.88.1"})"));
  }
  return lines;
}

Measurement Lz4VersusRawLz4(const std::string& parent, const std::vector<std::string>& lines) {
  constexpr std::size_t kBatchBytes = 64 << 10;
  const Scratch scratch(parent);
  const OpenedTopic opened(
      {.directory = scratch.path()},
      {.durability = Durability::kProcess, .compression_type = CompressionType::kLz4});
  std::size_t bytes = 0;
  std::string all;
  for (const std::string& line : lines) all += line;
  bytes = all.size();
  const double ours = SecondsOf([&] {
    std::vector<ProducerRecord> records;
    for (const std::string& line : lines) {
      records.push_back({.value = line});
      if (records.size() < kTogether) continue;
      Check(opened.topic.AppendAll(records));
      records.clear();
    }
    Check(opened.topic.AppendAll(records));
  });
  std::string compressed(static_cast<std::size_t>(LZ4_compressBound(kBatchBytes)), '\0');
  const double theirs = SecondsOf([&] {
    for (std::size_t at = 0; at < all.size(); at += kBatchBytes) {
      const auto block = static_cast<int>(std::min(kBatchBytes, all.size() - at));
      Check(LZ4_compress_default(all.data() + at, compressed.data(), block,
                                 static_cast<int>(compressed.size())) > 0,
            "LZ4 compression failed");
    }
  });
  return {Megabytes(bytes, ours), Megabytes(bytes, theirs)};
}

// Returns the median of each segment's slowest append, which is the one that rolls the segment.
double SlowestOfRolls(const std::string& parent, int64_t rolls) {
  constexpr int64_t kSegmentBytes = 8 << 20;
  const Scratch scratch(parent);
  const OpenedTopic opened({.directory = scratch.path()},
                           {.durability = Durability::kProcess, .segment_bytes = kSegmentBytes});
  constexpr int64_t kPerSegment = kSegmentBytes / static_cast<int64_t>(kValueBytes + 20);
  std::vector<double> slowest;
  for (int64_t roll = 0; roll < rolls; ++roll) {
    double worst = 0;
    for (int64_t i = 0; i < kPerSegment; ++i) {
      worst = std::max(worst, SecondsOf([&] { AppendSingly(opened.topic, 1, i); }));
    }
    slowest.push_back(worst * 1e6);
  }
  return Median(slowest);
}

}  // namespace

Benchmarks BulkBenchmarks(const Settings& settings) {
  const std::string parent = settings.directory;
  const int64_t bulk_bytes = settings.Amount(int64_t{1} << 30, 8);
  const int64_t lines = settings.Amount(1'000'000);
  const int64_t rolls = settings.Amount(100);
  const int64_t per_round = settings.Amount(100'000);
  return {
      {.name = "append_all_worst_size_vs_append",
       .unit = "nanoseconds, per record",
       .versus = "single appends",
       .bar = AtMost(0.8, 0.6),
       .measure = [=] { return WorstBatchVersusSingle(parent, per_round); },
       .remark = "AppendAll of 10 to 600 records, process durability"},
      {.name = "append_batch_vs_write",
       .unit = "MB/s",
       .versus = "write(2) of 256 KiB from the same source",
       .bar = AtLeast(0.75, 0.95),
       .measure = [=] { return BulkVersusWrite(parent, ColdSource(bulk_bytes)); },
       .remark = "values of 1 KiB, 1,000 to an AppendAll, process durability; write(2) has no "
                 "checksums, offsets or index"},
      {.name = "append_lz4_vs_lz4",
       .unit = "MB/s",
       .versus = "LZ4_compress_default of the same bytes in blocks of 64 KiB",
       .bar = AtLeast(0.8, 0.95),
       .measure = [=] { return Lz4VersusRawLz4(parent, Lines(lines)); },
       .remark = "JSON lines of about 150 bytes, 1,000 to an AppendAll, process durability"},
      {.name = "roll_slowest_append_us",
       .unit = "microseconds",
       .bar = AtMost(300, 100),
       .measure = [=] { return Measurement{SlowestOfRolls(parent, rolls)}; },
       .remark = "median over the segments of each one's slowest append, process durability"},
  };
}

}  // namespace eventlog::bench
