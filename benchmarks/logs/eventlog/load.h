// Generates numbered records on several threads, in the same way as the drivers of the peers.
#pragma once

#include <chrono>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "job.h"

namespace eventlog::logs {

// Monotonic, and comparable between processes.
inline int64_t NowNs() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

double SecondsSince(int64_t start_ns);

std::string IncompressibleValue(int64_t bytes);

inline void SetNumber(int64_t number, std::string* value) {
  std::memcpy(value->data(), &number, sizeof number);
}

inline int64_t NumberOf(std::string_view value) {
  int64_t number = 0;
  std::memcpy(&number, value.data(), sizeof number);
  return number;
}

struct Phase {
  int64_t first_number = 0;
  int64_t max_records = 0;
  double max_seconds = 0;
};

// These functions are templates so that `append(number, value)` costs no indirect call.
template <typename Append>
Tally RunThread(const Job& job, int64_t first_number, int64_t max_records, int64_t deadline_ns,
                const Append& append) {
  // Reading the clock for every record would be a large part of an append without fsync.
  constexpr int64_t kRecordsPerClockRead = 64;
  std::string value = IncompressibleValue(job.value_bytes);
  Tally tally;
  for (; tally.count < max_records; ++tally.count) {
    const bool reads_clock = job.durable || tally.count % kRecordsPerClockRead == 0;
    if (reads_clock && NowNs() > deadline_ns) break;
    const int64_t number = first_number + tally.count;
    SetNumber(number, &value);
    append(number, value);
    tally.sum += number;
  }
  return tally;
}

template <typename Append>
Tally RunPhase(const Job& job, const Phase& phase, const Append& append) {
  const int64_t deadline_ns = NowNs() + static_cast<int64_t>(phase.max_seconds * 1e9);
  std::vector<Tally> tallies(static_cast<std::size_t>(job.threads));
  std::vector<std::thread> threads;
  int64_t first_number = phase.first_number;
  for (Tally& tally : tallies) {
    threads.emplace_back([&, first_number, result = &tally] {
      *result = RunThread(job, first_number, phase.max_records / job.threads, deadline_ns, append);
    });
    first_number += phase.max_records;
  }
  for (std::thread& thread : threads) thread.join();
  Tally total;
  for (const Tally& tally : tallies) {
    total.count += tally.count;
    total.sum += tally.sum;
  }
  return total;
}

// Runs the warm-up and the timed phase, and prints the result. Returns the records of both.
template <typename Append>
Tally MeasureLoad(const Job& job, const Append& append) {
  const Tally warm_up = RunPhase(job, {0, job.max_records / 4, job.max_seconds / 4}, append);
  const int64_t start_ns = NowNs();
  const Tally timed =
      RunPhase(job, {job.threads * job.max_records, job.max_records, job.max_seconds}, append);
  const double seconds = SecondsSince(start_ns);
  const Tally all = {.count = warm_up.count + timed.count, .sum = warm_up.sum + timed.sum};
  PrintThroughput(timed.count, seconds, all);
  return all;
}

}  // namespace eventlog::logs
