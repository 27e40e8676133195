// Measures the throughput of appends and polls for record and batch sizes from 10 bytes to 1 MB. A
// cell that is much slower than its neighbors shows a bad threshold between two code paths.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "eventlog/eventlog.h"
#include "fmt/format.h"
#include "harness/measure.h"

namespace eventlog::bench {
namespace {

constexpr int64_t kSizes[] = {10,     100,    1000,   4000,    15'000,  17'000,
                              30'000, 60'000, 70'000, 250'000, 270'000, 1'000'000};
constexpr int64_t kBatchedRecordBytes = 100;

struct Rates {  // in MB of values per second
  double append = 0;
  double poll = 0;
};

// Each call appends `count` records of `bytes`.
Rates MeasureOnce(const std::string& parent, Durability durability, int64_t bytes, int64_t count) {
  const int64_t most_calls = durability == Durability::kDisk ? 1000 : 1'000'000;
  const int64_t calls = std::min(most_calls, 100'000'000 / (bytes * count));
  const Scratch scratch(parent);
  Log log = Value(Log::Open({.directory = scratch.path()}));
  const Topic topic = Value(log.OpenTopic("t", {.durability = durability}));
  const std::string value(static_cast<std::size_t>(bytes), 'v');
  const std::vector<ProducerRecord> records(static_cast<std::size_t>(count), {.value = value});
  const auto append = [&] {
    for (int64_t i = 0; i < calls; ++i) {
      Check(count == 1 ? topic.Append(records[0]).status() : topic.AppendAll(records));
    }
  };
  append();  // creates the files of the journal and the arena
  const double appending = SecondsOf(append);
  Consumer consumer = Value(log.NewConsumer({.topics = {"t"}}));
  int64_t polled = 0;
  const double polling = SecondsOf([&] {
    for (ConsumerRecords batch; !batch.caught_up(); polled += std::ssize(batch)) {
      Check(consumer.Poll(absl::ZeroDuration(), &batch));
    }
  });
  Check(polled == 2 * calls * count, "the polled records differ from the appended ones");
  const double megabytes = static_cast<double>(calls * count * bytes) / 1e6;
  return {megabytes / appending, 2 * megabytes / polling};
}

Rates Measure(const std::string& parent, Durability durability, int64_t bytes, int64_t count) {
  std::vector<double> appends;
  std::vector<double> polls;
  for (int repetition = 0; repetition < 3; ++repetition) {
    const Rates rates = MeasureOnce(parent, durability, bytes, count);
    appends.push_back(rates.append);
    polls.push_back(rates.poll);
  }
  return {Median(appends), Median(polls)};
}

void Sweep(const std::string& parent) {
  fmt::print(
      "| Bytes per call | One record, `process` | One record, `disk` | Batch, `process` "
      "| Batch, `disk` | Poll of single records |\n|--:|--:|--:|--:|--:|--:|\n");
  for (const int64_t size : kSizes) {
    const int64_t bytes = std::min(size, kBatchedRecordBytes);
    const Rates single = Measure(parent, Durability::kProcess, size, 1);
    fmt::print("| {} | {:.0f} | {:.1f} | {:.0f} | {:.1f} | {:.0f} |\n", size, single.append,
               Measure(parent, Durability::kDisk, size, 1).append,
               Measure(parent, Durability::kProcess, bytes, size / bytes).append,
               Measure(parent, Durability::kDisk, bytes, size / bytes).append, single.poll);
  }
  fmt::print("\nMB of values per second; medians of three. A batch has records of 100 bytes.\n");
}

}  // namespace
}  // namespace eventlog::bench

int main(int argc, char** argv) {
  std::string directory = std::filesystem::temp_directory_path().string();
  CLI::App app("Measures throughput for record and batch sizes from 10 bytes to 1 MB.");
  app.add_option("--directory", directory, "the parent of temporary directories");
  CLI11_PARSE(app, argc, argv);
  eventlog::bench::Sweep(directory);
  return 0;
}
