// End-to-end latency from a writer to a reader on another thread. Each record carries the time
// before its append, and the reader takes the time on receipt. Writers send at a fixed rate, so
// that no records queue up.
#include <atomic>
#include <chrono>
#include <cstring>
#include <functional>
#include <thread>
#include <vector>

#include "baselines/futex.h"
#include "baselines/slot.h"
#include "harness/measure.h"
#include "workloads/benchmarks.h"
#include "workloads/workload.h"

namespace eventlog::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

int64_t Nanoseconds() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(SteadyClock::now().time_since_epoch())
      .count();
}

// Calls `send` with a number and the time, at this rate per second.
void Paced(int64_t count, int64_t per_second, const std::function<void(int64_t, int64_t)>& send) {
  const int64_t begin = Nanoseconds();
  for (int64_t i = 0; i < count; ++i) {
    const int64_t due = begin + i * 1'000'000'000 / per_second;
    int64_t now = 0;
    while ((now = Nanoseconds()) < due) std::this_thread::yield();
    send(i, now);
  }
}

// Returns, for each record, the nanoseconds from its append until the poll that returns it.
std::vector<double> EndToEnd(int64_t count, int64_t per_second, absl::Duration spin) {
  OpenedTopic opened({.memory = true}, {});
  Consumer consumer = Value(opened.log.NewConsumer({.topics = {kTopic}, .tuning = {.spin = spin}}));
  std::vector<double> nanoseconds;
  nanoseconds.reserve(static_cast<std::size_t>(count));
  std::thread reader([&] {
    ConsumerRecords records;
    while (std::ssize(nanoseconds) < count) {
      Check(consumer.Poll(absl::Seconds(1), &records));
      const int64_t now = Nanoseconds();
      for (const RecordView& record : records) {
        int64_t sent = 0;
        std::memcpy(&sent, record.key().data(), sizeof sent);
        nanoseconds.push_back(static_cast<double>(now - sent));
      }
    }
  });
  Paced(count, per_second, [&](int64_t, int64_t now) {
    Check(opened.topic.Append({.key = KeyOf(now), .value = kValue}).status());
  });
  reader.join();
  return nanoseconds;
}

double ThreadCpuNanoseconds() {
  timespec time = {};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e9 + static_cast<double>(time.tv_nsec);
}

// Returns a blocking consumer's CPU time per record, if only one of its partitions has records.
double CpuPerRecord(int32_t partitions, int64_t count) {
  OpenedTopic opened({.memory = true}, {.partitions = partitions});
  Consumer consumer = Value(opened.log.NewConsumer({.topics = {kTopic}}));
  ConsumerRecords records;
  Check(consumer.Poll(absl::Milliseconds(1), &records));
  const std::jthread writer([&] {
    Paced(count, 5000, [&](int64_t, int64_t) {
      Check(opened.topic.Append({.value = kValue, .partition = 0}).status());
    });
  });
  const double before = ThreadCpuNanoseconds();
  for (int64_t polled = 0; polled < count; polled += std::ssize(records)) {
    Check(consumer.Poll(absl::Seconds(1), &records));
  }
  return (ThreadCpuNanoseconds() - before) / static_cast<double>(count);
}

std::vector<double> ThroughSlot(int64_t count, int64_t per_second) {
  Slot slot;
  std::vector<double> nanoseconds;
  nanoseconds.reserve(static_cast<std::size_t>(count));
  std::atomic<bool> ready{false};
  std::thread reader([&] {
    int64_t seen = 0;
    ready = true;
    while (seen >= 0) {
      seen = slot.SpinPast(seen);
      if (seen >= 0) nanoseconds.push_back(static_cast<double>(Nanoseconds() - seen));
    }
  });
  while (!ready) std::this_thread::yield();
  Paced(count, per_second, [&](int64_t, int64_t now) { slot.Store(now); });
  slot.Store(-1);
  reader.join();
  return nanoseconds;
}

std::vector<double> ThroughFutex(int64_t count, int64_t per_second) {
  Futex futex;
  std::vector<std::atomic<int64_t>> sent(static_cast<std::size_t>(count));
  std::vector<double> nanoseconds;
  nanoseconds.reserve(sent.size());
  std::thread reader([&] {
    for (uint32_t seen = 0; seen < count;) {
      const uint32_t raised = futex.WaitAbove(seen);
      const int64_t now = Nanoseconds();
      for (; seen < raised; ++seen) {
        nanoseconds.push_back(static_cast<double>(now - sent[seen]));
      }
    }
  });
  Paced(count, per_second, [&](int64_t i, int64_t now) {
    sent[static_cast<std::size_t>(i)] = now;
    futex.Raise();
  });
  reader.join();
  return nanoseconds;
}

}  // namespace

Benchmarks WakeUpBenchmarks(const Settings& settings) {
  constexpr int64_t kSpinPerSecond = 100'000;
  constexpr int64_t kBlockPerSecond = 10'000;
  const int64_t spins = settings.Amount(200'000, 4);
  const int64_t blocks = settings.Amount(20'000, 4);
  const auto spin = [=](double part) {
    return Measurement{Percentile(EndToEnd(spins, kSpinPerSecond, absl::Seconds(1)), part)};
  };
  return {
      {.name = "e2e_spin_p50_ns",
       .unit = "nanoseconds, p50",
       .bar = AtMost(250, 120),
       .measure = [=] { return spin(0.5); },
       .remark = "a memory log; a reader with a spin window; 100,000 records a second"},
      {.name = "slot_spin_p50_ns",
       .unit = "nanoseconds, p50",
       .measure = [=] { return Measurement{Percentile(ThroughSlot(spins, kSpinPerSecond), 0.5)}; },
       .remark = "no log: a number that one thread stores and another looks at again and again"},
      {.name = "e2e_spin_p99_ns",
       .unit = "nanoseconds, p99",
       .measure = [=] { return spin(0.99); },
       .remark = "the machine's own pauses are in it"},
      {.name = "e2e_block_p50_vs_futex",
       .unit = "nanoseconds, p50",
       .versus = "a thread that waits on a futex",
       .bar = AtMost(1.3, 1.1),
       .measure =
           [=] {
             return Measurement{Median(EndToEnd(blocks, kBlockPerSecond, absl::ZeroDuration())),
                                Median(ThroughFutex(blocks, kBlockPerSecond))};
           },
       .remark = "a memory log; a reader that sleeps in Poll; 10,000 records a second"},
      {.name = "poll_cpu_10000_partitions_vs_10",
       .unit = "nanoseconds",
       .versus = "10 partitions",
       .bar = AtMost(2, 1.2),
       .measure =
           [=] {
             return Measurement{CpuPerRecord(10'000, blocks / 4), CpuPerRecord(10, blocks / 4)};
           },
       .remark = "a blocking consumer's CPU time per record; one partition has records"},
  };
}

}  // namespace eventlog::bench
