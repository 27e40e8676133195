// Writes for minutes, through segment rolls, checkpoints and deletions. Reports the longest pause
// of each kind of call at a fixed rate and under overload, and then the throughput of an unlimited
// writer.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <filesystem>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "baselines/files.h"
#include "eventlog/eventlog.h"
#include "fmt/format.h"
#include "harness/measure.h"

namespace eventlog::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr int64_t kRetentionBytes = 1 << 30;
constexpr int64_t kSegmentBytes = 64 << 20;
constexpr int64_t kWritebackBytes = 2 << 20;  // as in src/io/file_cache.cc
constexpr int64_t kBareWriteBytes = 256 << 10;
constexpr int64_t kValueBytes = 100;

SteadyClock::time_point After(double seconds) {
  const std::chrono::duration<double> delay(seconds);
  return SteadyClock::now() + std::chrono::duration_cast<SteadyClock::duration>(delay);
}

// Makes `calls` calls every two milliseconds on its own thread, and times each one.
class Probe {
 public:
  Probe(std::string name, double seconds, int64_t calls, Work call)
      : name_(std::move(name)),
        thread_([this, end = After(seconds), calls, call = std::move(call)] {
          for (auto due = SteadyClock::now(); due < end; due += std::chrono::milliseconds(2)) {
            std::this_thread::sleep_until(due);
            if (SteadyClock::now() > end) break;
            double slowest = 0;
            for (int64_t i = 0; i < calls; ++i) slowest = std::max(slowest, SecondsOf(call));
            seconds_.push_back(slowest);
          }
        }) {}

  void JoinAndPrint() {
    thread_.join();
    fmt::print("| {} | {:.2f} ms | {:.1f} ms |\n", name_, 1e3 * Percentile(seconds_, 0.99),
               1e3 * Percentile(seconds_, 1));
  }

 private:
  const std::string name_;
  std::vector<double> seconds_;  // the slowest call of each period
  std::thread thread_;
};

// A log whose `process` topic keeps 1 GiB. Counts the maintenance.
struct BusyLog {
  explicit BusyLog(const std::string& directory)
      : log(Value(Log::Open({.directory = directory,
                             .observer =
                                 [this](const LogEvent& event) {
                                   rolls += event.kind == LogEvent::Kind::kRolled ? 1 : 0;
                                   deletions += event.kind == LogEvent::Kind::kRetained ? 1 : 0;
                                 }}))),
        bulk(Value(log.OpenTopic(
            "bulk", {.durability = Durability::kProcess, .retention_bytes = kRetentionBytes}))) {}

  std::atomic<int> rolls = 0;
  std::atomic<int> deletions = 0;  // each makes a checkpoint
  Log log;
  Topic bulk;
};

// The bare loops run at the same time, so they meet the same device and file system.
void MeasurePauses(const std::string& parent, double seconds, int64_t megabytes_per_second) {
  const Scratch scratch(parent);
  BusyLog busy(scratch / "log");
  const Topic orders = Value(busy.log.OpenTopic("orders"));
  Producer producer = Value(busy.log.NewProducer());
  const std::string value(1000, 'v');
  const std::string_view small = std::string_view(value).substr(0, 100);
  const GrowingFile growing(scratch / "growing");
  SyncedFile synced(scratch / "synced", 4096);
  std::deque<Probe> probes;
  probes.emplace_back("`Append` to the `process` topic", seconds, 2 * megabytes_per_second,
                      [&] { Check(busy.bulk.Append({.value = value}).status()); });
  probes.emplace_back("`Send` to a `disk` topic, until its callback", seconds, 1, [&] {
    const auto sent = std::make_shared<std::promise<void>>();
    Check(producer.Send(orders, {.value = small}, [sent](const auto& stored) {
      Check(stored.status());
      sent->set_value();
    }));
    sent->get_future().wait();
  });
  probes.emplace_back("`Append` to a `disk` topic", seconds, 1,
                      [&] { Check(orders.Append({.value = small}).status()); });
  probes.emplace_back("Bare `write` of 1,000 bytes", seconds, 1, [&] { growing.Write(value); });
  probes.emplace_back("Bare `pwrite` and `fdatasync`", seconds, 1, [&] { synced.WriteBlocks(); });
  fmt::print("| Call | p99 | Longest |\n|---|--:|--:|\n");
  for (Probe& probe : probes) probe.JoinAndPrint();
  const auto records = static_cast<double>(Value(busy.bulk.GetWatermarks(0)).high_watermark);
  fmt::print("\n{:.0f} s at {:.1f} MB/s, with {} rolls and {} deletions\n\n", seconds,
             records / seconds / 1000, busy.rolls.load(), busy.deletions.load());
}

// An unlimited producer fills the journal faster than checkpoints of so many partitions free it.
void MeasureBackpressure(const std::string& parent, double seconds) {
  constexpr int32_t kPartitions = 1000;
  const Scratch scratch(parent);
  Log log = Value(Log::Open({.directory = scratch / "log"}));
  const Topic wide = Value(log.OpenTopic("wide", {.partitions = kPartitions}));
  const Topic orders = Value(log.OpenTopic("orders"));
  Producer producer = Value(log.NewProducer());
  const std::string value(100, 'v');
  SyncedFile synced(scratch / "synced", 4096);
  int64_t sends = 0;
  const auto send = [&] {
    const auto partition = static_cast<int32_t>(sends++ % kPartitions);
    Check(producer.Send(wide, {.value = value, .partition = partition}));
  };
  std::deque<Probe> probes;
  probes.emplace_back("`Send` to 1,000 `disk` partitions, unlimited", seconds, 10'000, send);
  probes.emplace_back("`Append` to another `disk` topic", seconds, 1,
                      [&] { Check(orders.Append({.value = value}).status()); });
  probes.emplace_back("Bare `pwrite` and `fdatasync`", seconds, 1, [&] { synced.WriteBlocks(); });
  fmt::print("| Call | p99 | Longest |\n|---|--:|--:|\n");
  for (Probe& probe : probes) probe.JoinAndPrint();
  fmt::print("\n{:.0f} s at {:.0f} sends/s\n\n", seconds, static_cast<double>(sends) / seconds);
}

// Returns the calls per second.
double Repeat(double seconds, int calls_per_clock_read, const Work& call) {
  double calls = 0;
  const double took = SecondsOf([&] {
    for (const auto end = After(seconds); SteadyClock::now() < end; calls += calls_per_clock_read) {
      for (int i = 0; i < calls_per_clock_read; ++i) call();
    }
  });
  return calls / took;
}

// Treats its files as the log treats segments: starts writeback as often, and fsyncs each one
// before it is deleted. Otherwise the kernel would discard most pages without writing them.
double BareBytesPerSecond(const std::string& parent, double seconds) {
  const Scratch scratch(parent);
  const std::string block(kBareWriteBytes, 'v');
  const auto path_of = [&](int64_t bytes) { return scratch / std::to_string(bytes); };
  std::deque<GrowingFile> files;
  int64_t written = 0;
  const double blocks = Repeat(seconds, 1, [&] {
    const int64_t offset = written % kSegmentBytes;
    if (offset == 0) files.emplace_back(path_of(written));
    if (offset == 0 && written >= kRetentionBytes) {
      files.front().Sync();
      files.pop_front();
      std::filesystem::remove(path_of(written - kRetentionBytes));
    }
    files.back().Write(block);
    written += kBareWriteBytes;
    if (written % kWritebackBytes == 0) {
      files.back().StartWriteback(offset + kBareWriteBytes - kWritebackBytes);
    }
  });
  return blocks * kBareWriteBytes;
}

double AppendedBytesPerSecond(const std::string& parent, double seconds) {
  const Scratch scratch(parent);
  const BusyLog busy(scratch / "log");
  const std::string value(kValueBytes, 'v');
  return kValueBytes *
         Repeat(seconds, 1000, [&] { Check(busy.bulk.Append({.value = value}).status()); });
}

void MeasureThroughput(const std::string& parent, double seconds) {
  const auto row = [&](std::string_view name, int64_t bytes_per_call, const auto& measure) {
    const int64_t before = CountIo().device_written_bytes;
    const double rate = measure(parent, seconds);
    const auto stored = static_cast<double>(CountIo().device_written_bytes - before);
    fmt::print("| {} | {} | {:.0f} | {:.0f} | {:.0f} % |\n", name, bytes_per_call,
               rate / static_cast<double>(bytes_per_call), rate / 1e6,
               100 * stored / (rate * seconds));
  };
  fmt::print("| Unlimited, for {:.0f} s | Bytes per call | Calls/s | MB/s | Sent to the device |\n",
             seconds);
  fmt::print("|---|--:|--:|--:|--:|\n");
  row("`Append` to a `process` topic", kValueBytes, AppendedBytesPerSecond);
  row("Bare `write`, with the same writeback", kBareWriteBytes, BareBytesPerSecond);
}

}  // namespace
}  // namespace eventlog::bench

int main(int argc, char** argv) {
  double seconds = 180;
  int64_t megabytes_per_second = 50;
  std::string directory = std::filesystem::temp_directory_path().string();
  CLI::App app("Measures pauses and throughput under sustained load. Needs 10 GB of disk space.");
  app.add_option("--seconds", seconds, "duration at the fixed rate; the rest takes half as long");
  app.add_option("--rate", megabytes_per_second, "the fixed rate, in MB/s");
  app.add_option("--directory", directory, "the parent of temporary directories");
  CLI11_PARSE(app, argc, argv);
  eventlog::bench::MeasurePauses(directory, seconds, megabytes_per_second);
  eventlog::bench::MeasureBackpressure(directory, seconds / 6);
  eventlog::bench::MeasureThroughput(directory, seconds / 6);
  return 0;
}
